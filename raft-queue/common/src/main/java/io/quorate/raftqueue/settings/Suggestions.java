package io.quorate.raftqueue.settings;

import java.text.Normalizer;
import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** Suggests names for misspelled ones, and decides whether a name is misspelled. */
public final class Suggestions {

  /** A shorter name resembles too many others. */
  private static final int MIN_LETTERS = 3;

  private static final Pattern NO_LETTER = Pattern.compile("[^\\p{L}\\p{N}]");

  private Suggestions() {}

  /**
   * The known name that the author of an unknown one has almost certainly meant, so that a format
   * which allows unknown names can refuse it. The two differ only in case and punctuation ({@code
   * apply_to}), or also by a slip of the finger ({@code durabel}) or an abbreviation ({@code
   * args}). It is stricter than {@link #nearest}, whose answer is only a hint.
   *
   * @param known all valid names, also those that have no effect
   * @return empty if the name is known itself, or resembles none
   */
  public static Optional<String> nearMiss(String given, Collection<String> known) {
    if (known.contains(given)) {
      return Optional.empty();
    }
    String letters = letters(given);
    return known.stream()
        .filter(candidate -> resembles(letters, letters(candidate)))
        .min(
            Comparator.comparingInt((String candidate) -> distance(letters, letters(candidate)))
                .thenComparing(Comparator.naturalOrder()));
  }

  /**
   * The first name that has the given one as a whole word, as {@code routing_key} has {@code key}.
   *
   * @param absent the valid names that the input lacks
   */
  public static Optional<String> withWord(String given, Collection<String> absent) {
    return absent.stream()
        .filter(name -> NO_LETTER.splitAsStream(name).anyMatch(given::equalsIgnoreCase))
        .findFirst();
  }

  /** Whether a name contains a word, or has a near miss of it among its words. */
  public static boolean mentions(String given, String word) {
    return letters(given).contains(word)
        || NO_LETTER.splitAsStream(given).anyMatch(one -> resembles(letters(one), word));
  }

  private static String letters(String name) {
    return NO_LETTER
        .matcher(Normalizer.normalize(name, Normalizer.Form.NFKC))
        .replaceAll("")
        .toLowerCase(Locale.ROOT);
  }

  private static boolean resembles(String given, String known) {
    if (given.length() < MIN_LETTERS) {
      return given.equals(known);
    }
    int slips = known.length() < 8 ? 1 : 2;
    String stem = given.length() > MIN_LETTERS ? given.replaceFirst("[sy]$", "") : given;
    return known.startsWith(stem)
        || (given.length() <= known.length() + slips && distance(given, known) <= slips);
  }

  /**
   * The known name with the fewest differences. At most a third of the characters can differ, and
   * between 1 and 4.
   */
  public static Optional<String> nearest(String given, Collection<String> known) {
    int limit = Math.max(1, Math.min(4, given.length() / 3));
    return known.stream()
        .min(Comparator.comparingInt(candidate -> distance(given, candidate)))
        .filter(candidate -> distance(given, candidate) <= limit);
  }

  /** " Did you mean 'x'?", or an empty text. */
  public static String suggest(String given, Collection<String> known) {
    return nearest(given, known).map(name -> " Did you mean '" + name + "'?").orElse("");
  }

  /** The minimum number of inserted, deleted, replaced and swapped characters. */
  static int distance(String a, String b) {
    int[][] cost = new int[a.length() + 1][b.length() + 1];
    for (int i = 0; i <= a.length(); i++) {
      cost[i][0] = i;
    }
    for (int j = 0; j <= b.length(); j++) {
      cost[0][j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      for (int j = 1; j <= b.length(); j++) {
        int change = a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1;
        int best = Math.min(cost[i - 1][j], cost[i][j - 1]) + 1;
        best = Math.min(best, cost[i - 1][j - 1] + change);
        boolean swapped =
            i > 1
                && j > 1
                && a.charAt(i - 1) == b.charAt(j - 2)
                && a.charAt(i - 2) == b.charAt(j - 1);
        cost[i][j] = swapped ? Math.min(best, cost[i - 2][j - 2] + 1) : best;
      }
    }
    return cost[a.length()][b.length()];
  }
}
