package io.quorate.chaos.backlog.judge;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.backlog.judge.OrderBook.Order;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A valid book goes to the edge of each rule, and each defect goes one step beyond it. */
class OrderRulesTest {
  private static final long LATE_MS = 9_000;

  @TempDir Path folder;

  /** They are sent at 0 and confirmed at 100. Their waits are also their priorities. */
  private static OrderBook book(Order order, int... waitsMs) {
    OrderBook book = new OrderBook("q", order);
    IntStream.of(waitsMs).forEach(waitMs -> book.onSent(0, waitMs, waitMs));
    book.onAllConfirmed(100);
    return book;
  }

  private List<String> findings(OrderBook book, int... delivered) throws IOException {
    IntStream.of(delivered).forEach(number -> book.onDelivered(number, LATE_MS, false));
    book.onDrained();
    Evidence evidence = new Evidence();
    evidence.orders().add(book);
    evidence.write(folder);
    return new BacklogJudge(Evidence.read(folder))
        .findings().stream().filter(finding -> finding.startsWith("q")).toList();
  }

  @Test
  void eachConfirmedMessageMustComeUnchanged() throws IOException {
    assertThat(findings(book(Order.NONE, 0, 0, 0), 2, 0, 1)).isEmpty();
    assertThat(findings(book(Order.NONE, 0, 0, 0), 2, 0, -1))
        .containsExactly(
            "q: 1 messages are damaged or were never published, the first is -1",
            "q: 1 messages are lost, the first is 1");
  }

  @Test
  void noMessageMayComeBeforeItsTime() throws IOException {
    int longest = (int) (LATE_MS + OrderRules.MARGIN_MS);
    assertThat(findings(book(Order.BY_TIME, longest), 0)).isEmpty();
    assertThat(findings(book(Order.BY_TIME, longest + 1), 0))
        .containsExactly("q: 1 messages came too early, the first is 0");
  }

  @Test
  void aMessageMayOvertakeOnlyOneThatCanBeDueLater() throws IOException {
    assertThat(findings(book(Order.BY_TIME, 1_000, 1_109), 1, 0)).isEmpty();
    assertThat(findings(book(Order.BY_TIME, 5_000, 1_000), 0, 1)).isEmpty();
    assertThat(findings(book(Order.BY_TIME, 1_000, 1_110), 1, 0))
        .containsExactly("q: 1 messages came out of order, the first is 1");
  }

  @Test
  void theSearchFindsWhatAComparisonOfAllPairsFinds() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      int[] waitsMs = random.ints(12, 0, 600).toArray();
      List<Integer> order = new ArrayList<>(IntStream.range(0, waitsMs.length).boxed().toList());
      Collections.shuffle(order, random);
      OrderBook book = book(Order.BY_TIME, waitsMs);
      order.forEach(number -> book.onDelivered(number, LATE_MS, false));
      assertThat(new OrderRules(book).findOvertaking())
          .as("seed %d", seed)
          .containsExactlyInAnyOrderElementsOf(
              order.stream()
                  .filter(
                      one ->
                          order.stream()
                              .skip(order.indexOf(one))
                              .anyMatch(
                                  later -> later < one && waitsMs[later] + 110 <= waitsMs[one]))
                  .toList());
    }
  }

  @Test
  void prioritiesComeFirstAndThenTheOrderOfPublishing() throws IOException {
    assertThat(findings(book(Order.BY_PRIORITY, 1, 9, 1), 1, 0, 2)).isEmpty();
    assertThat(findings(book(Order.BY_PRIORITY, 1, 9, 1), 0, 1, 2))
        .containsExactly("q: 1 messages came out of order, the first is 0");
    assertThat(findings(book(Order.BY_PRIORITY, 1, 9, 1), 1, 2, 0))
        .containsExactly("q: 1 messages came out of order, the first is 2");
  }

  @Test
  void onlyAFailoverExcusesTheOrderOfAFlaggedMessage() throws IOException {
    for (boolean isKilled : new boolean[] {false, true}) {
      OrderBook book = book(Order.BY_PRIORITY, 0, 0);
      if (isKilled) {
        book.onLeaderKilled();
      }
      book.onDelivered(1, LATE_MS, true);
      assertThat(findings(book, 0)).hasSize(isKilled ? 0 : 1);
    }
  }

  @Test
  void whatADeadConsumerHadMustComeWithTheFlag() throws IOException {
    OrderBook book = book(Order.BY_PRIORITY, 0, 0, 0);
    book.onHeld(0);
    book.onHeld(1);
    book.onDelivered(0, LATE_MS, true);
    assertThat(findings(book, 1, 2, 2))
        .containsExactly("q: 2 messages came again without the flag redelivered, the first is 1");
  }

  @Test
  void theEvidenceOfAnEarlierReleaseHasNoBooks() throws IOException {
    Files.writeString(
        folder.resolve(Evidence.FILE), "{queues: [], recoveries: [], failures: [], doubts: []}");
    assertThat(Evidence.read(folder).orders()).isEmpty();
  }
}
