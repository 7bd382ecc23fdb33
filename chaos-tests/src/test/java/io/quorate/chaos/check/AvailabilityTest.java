package io.quorate.chaos.check;

import static io.quorate.chaos.check.TestHistory.history;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Confirms by healthy majorities, by minorities and after faults. */
class AvailabilityTest {

  private static Report available(TestHistory history) {
    return history.judgedBy(new AvailabilityChecker());
  }

  private static Verdict verdict(TestHistory history) {
    return available(history).verdict();
  }

  private static Report minority(TestHistory history) {
    return history.judgedBy(new MinorityConfirmChecker());
  }

  private static Report recovers(TestHistory history) {
    return history.judgedBy(new RecoveryChecker());
  }

  /** Publishers at all nodes. */
  private static TestHistory begun() {
    return history().publishAt(1, 0, 0, 5).publishAt(2, 1, 0, 5).publishAt(3, 2, 0, 5);
  }

  @Test
  void findsGapDuringSuccessiveFaults() {
    TestHistory oneAfterAnother =
        begun()
            .beginFault("kill", "node 1")
            .pause(1000)
            .endFault("kill", "node 1")
            .pause(6000)
            .beginFault("kill", "node 2")
            .pause(6000)
            .publishAt(3, 2, 1, 5)
            .endFault("kill", "node 2");
    assertThat(verdict(oneAfterAnother)).isEqualTo(Verdict.INVALID);
  }

  @Test
  void allowsRecoveryTimeAfterLostMajority() {
    TestHistory back =
        begun()
            .pause(8000)
            .beginFault("kill", "1 2")
            .pause(8000)
            .endFault("kill", "1 2")
            .pause(5000 + 29_000)
            .publishAt(3, 2, 1, 5);
    Report report = available(back);
    assertThat(report.verdict()).isEqualTo(Verdict.VALID);
    assertThat(
            verdict(
                back.beginFault("kill", "1 2")
                    .endFault("kill", "1 2")
                    .pause(40_000)
                    .publishAt(3, 2, 2, 5)))
        .isEqualTo(Verdict.INVALID);
  }

  @Test
  void findsGapBeforeLostMajority() {
    assertThat(verdict(begun().pause(12_000).beginFault("kill", "1 2").pause(10)))
        .isEqualTo(Verdict.VALID);
    assertThat(
            verdict(
                begun()
                    .pause(12_000)
                    .beginFault("kill", "1 2")
                    .pause(10)
                    .endFault("kill", "1 2")
                    .publishAt(3, 2, 1, 5)))
        .isEqualTo(Verdict.INVALID);
  }

  @Test
  void findsGapBeforeDrain() {
    assertThat(verdict(begun().pause(12_000).phase("drain", ""))).isEqualTo(Verdict.INVALID);
    assertThat(verdict(begun().pause(8000).phase("drain", ""))).isEqualTo(Verdict.VALID);
  }

  @Test
  void excusesOnlyVictimsOfFault() {
    assertThat(
            verdict(
                begun()
                    .beginFaultWithVictims("partition-deaf-leader", "2 3 -> 1", 1)
                    .pause(12_000)
                    .publishAt(3, 2, 1, 5)))
        .isEqualTo(Verdict.INVALID);
    assertThat(
            verdict(
                begun()
                    .beginFault("partition-deaf-leader", "2 3 -> 1")
                    .pause(12_000)
                    .publishAt(3, 2, 1, 5)))
        .isEqualTo(Verdict.VALID);
    assertThat(
            verdict(
                begun()
                    .beginFaultWithVictims("clock-strobe", "nodes 1 2 3")
                    .pause(12_000)
                    .publishAt(3, 2, 1, 5)))
        .isEqualTo(Verdict.INVALID);
  }

  @Test
  void ignoresConfirmsOfVictims() {
    assertThat(
            verdict(
                begun()
                    .beginFault("bandwidth", "node 1")
                    .pause(6000)
                    .publishAt(1, 0, 1, 5)
                    .pause(6000)
                    .publishAt(3, 2, 1, 5)))
        .isEqualTo(Verdict.INVALID);
  }

