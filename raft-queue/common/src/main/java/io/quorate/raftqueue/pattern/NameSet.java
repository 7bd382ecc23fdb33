package io.quorate.raftqueue.pattern;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The names in which a regular expression is found, as a list of texts with wildcards. Such lists
 * can be compared, which expressions cannot. What wildcards cannot say makes the set larger or
 * smaller, as the caller needs it. A line break counts as an ordinary character. Immutable.
 */
public final class NameSet {

  // Unicode keeps these four for internal use, and the parser takes none of them for a literal.
  private static final char ONE = 0xFDD0;
  private static final char ANY = 0xFDD1;
  private static final char BEGIN = 0xFDD2;
  private static final char END = 0xFDD3;

  /** No resource has an empty name. */
  private static final String ALL = "" + ONE + ANY;

  private static final int MAX_LENGTH = 1024;
  private static final int MAX_FORMS = 128;

  private static final Pattern CLASS =
      Pattern.compile("\\\\[dwsDWS]|\\[\\^?(?:[\\w./:-]|\\\\[dws./:-])++]");
  private static final Pattern ESCAPE = Pattern.compile("\\\\[\\p{Punct}&&[^<>]]");
  private static final Pattern LOOKAROUND = Pattern.compile("\\(\\?<?[=!]");
  private static final Pattern GROUP = Pattern.compile("\\((?:\\?:)?");
  private static final Pattern CLOSE = Pattern.compile("\\)");
  private static final Pattern BAR = Pattern.compile("\\|");
  private static final Pattern QUANTIFIER = Pattern.compile("(?:[*+?]|\\{\\d+(?:,\\d*)?})\\??");
  private static final Pattern SINGLE = Pattern.compile("[^\\\\\\[\\]{}*+?]");

  private final List<String> forms;

  private NameSet(List<String> forms) {
    this.forms = forms;
  }

  /** Has each name in which the expression is found, and perhaps others. */
  public static NameSet around(String expression) {
    return new Parser(expression, true).parse();
  }

  /** Has only names in which the expression is found, and perhaps not all of them. */
  public static NameSet within(String expression) {
    return new Parser(expression, false).parse();
  }

  public boolean contains(String name) {
    return forms.stream().anyMatch(form -> covers(form, name));
  }

  /** The names that it has without a wildcard. */
  public List<String> literals() {
    return forms.stream().filter(NameSet::isLiteral).toList();
  }

  /** Whether it has no other names than its {@link #literals} and those of some other sets. */
  public boolean isOtherwiseIn(List<NameSet> others) {
    return forms.stream()
        .filter(form -> !isLiteral(form))
        .allMatch(
            form -> others.stream().anyMatch(other -> other.contains(form) || other.contains(ALL)));
  }

  private static boolean isLiteral(String form) {
    return form.indexOf(ONE) < 0 && form.indexOf(ANY) < 0;
  }

  /** A wildcard of the inner form is matched only by a wildcard that says as much. */
  private static boolean covers(String outer, String inner) {
    int at = 0;
    int afterAny = -1;
    int resume = 0;
    int next = 0;
    while (next < inner.length()) {
      boolean hasMore = at < outer.length();
      char wanted = inner.charAt(next);
      if (hasMore && outer.charAt(at) == ANY) {
        afterAny = ++at;
        resume = next;
      } else if (hasMore
          && (outer.charAt(at) == wanted || (outer.charAt(at) == ONE && wanted != ANY))) {
        at++;
        next++;
      } else if (afterAny >= 0) {
        at = afterAny;
        next = ++resume;
      } else {
        return false;
      }
    }
    return outer.chars().skip(at).allMatch(rest -> rest == ANY);
  }

  /** Reads only the syntax that means the same in Java, Perl and RE2. */
  private static final class Parser {
    private final String text;
    private final boolean isWide;
    private int at;

