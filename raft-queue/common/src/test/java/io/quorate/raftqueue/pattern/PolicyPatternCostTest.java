package io.quorate.raftqueue.pattern;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("raft")
class PolicyPatternCostTest {

  /** A node's threads have at least 1 MiB, and the callers of a search need a part of that. */
  private static final long STACK_BYTES = 768 << 10;

  @Test
  void longListsAndRepetitionsRun() throws Exception {
    for (String text :
        List.of(
            "^(" + list("orders\\.customer-%05d", 12_000) + ")$",
            list("^orders\\.customer-%05d$", 3_190),
            list("(^\\Qorders.customer-%05d\\E.*)", 3_000),
            "^([a-z0-9-]{1,255}\\.?){1,10}$",
            "a?".repeat(1_800))) {
      assertThat(PolicyPatternCost.problem(text)).as("%.40s", text).isNull();
      assertThat(isFound(text, "orders.customer-00007")).isTrue();
    }
  }

  @Test
  void theWidestRangesMayFollowEachOtherButNotNestDeeply() {
    String ranges = "[a-z]{1,1000}-[0-9]{1,1000}";
    assertThat(PolicyPatternCost.problem(ranges)).isNull();
    assertThat(PolicyPatternCost.problem("(a".repeat(200) + ranges + ")?".repeat(200)))
        .contains("each alternative");
  }

  @Test
  void whatWouldExhaustTheLibraryIsRefused() {
    Map.of(
            "((a{1000}){1000}){1000}",
            "a size of",
            "(a{1000}){300}",
            "instructions",
            "a".repeat(300_000),
            "each alternative",
            "(".repeat(5_000) + ")".repeat(5_000),
            "each alternative",
            list("(?:a|b)".repeat(5_000) + "%d", 2),
            "each alternative",
            list("\\pL".repeat(100) + "%d", 1_000),
            "beyond ASCII",
            list("^%d", 10_000),
            "choices",
            "((a?){1000}){9}",
            "choices",
            "(" + list("q%05d", 2_000) + "|)*",
            "loop",
            list("q%05d", 2_000) + "(?i)\\x{1c80}",
            "U+1C80")
        .forEach(
            (text, reason) ->
                assertThat(PolicyPatternCost.problem(text)).as("%.40s", text).contains(reason));
  }

  @Test
  void noAcceptedPatternOverflowsTheStack() throws Exception {
    List<String> names = List.of("%d", "^%d", "(%d)?", "x?%d", "\\b%d|", "..%d");
    List<String> repetitions = List.of("", "*", "+", "{2}", "{0,3}", "{4,}");
    Random random = new Random(1);
    for (int accepted = 0; accepted < 10; ) {
      String text =
          "(%s)%s|found"
              .formatted(
                  list(names.get(random.nextInt(names.size())), 1_500 + random.nextInt(4_000)),
                  repetitions.get(random.nextInt(repetitions.size())));
      if (PolicyPatternCost.problem(text) == null) {
        assertThat(isFound(text, "17 found")).isTrue();
        accepted++;
      }
    }
  }

  private static String list(String format, int count) {
    return IntStream.range(0, count).mapToObj(format::formatted).collect(Collectors.joining("|"));
  }

  private static boolean isFound(String text, String name) throws Exception {
    FutureTask<Boolean> search = new FutureTask<>(() -> Pattern.compile(text).matcher(name).find());
    new Thread(null, search, "search", STACK_BYTES).start();
    return search.get();
  }
}
