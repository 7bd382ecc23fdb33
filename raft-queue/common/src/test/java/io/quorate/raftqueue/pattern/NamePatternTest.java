package io.quorate.raftqueue.pattern;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

@Timeout(60)
class NamePatternTest {

  private static final List<String> PIECES =
      List.of(
          ("a,b,A,1,2,.,-, ,#,\n,(,(,),),),|,|,^,$,*,+,?,{2},{0},[,[,],],[^,&&,(?:,(?=,(?!,(?<=,(?<!,"
                  + "(?>,(?<n>,\\k<n>,(a),(),(?i),(?x),(?x),(?-x),(?x:,(?d),\\Q,\\E,\\1,\\b,\\B,"
                  + "\\A,\\z,\\Z,\\G,\\(,\\[,\\],\\\\,\\c(,\\p{L},\\x{61},\\d")
              .split(","));

  private static final List<String> NAMES =
      List.of(
          "", "a", "b", "A", "aa", "ab", "a b", "a1", "aa22", "(", ")", "?", "=", ":", "|", "^",
          "$", "[", "]", "#", " ", "\\", "h", "a\n", "{2}");

  /** Each would be found in the end, after millions of steps that read no character. */
  static Stream<String> patternsThatReadNothing() {
    String choices = "(|)".repeat(22) + "(?!)|";
    return Stream.of(
        choices,
        "\\Q[\\E?" + choices,
        "[]\\[]?" + choices,
        "(?x)#[\n" + choices,
        "(?x:)#?" + choices,
        "^?".repeat(22) + "(?!)|",
        "^{9999999}",
        "\\A{9999999}",
        "()\\1{9999999}",
        "(?:){9999999}",
        "{9999999}");
  }

  @ParameterizedTest
  @MethodSource("patternsThatReadNothing")
  void stepsThatReadNoCharacterCount(String text) {
    assertThat(NamePattern.problem(text)).isNull();
    assertThat(NamePattern.of(text).isFoundIn("a")).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          ^(?!amq\\.)              ; orders ; amq.gen
          (?<!\\.dead)$            ; orders ; a.dead
          ^[[:alpha:]_]+$          ; x_yz   ; a:
          ^[[:^digit:]]$           ; x      ; 7
          ^[^[:upper:][:digit:]]$  ; u      ; X
          ^(?P<my_id>.)-(?P=my_id) ; a-a    ; a-b
          ^(?<_U>.)\\k<_U>         ; aa     ; ab
          ^a(?#note)b              ; ab     ; anoteb
          ^a{b}c{2}\\p{L}          ; a{b}ccd; a{b}c{2}d
          ^[][]{$                  ; [{     ; a{
          """)
  void theSyntaxOfRabbitMqHasItsMeaning(String text, String found, String other) {
    assertThat(NamePattern.problem(text)).isNull();
    assertThat(Stream.of(found, other).filter(NamePattern.of(text)::isFoundIn))
        .containsExactly(found);
  }

  @Test
  void anErrorQuotesWhatWasWritten() {
    assertThat(NamePattern.problem("[[:alpha:]](")).isEqualTo("Unclosed group: [[:alpha:]](");
  }

  @Test
  void aLongListOfNamesStaysWithinTheBound() {
    String text =
        IntStream.range(0, 110).mapToObj(i -> "(^q" + i + "$)|").collect(Collectors.joining());

    assertThat(NamePattern.of(text + "z$").isFoundIn("a".repeat(254) + "z")).isTrue();
  }

  /**
   * The random patterns have no grapheme boundary: after a quantifier Java 17 misplaces it, so that
   * its result is nothing to compare with.
   */
  @Test
  void aGraphemeBoundaryIsOneToken() {
    assertThat(NamePattern.of("\\b{g}\\d\\d").isFoundIn("aa22")).isTrue();
  }

  /** Release 0.1.0 gave the text to Java's engine as it was. */
  @Test
  void countingTheStepsChangesTheMeaningOfNoPattern() {
    Random random = new Random(1);
    for (int valid = 0; valid < 20_000; ) {
      String text =
          random
              .ints(1 + random.nextInt(9), 0, PIECES.size())
              .mapToObj(PIECES::get)
              .collect(Collectors.joining());
      Pattern plain;
      List<String> expected;
      try {
        plain = Pattern.compile(text);
        expected = NAMES.stream().filter(plain.asPredicate()).toList();
      } catch (PatternSyntaxException | IndexOutOfBoundsException | NullPointerException e) {
        continue; // Java refuses the pattern, or its engine fails on it
      }
      valid++;
      assertThat(NAMES.stream().filter(NamePattern.of(text)::isFoundIn).toList())
          .as("/%s/", text)
          .isEqualTo(expected);
    }
  }

  @Test
  void theNamesOfOneRequestShareTheirSteps() {
    List<String> names = Collections.nCopies(10_000, "a".repeat(30));
    NamePattern costly = NamePattern.of("^a*a*a*a*b|a");
    assertThat(costly.isFoundIn(names.get(0))).isTrue();
    assertThatThrownBy(() -> names.stream().allMatch(costly.series(IllegalStateException::new)))
        .isInstanceOf(IllegalStateException.class);
    assertThat(names).allMatch(NamePattern.of(".*a$").series(IllegalStateException::new));
  }
}
