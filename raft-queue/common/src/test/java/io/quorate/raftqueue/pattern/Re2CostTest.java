package io.quorate.raftqueue.pattern;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class Re2CostTest {
  private static final String[] PIECES =
      "a b . ( ( ( ) ) ) (?: (?i) (?P<n> | * + ? ^ {30} {30} {2,30} {30,} {0} {030} [ ] [^ - [:alpha:] \\Q \\E \\( \\] \\\\ \\d \\pN \\x{30} \\b"
          .split(" ", -1);

  @Test
  void noProgramIsLargerThanItsSize() {
    Random random = new Random(58);
    int empty = Pattern.compile("").programSize();
    for (int valid = 0; valid < 3_000; ) {
      String text =
          random
              .ints(1 + random.nextInt(7), 0, PIECES.length)
              .mapToObj(i -> PIECES[i])
              .collect(Collectors.joining("", "(a{30}", "){9}"));
      try {
        if (Re2Cost.problem(text) == null) {
          assertThat(Re2Cost.size(text))
              .as(text)
              .isGreaterThanOrEqualTo(Pattern.compile(text).programSize() - empty);
          valid++;
        }
      } catch (PatternSyntaxException e) {
        // Most random texts are no expressions.
      }
    }
  }

  @Test
  void whatWouldExhaustTheLibraryIsRefused() {
    assertThat(
            List.of(
                "((a{1000}){1000}){1000}",
                "a{1000}(?i){1000}",
                "a{1000}\\Q\\E{1000}",
                "[+-[:alpha:](a{1000}){1000}]",
                "a?".repeat(5_000),
                "^{1000}".repeat(9),
                "(".repeat(5_000) + ")".repeat(5_000),
                "(?i)\\x{1c80}",
                "(?si:[\\x{100}-\\x{ffff}])"))
        .allMatch(text -> Re2Cost.problem(text) != null);
  }

  @Test
  void ordinaryAndTheDeepestExpressionsRun() {
    for (String text :
        List.of(
            "^[a-z.]{1,255}$",
            "(?i)^[а-яa-z]",
            "a|[\\x{100}-\\x{ffff}]",
            "^orders\\.europe\\.created|".repeat(400) + "a",
            "a?".repeat(1_800),
            "(".repeat(990) + "a" + ")".repeat(990))) {
      assertThat(Re2Cost.problem(text)).as(text).isNull();
      assertThat(Pattern.compile(text).matcher("a").find()).isTrue();
    }
  }
}