  /** All clients have moved to the next victim, which still confirms. */
  @Test
  void ignoresGapWithoutPublishersAtHealthyNodes() {
    TestHistory history = begun().beginFault("disk-slow", "node 3");
    for (int second = 0; second < 20; second++) {
      history.publishAt(3, 0, 10 + second, 5).publishAt(3, 1, 10 + second, 5);
      history.publishAt(3, 2, 10 + second, 5).pause(1000);
    }
    assertThat(verdict(history.publishAt(1, 0, 40, 5))).isEqualTo(Verdict.VALID);
  }

  /** Clients without a confirm try one healthy node after the other. */
  @Test
  void findsGapOfPublishersThatMove() {
    TestHistory history = begun();
    for (int node = 1; node <= 3; node++) {
      for (int publisher = 0; publisher < 3; publisher++) {
        history.publishUnconfirmedAt(node, publisher, node, 5);
      }
      history.pause(5000);
    }
    assertThat(verdict(history.publishAt(3, 0, 40, 5))).isEqualTo(Verdict.INVALID);
  }

  /** Other queues must not hide a shard without a leader. */
  @Test
  void findsGapOfSingleQueue() {
    TestHistory history = begun();
    for (int second = 0; second < 40; second++) {
      history.queue("r").publishAt(1, 0, 10 + second, 5);
      if (second < 20 || second > 31) {
        history.queue("q").publishAt(2, 1, 10 + second, 5);
      } else {
        history.queue("q").publishUnconfirmedAt(2, 1, 10 + second, 5);
      }
      history.pause(1000);
    }
    Report report = available(history);
    assertThat(report.verdict()).isEqualTo(Verdict.INVALID);
    assertThat(report.findings()).singleElement().extracting("text").asString().contains(" to q ");
  }

  /** The only publisher of the queue is connected to a node that is cut off. */
  @Test
  void ignoresQueueWithoutPublishersAtHealthyNodes() {
    TestHistory history = begun().beginFault("partition-one", "2 | 1 3");
    for (int second = 0; second < 20; second++) {
      history.queue("r").publishAt(1, 0, 10 + second, 5);
      history.queue("q").publishUnconfirmedAt(2, 1, 10 + second, 5);
      history.pause(1000);
    }
    history.endFault("partition-one", "2 | 1 3").pause(6000).queue("q").publishAt(2, 1, 40, 5);
    assertThat(verdict(history.queue("r").publishAt(1, 0, 40, 5))).isEqualTo(Verdict.VALID);
  }

  @Test
  void countsTheWaitOfAMessageThatIsPublishedAgainOnlyAtHealthyNodes() {
    Supplier<TestHistory> cutOff =
        () ->
            history().observeTerm(2, "0", 1, "").publishAt(1, 0, 0, 5).beginFault("link", "node 1");

    assertThat(verdict(cutOff.get().publishAndMove(0, 1, 1, 14_000, 3, 5)))
        .isEqualTo(Verdict.VALID);
    assertThat(verdict(cutOff.get().publishAndMove(0, 1, 1, 1000, 3, 12_000)))
        .isEqualTo(Verdict.INVALID);
    assertThat(verdict(cutOff.get().publishAndMove(0, 1, 2, 7000, 3, 7000)))
        .isEqualTo(Verdict.INVALID);
  }

  @Test
  void findsGapWithHealthyMajority() {
    assertThat(
            available(
                    history()
                        .publishAt(1, 1, 0, 5)
                        .publishAt(3, 2, 0, 5)
                        .publishAt(2, 0, 0, 5)
                        .beginFault("kill", "1")
                        .pause(12_000)
                        .publishAt(2, 0, 1, 5))
                .verdict())
        .isEqualTo(Verdict.INVALID);
  }

  @Test
  void acceptsGapWithoutMajority() {
    Report report =
        available(
            history()
                .publishAt(1, 0, 0, 5)
                .publishAt(2, 1, 0, 5)
                .publishAt(3, 2, 0, 5)
                .beginFault("kill", "1 2")
                .pause(30_000)
                .endFault("kill", "1 2")
                .publishAt(3, 2, 1, 5));

    assertThat(report.verdict()).isEqualTo(Verdict.VALID);
  }

  @Test
  void findsConfirmOfMinority() {
    assertThat(
            minority(
                    history()
                        .beginFault("partition", "1 | 2 3")
                        .pause(3000)
                        .publishAt(1, 0, 0, 5)
                        .endFault("partition", "1 | 2 3"))
                .verdict())
        .isEqualTo(Verdict.INVALID);
  }

