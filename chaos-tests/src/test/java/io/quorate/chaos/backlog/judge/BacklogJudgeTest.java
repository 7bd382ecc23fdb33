package io.quorate.chaos.backlog.judge;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.backlog.judge.Recovery.Look;
import io.quorate.chaos.check.Verdict;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A valid run uses each excuse to its edge, and each mutation goes one step beyond. */
class BacklogJudgeTest {
  private static final long MIB = 1 << 20;

  /** The messages 0 to 9 and 12 are confirmed. A purge or a limit of 4 comes before message 12. */
  private static final class Run {
    final List<Integer> plain = new ArrayList<>(List.of(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 9, 12));
    List<Integer> afterPurge = List.of(11, 12);
    List<Integer> afterLimit = List.of(8, 9, 10, 12);
    List<Integer> afterRestore = List.of(0, 1, 2);
    List<Long> waitingBytes = List.of(10 * MIB, 0L);
    List<Long> trashBytes = List.of();
    long roomBytes;
    int purgeCount = 9;
    boolean isDrained = true;
    int healthySecond = 120;
    int relapseSecond = -1;
    int freedSecond = 60;
    boolean hasStarted;
    long storedBytes = (16 + 10 + 32) * MIB;
    long logBytes = 112 * MIB;
    Consumer<Evidence> change = evidence -> {};

    Evidence evidence() {
      Evidence evidence = new Evidence();
      fill(evidence.addQueue("plain"), queue -> {}, plain);
      fill(evidence.addQueue("purged"), queue -> queue.onPurged(purgeCount), afterPurge);
      fill(evidence.addQueue("limited"), queue -> queue.onLimited(4), afterLimit);
      restore(evidence.addQueue("restored"));
      evidence.recoveries().add(watch());
      change.accept(evidence);
      return evidence;
    }

    private void fill(QueueBook queue, Consumer<QueueBook> remedy, List<Integer> delivered) {
      queue.onSent(10);
      queue.onConfirmed(10);
      queue.onDelivered(0, false);
      queue.onSent(2);
      remedy.accept(queue);
      queue.onSent(1);
      queue.onConfirmed(1);
      delivered.forEach(number -> queue.onDelivered(number, false));
      if (isDrained) {
        queue.onDrained();
      }
    }

    /** A redelivery is no duplicate, and a later limit excuses no restored message. */
    private void restore(QueueBook queue) {
      queue.onSent(3);
      queue.onConfirmed(3);
      queue.onRestored();
      afterRestore.forEach(number -> queue.onDelivered(number, false));
      queue.onDelivered(0, true);
      queue.onLimited(1);
      queue.onDrained();
    }

    Run keepTrash() {
      trashBytes = List.of(5 * MIB);
      storedBytes += (5 + 32) * MIB;
      roomBytes = 96 * MIB;
      return this;
    }

    private Recovery watch() {
      Recovery recovery = new Recovery("a purge", 3, hasStarted, waitingBytes, new ArrayList<>());
      do {
        int second = recovery.looks().size();
        assertThat(second).as("the watch ends").isLessThan(130);
        String trouble = second < healthySecond || second == relapseSecond ? "it sits out" : "";
        long bytes = second < freedSecond ? 150 * MIB : storedBytes;
        recovery
            .looks()
            .add(new Look(second * 1000L, trouble, bytes, logBytes, roomBytes, trashBytes));
      } while (!recovery.isDecided());
      return recovery;
    }
  }

  private record Mutation(String finding, Consumer<Run> change) {}

  @TempDir Path folder;

  private BacklogJudge judge(Consumer<Run> change) throws IOException {
    Run run = new Run();
    change.accept(run);
    run.evidence().write(folder);
    return new BacklogJudge(Evidence.read(folder));
  }

  @Test
  void theRunIsValid() throws IOException {
    BacklogJudge judge = judge(run -> {});

    assertThat(judge.findings()).isEmpty();
    assertThat(judge.verdict()).isEqualTo(Verdict.VALID);
  }

