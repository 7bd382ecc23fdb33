package io.quorate.chaos.check;

import static io.quorate.chaos.check.TestHistory.history;
import static io.quorate.chaos.history.EventType.FAIL;
import static io.quorate.chaos.history.EventType.INFO;
import static io.quorate.chaos.history.EventType.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Value;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The checkers of streams, and of transactions that process them. */
class StreamsTest {

  private static final int LAST_READER = 9;

  private static TestHistory stream() {
    return declare(history(), "q", "");
  }

  /** It keeps at least two records, and at most eight. */
  private static TestHistory limited() {
    return declare(history(), "q", "x-max-length-bytes=800, ");
  }

  private static TestHistory declare(TestHistory history, String name, String more) {
    return history.queue(name).change(Kind.DECLARE_QUEUE, "{" + more + Event.STREAM + "}", OK);
  }

  /** The last reader gets these messages of publisher 0, from an offset on. */
  private static Report withEnd(TestHistory history, long offset, int... counters) {
    return history
        .subscribe(LAST_READER, 0)
        .read(LAST_READER, offset, 0, counters)
        .readToEnd(LAST_READER)
        .judgedBy(new StreamChecker());
  }

  private static void assertInvalid(Report report, String finding) {
    assertThat(report.verdict()).isEqualTo(Verdict.INVALID);
    assertThat(report.toString()).contains(finding);
  }

  @Test
  void acceptsOneSequence() {
    TestHistory history =
        stream()
            .publish(0, 0)
            .publishUnconfirmed(0, 1, 2)
            .subscribe(1, Event.NEXT_OFFSET)
            .publish(0, 3);
    history.read(1, 2, 0, 3).subscribe(2, 1).read(2, 1, 0, 2, 3);

    assertThat(withEnd(history, 0, 0, 2, 3).verdict()).isEqualTo(Verdict.VALID);
  }

  @Test
  void findsWhatIsLostDoubledOrInvented() {
    assertInvalid(withEnd(stream().publish(0, 0, 1, 2), 0, 0, 2), "lost");
    assertInvalid(withEnd(stream().publish(0, 0, 1), 0, 0, 1, 1), "also at offset 1");
    assertInvalid(withEnd(stream().publish(0, 0), 0, 0, 1), "not published");
    assertInvalid(
        withEnd(stream().publishInTx(1, 0, 0, FAIL).endTx(1, Kind.ROLLBACK, OK), 0, 0),
        "rolled back");
    assertInvalid(
        withEnd(stream().publish(0, 0).read(1, 0, Value.of(0, 0, -1)), 0, 0), "body has changed");
  }

  @Test
  void findsReplicasThatDiffer() {
    TestHistory history = stream().publishUnconfirmed(0, 0, 1).subscribe(1, 0).read(1, 0, 0, 0);
    assertInvalid(withEnd(history, 0, 1), "two messages at one offset");
  }

  @Test
  void findsAnotherOrder() {
    assertInvalid(withEnd(stream().publishUnconfirmed(0, 0, 1), 0, 1, 0), "of its publisher");
    TestHistory passed = stream().publish(0, 0).publish(1, 0).read(1, 0, 1, 0).read(1, 1, 0, 0);
    assertInvalid(passed.judgedBy(new StreamChecker()), "after its confirm");
  }

  @Test
  void findsAReaderWithAGapOrAtAnotherPlace() {
    TestHistory gap =
        stream().publish(0, 0, 1, 2).subscribe(1, 0).read(1, 0, 0, 0).read(1, 2, 0, 2);
    assertInvalid(withEnd(gap, 0, 0, 1, 2), "expected offset 1");
    TestHistory old = stream().publish(0, 0).subscribe(1, Event.NEXT_OFFSET).read(1, 0, 0, 0);
    assertInvalid(withEnd(old, 0, 0), "asked for the next");
    TestHistory late = stream().subscribe(1, Event.NEXT_OFFSET).publish(0, 0, 1).read(1, 1, 0, 1);
    assertInvalid(withEnd(late, 0, 0, 1), "missed");
  }

  @Test
  void retentionRemovesNeitherTooMuchNorTooLittle() {
    int[] ten = IntStream.range(0, 10).toArray();
    assertThat(withEnd(limited().publish(0, ten), 8, 8, 9).verdict()).isEqualTo(Verdict.VALID);
    assertInvalid(withEnd(limited().publish(0, ten), 9, 9), "expected offset 0");
    assertInvalid(withEnd(limited().publish(0, ten), 0, ten), "twice its limit");
    assertInvalid(withEnd(limited().publish(0, ten), 7, 8, 9), "lost");
  }

  @Test
  void needsAConfirmForEachPublisher() {
    assertThat(withEnd(stream().publish(0, 0).publishUnconfirmed(1, 0), 0, 0).verdict())
        .isEqualTo(Verdict.UNKNOWN);
  }

  @Test
  void needsTheEnd() {
    TestHistory history = stream().publish(0, 0).subscribe(1, 0).read(1, 0, 0, 0);
    assertThat(history.judgedBy(new StreamChecker()).verdict()).isEqualTo(Verdict.UNKNOWN);
    assertInvalid(
        history.phase(Event.STREAM_STUCK, "node 2").judgedBy(new StreamChecker()), "node 2");
  }

  // ---- pipelines: transaction n has result n of publisher 1

  private static TestHistory pipeline() {
    return declare(stream().publish(0, 0, 1).readToEnd(LAST_READER), "out", "");
  }

  private static TestHistory process(TestHistory history, int number, long offset, EventType end) {
    return history
        .queue("out")
        .publishInTx(number, 1, number, end)
        .queue("q")
        .processInTx(number, offset, end)
        .endTx(number, Kind.COMMIT, end);
  }

  private static Report withResults(TestHistory history, int... results) {
    return history
        .phase(Event.PROCESSED, "q")
        .queue("out")
        .read(LAST_READER, 0, 1, results)
        .readToEnd(LAST_READER)
        .judgedBy(new StreamPipelineChecker());
  }

  private static TestHistory repeatedAfterNoAnswer() {
    return process(process(process(pipeline(), 1, 0, INFO), 2, 0, OK), 3, 1, INFO);
  }

  @Test
  void aCommitWithoutAnAnswerCountsIfItsResultIsThere() {
    assertThat(withResults(repeatedAfterNoAnswer(), 2, 3).verdict()).isEqualTo(Verdict.VALID);
    assertInvalid(withResults(repeatedAfterNoAnswer(), 1, 2, 3), "processed twice");
  }

  @Test
  void findsAnOffsetWithoutItsResult() {
    assertInvalid(
        withResults(process(process(pipeline(), 1, 0, INFO), 2, 1, OK), 2), "have no result");
    assertInvalid(withResults(process(pipeline(), 1, 0, OK)), "took effect without it");
  }

  @Test
  void findsAResultBeforeItsCommit() {
    TestHistory history = pipeline().queue("out").publishInTx(1, 1, 1, OK).read(1, 0, 1, 1);
    assertInvalid(
        withResults(history.queue("q").processInTx(1, 0, OK).endTx(1, Kind.COMMIT, OK), 1),
        "before its commit");
  }
}