  @Test
  void acceptsConfirmAfterPartition() {
    assertThat(
            minority(
                    history()
                        .publishAt(2, 1, 0, 5)
                        .beginFault("partition", "1 | 2 3")
                        .publishUnconfirmedAt(1, 0, 0, 3000)
                        .publishAt(2, 1, 1, 5)
                        .endFault("partition", "1 | 2 3")
                        .publishAt(1, 2, 0, 5))
                .verdict())
        .isEqualTo(Verdict.VALID);
  }

  @Test
  void requiresPublishesToMinority() {
    TestHistory without =
        history()
            .publishAt(2, 1, 0, 5)
            .publishAt(1, 0, 0, 5)
            .beginFault("partition", "1 | 2 3")
            .pause(3000)
            .publishAt(2, 1, 1, 5)
            .endFault("partition", "1 | 2 3");

    assertThat(minority(without).findings().stream().map(Report.Finding::text))
        .containsExactly("no publishes to a minority");
  }

  @Test
  void requiresNoPublishesToKilledMinority() {
    TestHistory killed =
        history()
            .publishAt(1, 0, 0, 5)
            .beginFault("partition", "1 | 2 3")
            .beginFault("kill", "node 1")
            .pause(3000)
            .endFault("kill", "node 1")
            .endFault("partition", "1 | 2 3");

    assertThat(minority(killed).verdict()).isEqualTo(Verdict.VALID);
  }

  @Test
  void skipsMinorityWithoutPublishers() {
    TestHistory without =
        history()
            .publishAt(2, 1, 0, 5)
            .beginFault("partition", "1 | 2 3")
            .pause(3000)
            .publishAt(2, 1, 1, 5)
            .endFault("partition", "1 | 2 3");

    assertThat(available(without).verdict()).isEqualTo(Verdict.VALID);
    assertThat(new MinorityConfirmChecker().applies(without.end())).isFalse();
  }

  @Test
  void requiresNoPublishesToAMinorityThatHadNone() {
    TestHistory joined =
        history()
            .beginFault("partition", "1 | 2 3")
            .pause(3000)
            .endFault("partition", "1 | 2 3")
            .publishAt(1, 0, 0, 5)
            .pause(2000);
    assertThat(minority(joined).verdict()).isEqualTo(Verdict.VALID);

    joined.publishAt(1, 0, 1, 5).beginFault("partition", "1 | 2 3").pause(3000);
    assertThat(minority(joined.endFault("partition", "1 | 2 3")).verdict())
        .isEqualTo(Verdict.UNKNOWN);
  }

  @Test
  void readsNodesOfFaults() {
    assertThat(nodes("1 | 2 3")).containsExactly(1);
    assertThat(nodes("1 2 | 3")).containsExactly(3);
    assertThat(nodes("1 | 2 | 3")).containsExactly(1, 2, 3);
    assertThat(nodes("node 2")).containsExactly(2);
    assertThat(nodes("1 -> 3, log 17")).containsExactly(1, 3);
  }

  private static Set<Integer> nodes(String target) {
    return history().beginFault("p", target).end().disturbances().faults().get(0).nodes();
  }

  @Test
  void requiresConfirms() {
    assertThat(available(history().publishUnconfirmed(0, 0)).verdict()).isEqualTo(Verdict.UNKNOWN);
  }

  @Test
  void findsMissingRecovery() {
    assertThat(
            recovers(
                    history()
                        .publishAt(1, 0, 0, 5)
                        .phase("heal", "")
                        .pause(40_000)
                        .publishUnconfirmed(0, 1))
                .verdict())
        .isEqualTo(Verdict.INVALID);
    assertThat(
            recovers(
                    history()
                        .publishAt(1, 0, 0, 5)
                        .phase("heal", "")
                        .pause(40_000)
                        .publishAt(1, 0, 1, 5))
                .verdict())
        .isEqualTo(Verdict.INVALID);
    assertThat(recovers(history().publishAt(1, 0, 0, 5).phase("heal", "")).verdict())
        .isEqualTo(Verdict.UNKNOWN);
  }

  @Test
  void measuresRecovery() {
    TestHistory history = history().publishAt(1, 0, 0, 5).phase("heal", "");
    Report report = recovers(history.pause(1000).publishAt(1, 0, 1, 60).phase("drain", ""));

    assertThat(report.verdict()).isEqualTo(Verdict.VALID);
    assertThat(report.figures()).containsEntry("milliseconds until the first confirm", 1061L);
  }
}