  @Test
  void aNodeThatStartsHasTwoMinutesForItsSpace() throws IOException {
    Consumer<Run> started = run -> run.hasStarted = true;

    assertThat(judge(started.andThen(run -> run.freedSecond = 120)).verdict())
        .isEqualTo(Verdict.VALID);
    assertThat(judge(started.andThen(run -> run.freedSecond = 121)).verdict())
        .isEqualTo(Verdict.INVALID);
  }

  @Test
  void theTrashMayTakeSpaceFarFromTheAlarm() throws IOException {
    assertThat(judge(Run::keepTrash).findings()).isEmpty();
  }

  static List<Mutation> defects() {
    return List.of(
        new Mutation("restored twice", run -> run.afterRestore = List.of(0, 1, 1, 2)),
        new Mutation("not restored, the first is 1", run -> run.afterRestore = List.of(0, 2)),
        new Mutation("restored out of order", run -> run.afterRestore = List.of(0, 2, 1)),
        new Mutation("an empty trash on a low disk", run -> run.keepTrash().roomBytes--),
        new Mutation("at most 95 MiB on disk", run -> run.keepTrash().storedBytes++),
        new Mutation("at most 16 MiB on disk", run -> run.keepTrash().waitingBytes = List.of()),
        new Mutation("plain: 1 messages are lost, the first is 1", run -> run.plain.remove(1)),
        new Mutation("never published, the first is 13", run -> run.plain.add(13)),
        new Mutation("are lost, the first is 12", run -> run.afterPurge = List.of(11)),
        new Mutation("came after their purge", run -> run.afterPurge = List.of(9, 12)),
        new Mutation("lost before the purge", run -> run.purgeCount--),
        new Mutation("are lost, the first is 8", run -> run.afterLimit = List.of(9, 10, 12)),
        new Mutation("are lost, the first is 7", run -> run.afterLimit = List.of(8, 9, 12)),
        new Mutation("are lost, the first is 9", run -> run.afterLimit = List.of(7, 8, 10, 12)),
        new Mutation("are damaged", run -> run.change = all -> all.queues().get(0).onDamaged()),
        new Mutation("no confirm", run -> run.change = all -> all.failures().add("no confirm")),
        new Mutation("after 120 s: it sits out", run -> run.healthySecond++),
        new Mutation("after 121 s: it sits out", run -> run.healthySecond = Integer.MAX_VALUE),
        new Mutation("after 122 s: it sits out", run -> run.relapseSecond = 122),
        new Mutation("got 150 and 112 after 60 s", run -> run.freedSecond++),
        new Mutation("at most 58 MiB on disk", run -> run.storedBytes++),
        new Mutation("112 MiB in a log", run -> run.logBytes++));
  }

  @ParameterizedTest
  @MethodSource("defects")
  void aDefectIsFound(Mutation mutation) throws IOException {
    BacklogJudge judge = judge(mutation.change());

    assertThat(judge.findings()).singleElement().asString().contains(mutation.finding());
    assertThat(judge.verdict()).isEqualTo(Verdict.INVALID);
  }

  static List<Mutation> gaps() {
    return List.of(
        new Mutation("not filled and drained", run -> run.isDrained = false),
        new Mutation("idle was not", run -> run.change = all -> all.addQueue("idle").onDrained()),
        new Mutation("no complete incident", run -> run.change = all -> all.recoveries().clear()),
        new Mutation("no leader", run -> run.change = all -> all.doubts().add("no leader")));
  }

  @ParameterizedTest
  @MethodSource("gaps")
  void anIncompleteRunProvesNothing(Mutation mutation) throws IOException {
    BacklogJudge judge = judge(mutation.change());

    assertThat(judge.findings()).anyMatch(finding -> finding.contains(mutation.finding()));
    assertThat(judge.verdict()).isEqualTo(Verdict.UNKNOWN);
  }
}
