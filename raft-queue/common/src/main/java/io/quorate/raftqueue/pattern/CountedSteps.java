package io.quorate.raftqueue.pattern;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites a valid regular expression of Java so that {@link BoundedPattern} also sees the steps
 * that read no character, as in {@code (|)(|)(|)} or {@code ^{999999}}. The meaning stays the same.
 */
final class CountedSteps {

  /**
   * Matches everywhere, and asks for the length of the name. The shorter {@code (?=)} would move
   * the end of the last match, on which Java's grapheme boundary depends.
   */
  private static final String STEP = "(?!\\z.)";

  /** Quoted text, or another escape, whose second character must not begin a quotation. */
  private static final Pattern QUOTED = Pattern.compile("(?s)\\\\Q(.*?)(?:\\\\E|\\z)|\\\\.");

  /** What the flag {@code x} makes the engine ignore: white space, or a comment. */
  private static final String IGNORED = "(?:\\s|#[^\\n\\r\\x85\\u2028\\u2029]*+)";

  /** The flag {@code d} leaves only the line feed as the end of a comment. */
  private static final String IGNORED_WITH_UNIX_LINES = "(?:\\s|#[^\\n]*+)";

  /** In these two, a tilde stands for ignored text. */
  private static final String ESCAPE =
      "\\\\(?:[pPxN]~\\{[^}]*+}|b~\\{g~}|k~<[^>]*+>|[1-9](?:~\\d)*+|c~.|.)";

  private static final String GROUP = "\\((?:~\\?(?:<~[=!]|<[^>]*+>|[=!>]|(?:~[a-zA-Z-])*+~[:)]))?";

  private static final Pattern READS_NOTHING = Pattern.compile("(?s)[$^]|\\\\[AbBGzZk1-9].*");
  private static final Pattern FLAGS = Pattern.compile("\\(\\?([a-zA-Z]*)-?([a-zA-Z]*)[:)]");

  /** The tokens of an expression depend on the flags {@code x} and {@code d}. */
  private record Syntax(Pattern ignored, Pattern token, Pattern tokenOfClass) {
    static final Syntax PLAIN = ignoring("(?!)");
    static final Syntax COMMENTS = ignoring(IGNORED);
    static final Syntax UNIX_COMMENTS = ignoring(IGNORED_WITH_UNIX_LINES);

    static Syntax ignoring(String ignored) {
      String common = "(?s)" + ignored + "|" + ESCAPE + "|\\[\\^?|";
      return new Syntax(
          Pattern.compile(ignored),
          Pattern.compile((common + GROUP + "|\\{[^}]*+}|.").replace("~", ignored + "*+")),
          Pattern.compile((common + ".").replace("~", ignored + "*+")));
    }
  }

  private record Flags(boolean hasComments, boolean hasUnixLines) {
    Flags with(String on, String off) {
      return new Flags(
          (hasComments || on.contains("x")) && !off.contains("x"),
          (hasUnixLines || on.contains("d")) && !off.contains("d"));
    }

    Syntax syntax() {
      return !hasComments ? Syntax.PLAIN : hasUnixLines ? Syntax.UNIX_COMMENTS : Syntax.COMMENTS;
    }
  }

  private final StringBuilder out = new StringBuilder();
  private final Deque<Flags> outerFlags = new ArrayDeque<>();
  private Flags flags = new Flags(false, false);
  private int capturingGroups;
  private int classDepth;
  private boolean isClassEmpty;

  /** Whether a quantifier at this place has something to repeat. */
  private boolean isAfterAtom;

  private CountedSteps() {}

  static String addTo(String text) {
    return new CountedSteps().rewrite(QUOTED.matcher(text).replaceAll(CountedSteps::unquote));
  }

  /** Java also replaces quotations before it reads anything else. */
  private static String unquote(MatchResult escape) {
    String quoted = escape.group(1);
    return Matcher.quoteReplacement(
        quoted == null
            ? escape.group()
            : quoted
                .replaceAll("[\\p{ASCII}&&\\P{Alnum}]", "\\\\$0")
                .replaceFirst("^\\d", "\\\\x3$0"));
  }

  private String rewrite(String text) {
    for (int at = 0; at < text.length(); ) {
      Syntax syntax = flags.syntax();
      Matcher next = (classDepth > 0 ? syntax.tokenOfClass() : syntax.token()).matcher(text);
      next.find(at);
      String token = next.group();
      at = next.end();
      if (syntax.ignored().matcher(token).matches()) {
        out.append(' ');
      } else if (classDepth > 0 || token.startsWith("[")) {
        addToClass(token);
      } else if (token.startsWith("(")) {
        openGroup(syntax.ignored().matcher(token).replaceAll(""));
      } else {
        add(token);
      }
    }
    return out.toString();
  }

  private void addToClass(String token) {
    if (token.startsWith("[")) {
      classDepth++;
    } else if (token.equals("]") && !isClassEmpty) {
      classDepth--;
    }
    isClassEmpty = token.startsWith("[");
    isAfterAtom = true;
    // Escaped, these cannot be uncounted choices even if the engine ends the class elsewhere.
    out.append("()|{".contains(token) ? "\\" : "").append(token);
  }

  private void openGroup(String token) {
    if (!token.endsWith(")")) {
      outerFlags.push(flags);
    }
    Matcher changed = FLAGS.matcher(token);
    if (changed.matches()) {
      flags = flags.with(changed.group(1), changed.group(2));
    } else if (token.equals("(") || (token.startsWith("(?<") && token.endsWith(">"))) {
      capturingGroups++;
    }
    isAfterAtom = false;
    out.append(STEP).append(token);
  }

  private void add(String token) {
    if (READS_NOTHING.matcher(token).matches()) {
      // The step is inside a group, so that a quantifier repeats it too.
      String atom = flags.syntax().ignored().matcher(token).replaceAll("");
      int end = atom.matches("\\\\\\d+") ? endOfReference(atom) : atom.length();
      out.append("(?:" + STEP).append(atom, 0, end).append(')').append(atom.substring(end));
    } else if (token.equals(")") || token.equals("|") || (token.startsWith("{") && !isAfterAtom)) {
      out.append(STEP).append(token);
    } else {
      out.append(token);
    }
    if (token.equals(")") && !outerFlags.isEmpty()) {
      flags = outerFlags.pop();
    }
    isAfterAtom = "|*+?{".indexOf(token.charAt(0)) < 0;
  }

  /** A further digit belongs to a back reference only if there is a group with that number. */
  private int endOfReference(String token) {
    int end = 2;
    while (end < token.length() && Integer.parseInt(token, 1, end + 1, 10) <= capturingGroups) {
      end++;
    }
    return end;
  }
}
