package io.quorate.frontend.transform;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SearchStepsTest {
  @ParameterizedTest
  @CsvSource({
    ".{50}, a, 51",
    "(?s).{50}, a, 51",
    "a{50}, a, 51",
    "a{50}, A, 1",
    "(?i)a{50}, a, 51",
    "(?i)ж{50}, ж, 51",
    "(?i)a{50}, b, 1",
    "[b-dx]{50}, a, 1",
    "[b-dx]{50}, c, 51",
    "[b-dx]{50}, e, 1",
    "[b-dx]{50}, x, 51",
    "[b-dx]{50}, y, 1",
    "😀{50}, 😀, 51",
    "(a){50}, a, 151",
    "(?:a?){50}, b, 101",
    "^a{50}, a, 1",
    "(?m)^a{50}, a, 52",
    "^.*a{50}, a, 54"
  })
  void aCharacterCostsTheInstructionsThatAreInUse(String regex, String character, long steps) {
    Pattern pattern = Pattern.compile(regex);
    assertThat(
            SearchSteps.count(pattern, character.repeat(101), Long.MAX_VALUE)
                - SearchSteps.count(pattern, character.repeat(100), Long.MAX_VALUE))
        .isEqualTo(steps);
  }

  @Test
  void theCountEndsAtTheLimit() {
    assertThat(SearchSteps.count(Pattern.compile(".{50}"), "a".repeat(10_000), 5_000))
        .isBetween(5_001L, 5_051L);
  }
}
