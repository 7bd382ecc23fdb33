package io.quorate.logins;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.rights.Permissions.TopicPermissions;
import io.quorate.raftqueue.pattern.NamePattern;
import io.quorate.raftqueue.pattern.Wildcards;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the scopes of a token into rights, by RabbitMQ's rules: {@code read:VHOST/NAME}, also
 * {@code write} and {@code configure}, with a third part for routing keys, and {@code
 * tag:administrator}. A topic exchange needs the third part. A scope of any other form is ignored.
 *
 * <p>In each part a star stands for any characters, and the rest is URL-encoded. {@code {vhost}}
 * stands for the virtual host, and {@code {sub}} or the name of another claim for its value.
 */
final class TokenScopes {

  private static final Set<String> RIGHTS = Set.of("configure", "write", "read");
  static final String TAG = "tag:";
  private static final Pattern VARIABLE = Pattern.compile("\\{([^{}.*]+)\\}");

  /**
   * A part of a scope.
   *
   * @param texts what is before, between and after its stars; empty if the part is invalid
   */
  private record Wildcard(List<String> texts) {

    static final Wildcard NOTHING = new Wildcard(List.of());

    /** Splits before it decodes: {@code %2A} is a star that stands for itself. */
    static Wildcard parse(String part) {
      try {
        return new Wildcard(
            List.of(part.split("\\*", -1)).stream()
                .map(text -> URLDecoder.decode(text, StandardCharsets.UTF_8))
                .toList());
      } catch (IllegalArgumentException e) {
        return NOTHING;
      }
    }

    boolean isAny() {
      return texts.size() > 1 && texts.stream().allMatch(String::isEmpty);
    }

    boolean matches(String name) {
      IntStream signs =
          texts.stream()
              .flatMapToInt(
                  text -> IntStream.concat(IntStream.of(Wildcards.ANY_TEXT), text.codePoints()))
              .skip(1);
      return isAny() || (!texts.isEmpty() && new Wildcards(signs.toArray()).matches(name));
    }
  }

  private record Scope(String right, Wildcard vhost, Wildcard name, Wildcard key) {}

  private TokenScopes() {}

  /**
   * The user of a token.
   *
   * @param scopes without their prefix
   */
  static UserDefinition user(
      String name, List<String> scopes, Map<String, Object> claims, Catalog catalog) {
    Set<String> tags = new HashSet<>();
    for (String scope : scopes) {
      if (scope.startsWith(TAG)) {
        tags.add(scope.substring(TAG.length()));
      }
    }
    Map<String, Permissions> byVhost = new HashMap<>();
    for (VhostDefinition vhost : catalog.vhosts()) {
      List<Scope> own = new ArrayList<>();
      for (String text : scopes) {
        Scope scope = parse(expand(text, claims, vhost.name()));
        if (scope != null && scope.vhost().matches(vhost.name())) {
          own.add(scope);
        }
      }
      if (!own.isEmpty()) {
        byVhost.put(vhost.name(), permissions(own));
      }
    }
    return new UserDefinition(
        name, null, Set.copyOf(tags), Map.copyOf(byVhost), Map.of(), UserDefinition.NEW);
  }

  /**
   * Replaces the variables. One without a string claim stands for its own name. Values are encoded,
   * so that a user named {@code *} does not get the rights of all others.
   */
  private static String expand(String scope, Map<String, Object> claims, String vhost) {
    return VARIABLE
        .matcher(scope)
        .replaceAll(
            variable -> {
              String name = variable.group(1);
              String value =
                  name.equals("vhost")
                      ? vhost
                      : claims.get(name) instanceof String claim ? claim : name;
              return Matcher.quoteReplacement(
                  URLEncoder.encode(value, StandardCharsets.UTF_8).replace("*", "%2A"));
            });
  }

  /** Null if the scope grants no permission. */
  private static @Nullable Scope parse(String scope) {
    int colon = scope.indexOf(':');
    String right = scope.substring(0, Math.max(0, colon));
    String[] parts = scope.substring(colon + 1).split("/", -1);
    boolean hasBrokenVariable = scope.indexOf('{') >= 0;
    if (!RIGHTS.contains(right) || parts.length < 2 || parts.length > 3 || hasBrokenVariable) {
      return null;
    }
    return new Scope(
        right,
        Wildcard.parse(parts[0]),
        Wildcard.parse(parts[1]),
        parts.length == 3 ? Wildcard.parse(parts[2]) : Wildcard.NOTHING);
  }

  /**
   * The scopes with the same routing keys form one part, so the keys count only in their exchanges.
   */
  private static Permissions permissions(List<Scope> scopes) {
    List<Permissions> parts = new ArrayList<>();
    scopes.stream()
        .collect(Collectors.groupingBy(Scope::key))
        .forEach(
            (key, own) -> {
              String keys = anyOf(List.of(key));
              parts.add(
                  new Permissions(
                      names(own, "configure"),
                      names(own, "write"),
                      names(own, "read"),
                      Map.of(),
                      new TopicPermissions(keys, keys)));
            });
    return Permissions.sum(parts);
  }

  private static NamePattern names(List<Scope> scopes, String right) {
    return NamePattern.of(
        anyOf(
            scopes.stream()
                .filter(scope -> scope.right().equals(right))
                .map(Scope::name)
                .toList()));
  }

  /** A regular expression for whole names, which may have line breaks. */
  private static String anyOf(List<Wildcard> wildcards) {
    if (wildcards.stream().anyMatch(Wildcard::isAny)) {
      return ".*";
    }
    List<String> options =
        wildcards.stream()
            .filter(wildcard -> !wildcard.texts().isEmpty())
            .map(
                wildcard ->
                    wildcard.texts().stream()
                        .map(TokenScopes::quote)
                        .collect(Collectors.joining(".*")))
            .toList();
    return options.isEmpty() ? "(?!)" : "(?s)\\A(?:" + String.join("|", options) + ")\\z";
  }

  /** Escapes single characters, so that {@code Access} finds no {@code {username}} to replace. */
  private static String quote(String text) {
    return text.replaceAll("\\p{Punct}", "\\\\$0");
  }
}
