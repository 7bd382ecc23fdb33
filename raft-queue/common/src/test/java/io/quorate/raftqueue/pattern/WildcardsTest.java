package io.quorate.raftqueue.pattern;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WildcardsTest {
  private static final int[] CHARACTERS = {'a', 'a', 'a', 'b', 0x1f600};

  private static final class CountedText implements CharSequence {
    final String text;
    int reads;

    CountedText(String text) {
      this.text = text;
    }

    @Override
    public char charAt(int index) {
      reads++;
      return text.charAt(index);
    }

    @Override
    public int length() {
      return text.length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      throw new AssertionError("uncounted");
    }

    @Override
    public String toString() {
      throw new AssertionError("uncounted");
    }
  }

  /** For each prefix of the pattern, which prefixes of the text it matches. */
  private static boolean model(int[] signs, int[] text) {
    boolean[] matched = new boolean[text.length + 1];
    matched[0] = true;
    for (int sign : signs) {
      boolean[] next = new boolean[matched.length];
      for (int i = 0; i < next.length; i++) {
        next[i] =
            sign == Wildcards.ANY_TEXT
                ? matched[i] || (i > 0 && next[i - 1])
                : i > 0
                    && matched[i - 1]
                    && (sign == Wildcards.ANY_CHARACTER || sign == text[i - 1]);
      }
      matched = next;
    }
    return matched[text.length];
  }

  @Test
  void matchesLikeTheModelAndReadsEachCharacterOnce() {
    int matches = 0;
    for (int seed = 0; seed < 1_000; seed++) {
      Random random = new Random(seed);
      int[] text =
          random.ints(random.nextInt(200), 0, CHARACTERS.length).map(i -> CHARACTERS[i]).toArray();
      int[] signs =
          Arrays.stream(text)
              .filter(any -> random.nextInt(100) > 0)
              .map(one -> random.nextInt(8) == 0 ? -1 - random.nextInt(2) : one)
              .toArray();
      CountedText counted = new CountedText(new String(text, 0, text.length));
      boolean isMatch = new Wildcards(signs).matches(counted);
      assertThat(isMatch).as("seed %d", seed).isEqualTo(model(signs, text));
      assertThat(counted.reads).as("seed %d", seed).isLessThanOrEqualTo(counted.length());
      matches += isMatch ? 1 : 0;
    }
    assertThat(matches).isBetween(100, 900);
  }
}