    Parser(String text, boolean isWide) {
      this.text = text;
      this.isWide = isWide;
    }

    NameSet parse() {
      List<String> forms;
      try {
        require(text.length() <= MAX_LENGTH);
        forms = alternatives();
        require(at == text.length());
      } catch (IllegalArgumentException e) {
        forms = unknown("" + ANY);
      }
      return new NameSet(
          forms.stream()
              .map(form -> form.startsWith("" + BEGIN) ? form.substring(1) : ANY + form)
              .map(
                  form -> form.endsWith("" + END) ? form.replaceFirst(END + "\\z", "") : form + ANY)
              .filter(form -> isWide || (form.indexOf(BEGIN) < 0 && form.indexOf(END) < 0))
              .map(Parser::simplify)
              .distinct()
              .toList());
    }

    /** Drops inner anchors, and gives each run of wildcards one spelling. */
    private static String simplify(String form) {
      StringBuilder simple = new StringBuilder();
      boolean owesAny = false;
      for (int i = 0; i < form.length(); i++) {
        char next = form.charAt(i);
        if (next == ANY) {
          owesAny = true;
        } else if (next == ONE) {
          simple.append(ONE);
        } else if (next != BEGIN && next != END) {
          simple.append(owesAny ? "" + ANY : "").append(next);
          owesAny = false;
        }
      }
      return simple.append(owesAny ? "" + ANY : "").toString();
    }

    private List<String> alternatives() {
      List<String> forms = new ArrayList<>();
      do {
        List<String> sequence = List.of("");
        while (at < text.length() && text.charAt(at) != '|' && text.charAt(at) != ')') {
          sequence = join(sequence, repeated(atom()));
        }
        forms.addAll(sequence);
        require(forms.size() <= MAX_FORMS);
      } while (take(BAR) != null);
      return forms;
    }

    private List<String> atom() {
      if (take(CLASS) != null) {
        return unknown("" + ONE);
      }
      String escape = take(ESCAPE);
      if (escape != null) {
        return List.of(escape.substring(1));
      }
      boolean isLookaround = take(LOOKAROUND) != null;
      if (isLookaround || take(GROUP) != null) {
        List<String> inner = alternatives();
        require(take(CLOSE) != null);
        return isLookaround ? unknown("") : inner;
      }
      String single = take(SINGLE);
      if (single == null) {
        throw new IllegalArgumentException();
      }
      return switch (single) {
        case "." -> List.of("" + ONE);
        case "^" -> List.of("" + BEGIN);
        case "$" -> List.of("" + END);
        default -> single.charAt(0) < Character.MIN_SURROGATE ? List.of(single) : unknown("" + ANY);
      };
    }

    private List<String> repeated(List<String> atom) {
      String quantifier = take(QUANTIFIER);
      if (quantifier == null) {
        return atom;
      }
      List<String> more = List.of(isWide || atom.equals(List.of("" + ONE)) ? "" + ANY : "");
      return switch (quantifier.charAt(0)) {
        case '*' -> more;
        case '+' -> join(atom, more);
        case '?' -> {
          List<String> optional = new ArrayList<>(atom);
          optional.add("");
          yield optional;
        }
        default -> unknown("" + ANY);
      };
    }

    private List<String> unknown(String widest) {
      return isWide ? List.of(widest) : List.of();
    }

    private static List<String> join(List<String> heads, List<String> tails) {
      require(heads.size() * tails.size() <= MAX_FORMS);
      return heads.stream().flatMap(head -> tails.stream().map(tail -> head + tail)).toList();
    }

    private @Nullable String take(Pattern token) {
      Matcher matcher = token.matcher(text).region(at, text.length());
      if (!matcher.lookingAt()) {
        return null;
      }
      at = matcher.end();
      return matcher.group();
    }

    private static void require(boolean isUnderstood) {
      if (!isUnderstood) {
        throw new IllegalArgumentException();
      }
    }
  }
}
