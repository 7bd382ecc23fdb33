package io.quorate.raftqueue.pattern;

import java.util.Arrays;

/**
 * A pattern for whole texts, with a wildcard for any text and one for any character. A match reads
 * each character once: it keeps a bit for each place in the pattern that the text so far can reach,
 * and advances 64 places at a time. Immutable.
 */
public final class Wildcards {
  public static final int ANY_TEXT = -1;
  public static final int ANY_CHARACTER = -2;

  /** Up to 64 places. A place is before a sign that takes one character, or is the end. */
  private static final class Places {
    /** Ascending. */
    final int[] characters;

    /** For each of the characters, the places that take it. */
    final long[] taking;

    long takingAny;

    /** The places behind {@link #ANY_TEXT}, which stay reached. */
    long lasting;

    Places(int[] signs) {
      characters = Arrays.stream(signs).filter(sign -> sign >= 0).distinct().sorted().toArray();
      taking = new long[characters.length];
      for (int i = 0; i < signs.length; i++) {
        if (signs[i] == ANY_CHARACTER) {
          takingAny |= 1L << i;
        } else {
          taking[Arrays.binarySearch(characters, signs[i])] |= 1L << i;
        }
      }
    }

    long taking(int character) {
      int index = Arrays.binarySearch(characters, character);
      return index < 0 ? takingAny : takingAny | taking[index];
    }
  }

  private final Places[] places;
  private final long endBit;

  /**
   * @param signs code points and wildcards
   */
  public Wildcards(int[] signs) {
    int[] single = Arrays.stream(signs).filter(sign -> sign != ANY_TEXT).toArray();
    endBit = 1L << (single.length % Long.SIZE);
    places = new Places[single.length / Long.SIZE + 1];
    for (int i = 0; i < places.length; i++) {
      int from = i * Long.SIZE;
      places[i] =
          new Places(Arrays.copyOfRange(single, from, Math.min(single.length, from + Long.SIZE)));
    }
    int place = 0;
    for (int sign : signs) {
      if (sign == ANY_TEXT) {
        places[place / Long.SIZE].lasting |= 1L << (place % Long.SIZE);
      } else {
        place++;
      }
    }
  }

  public boolean matches(CharSequence text) {
    int last = places.length - 1;
    long[] reached = new long[places.length];
    reached[0] = 1;
    int at = 0;
    while (at < text.length() && (reached[last] & places[last].lasting & endBit) == 0) {
      int character = Character.codePointAt(text, at);
      at += Character.charCount(character);
      if (!advance(reached, character)) {
        return false;
      }
    }
    return (reached[last] & endBit) != 0;
  }

  /** Returns whether any place is still reached. */
  private boolean advance(long[] reached, int character) {
    long carry = 0;
    long any = 0;
    for (int i = 0; i < reached.length; i++) {
      long moving = reached[i] == 0 ? 0 : reached[i] & places[i].taking(character);
      reached[i] = (moving << 1) | carry | (reached[i] & places[i].lasting);
      carry = moving >>> (Long.SIZE - 1);
      any |= reached[i];
    }
    return any != 0;
  }
}
