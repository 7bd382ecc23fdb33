package io.quorate.raftqueue.pattern;

import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Translates what Perl's regular expressions, which RabbitMQ has, write differently from Java's.
 * All else stays, so Java refuses what it lacks, such as recursion.
 */
final class PerlSyntax {

  private static final String NAMED_CLASS = "\\[:(\\^?)([a-z]+):]";
  private static final String ESCAPE = "\\\\Q.*?(?:\\\\E|\\z)|\\\\[pPx]\\{[^}]*+}|\\\\c?.";

  private static final Pattern TOKEN =
      Pattern.compile(
          String.join(
              "|",
              "(?s)(?:\\(\\?P?<|\\\\k<|\\(\\?P=)(?<name>[A-Za-z_]\\w*+)[>)]",
              ESCAPE,
              "\\[\\^?+(?<members>]?+(?:" + NAMED_CLASS + "|" + ESCAPE + "|[^]])*+)]",
              "\\(\\?#[^)]*+\\)",
              "\\{\\d++(?:,\\d*+)?}",
              "\\{"));

  private static final Pattern MEMBER =
      Pattern.compile("(?s)" + NAMED_CLASS + "|" + ESCAPE + "|[\\[&]");

  private static final Pattern HAS_NAMED_CLASS = Pattern.compile(NAMED_CLASS);

  private static final Map<String, String> NAMED_CLASSES =
      Map.ofEntries(
          Map.entry("alnum", "\\p{Alnum}"),
          Map.entry("alpha", "\\p{Alpha}"),
          Map.entry("ascii", "\\p{ASCII}"),
          Map.entry("blank", "\\p{Blank}"),
          Map.entry("cntrl", "\\p{Cntrl}"),
          Map.entry("digit", "\\p{Digit}"),
          Map.entry("graph", "\\p{Graph}"),
          Map.entry("lower", "\\p{Lower}"),
          Map.entry("print", "\\p{Print}"),
          Map.entry("punct", "\\p{Punct}"),
          Map.entry("space", "\\p{Space}"),
          Map.entry("upper", "\\p{Upper}"),
          Map.entry("word", "\\w"),
          Map.entry("xdigit", "\\p{XDigit}"));

  private PerlSyntax() {}

  /** Java reads {@code [[:alpha:]]} without an error, as five single characters. */
  static boolean hasNamedClass(String text) {
    return HAS_NAMED_CLASS
        .matcher(text)
        .results()
        .anyMatch(named -> NAMED_CLASSES.containsKey(named.group(2)));
  }

  static String toJava(String text) {
    StringBuilder out = new StringBuilder();
    Matcher token = TOKEN.matcher(text);
    while (token.find()) {
      token.appendReplacement(out, Matcher.quoteReplacement(translate(token)));
    }
    return token.appendTail(out).toString();
  }

  private static String translate(Matcher token) {
    String text = token.group();
    String name = token.group("name");
    String members = token.group("members");
    if (name != null) {
      String javaName = name.replace("U", "UU").replace("_", "U0"); // Java allows no underscore
      boolean isReference = text.startsWith("\\") || text.startsWith("(?P=");
      return (isReference ? "\\k<" : "(?<") + javaName + ">";
    }
    if (members != null) {
      return (text.startsWith("[^") ? "[^" : "[")
          + MEMBER.matcher(members).replaceAll(one -> Matcher.quoteReplacement(member(one)))
          + "]";
    }
    return text.startsWith("(?#") ? "" : text.equals("{") ? "\\{" : text;
  }

  private static String member(MatchResult member) {
    String text = member.group();
    if (member.group(2) == null) {
      return text.length() == 1 ? "\\" + text : text; // Java would nest or intersect classes
    }
    String named = NAMED_CLASSES.get(member.group(2));
    if (named == null) {
      throw new PatternSyntaxException("Unknown character class", text, 0);
    }
    return member.group(1).isEmpty() ? named : "[^" + named + "]";
  }
}
