package io.quorate.logins;

import com.unboundid.ldap.sdk.RDN;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Fills in the variables of a pattern, such as {@code ${username}}. A value stays text, whatever it
 * contains.
 */
final class Template {

  private static final Pattern VARIABLE = Pattern.compile("\\$\\{([\\w.]+)}");

  private Template() {}

  /** The variables of a user name. One of the form {@code DOMAIN\name} has two more. */
  static Map<String, String> variablesOf(String user) {
    Map<String, String> variables = new TreeMap<>(Map.of("username", user));
    String[] parts = user.split("\\\\", 2);
    if (parts.length == 2 && !parts[0].isEmpty() && !parts[1].isEmpty()) {
      variables.put("ad_domain", parts[0]);
      variables.put("ad_user", parts[1]);
    }
    return variables;
  }

  /** As in RabbitMQ, a variable without a value stands for itself. */
  static String fill(String pattern, Map<String, String> variables, UnaryOperator<String> escape) {
    return VARIABLE
        .matcher(pattern)
        .replaceAll(
            variable ->
                Matcher.quoteReplacement(
                    escape.apply(variables.getOrDefault(variable.group(1), variable.group()))));
  }

  /**
   * For the name of an entry. Active Directory also has names such as {@code ann@corp}, without
   * escapes.
   */
  static String fillDn(String pattern, Map<String, String> variables) {
    UnaryOperator<String> escape =
        pattern.contains("=")
            ? value -> new RDN("a", value).toMinimallyEncodedString().substring("a=".length())
            : value -> value;
    return Stream.of(pattern.split("\\$\\{user_dn}", -1))
        .map(part -> fill(part, variables, escape))
        .collect(Collectors.joining(variables.getOrDefault("user_dn", "")));
  }
}
