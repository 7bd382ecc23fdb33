package io.quorate.raftqueue.pattern;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NameSetTest {

  private static final List<String> PARTS =
      List.of(
          ("a a b b \\. . .* .+ ^ $ | ( ) (a|b) (a|) (^a|b$) (?: (?! (?= (?<! (?i) * + ? *? *+ {2}"
                  + " {0,1} [ab] [^a] \\w \\b \\Q \\E \\1")
              .split(" "));

  private static boolean isIn(String inner, String outer) {
    NameSet names = NameSet.around(inner);
    return names.isOtherwiseIn(List.of(NameSet.within(outer)))
        && names.literals().stream().allMatch(NamePattern.of(outer)::isFoundIn);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          ^team\\.jobs\\.[0-9]+$; ^team\\.;                     true
          ^team\\.;               ^(amq\\.default|team\\..*)$;  true
          ^team\\.(?!dead);       team.*;                       true
          ^(a|b)-;                ^a-|^b-;                      true
          -own$;                  .*-own$;                      true
          ^q7$;                   ^q[0-9]$;                     true
          .*;                     ^.+$;                         true
          jobs;                   .+;                           true
          (?i)x;                  ^.*$;                         true
          team\\.;                ^team\\.;                     false
          ^team.;                 ^team\\.;                     false
          ^team\\.?;              ^team\\.;                     false
          ^team\\.|salaries;      ^team\\.;                     false
          (?i)^team\\.;           ^team\\.;                     false
          ^team\\.;               ^team\\.(?!secret);           false
          ^team\\.;               ^team\\.[^x]*$;               false
          """)
  void comparesUsualPatterns(String inner, String outer, boolean expected) {
    assertThat(isIn(inner, outer)).isEqualTo(expected);
  }

  @Test
  void neverErrsOnTheUnsafeSide() {
    List<String> names = new ArrayList<>(List.of("a", "b", ".", "A"));
    for (int i = 0; names.get(i).length() < 4; i++) {
      for (String last : List.of("a", "b", ".", "A")) {
        names.add(names.get(i) + last);
      }
    }
    Random random = new Random(15);
    int inclusions = 0;
    for (int round = 0; round < 4_000; round++) {
      Pattern inner = expression(random);
      Pattern outer = expression(random);
      NameSet around = NameSet.around(inner.pattern());
      NameSet within = NameSet.within(outer.pattern());
      boolean isIn = isIn(inner.pattern(), outer.pattern());
      inclusions += isIn ? 1 : 0;
      assertThat(names)
          .as("%s in %s", inner, outer)
          .allMatch(name -> around.contains(name) || !inner.matcher(name).find())
          .allMatch(name -> !within.contains(name) || outer.matcher(name).find())
          .allMatch(name -> !isIn || !inner.matcher(name).find() || outer.matcher(name).find());
    }
    assertThat(inclusions).isGreaterThan(200);
  }

  private static Pattern expression(Random random) {
    StringBuilder text = new StringBuilder(random.nextBoolean() ? "^" : "");
    for (int left = 1 + random.nextInt(5); left > 0; left--) {
      text.append(PARTS.get(random.nextInt(PARTS.size())));
    }
    try {
      return Pattern.compile(text.toString());
    } catch (PatternSyntaxException e) {
      return expression(random);
    }
  }
}
