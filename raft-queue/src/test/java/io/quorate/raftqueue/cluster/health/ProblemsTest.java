package io.quorate.raftqueue.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.Ping;
import io.quorate.link.v1.ProblemReport;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.admin.Problem.Kind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProblemsTest {

  private static final Problem HANGS = Problem.failure(Kind.DISK_HANGS, 2, null, "it hangs");

  private long now;
  private final List<Problem> found = new ArrayList<>();
  private final Problems sender = new Problems(() -> now);
  private final Problems receiver = new Problems(() -> now);

  ProblemsTest() {
    sender.add(() -> found);
  }

  private void ping() {
    receiver.read(2, Ping.newBuilder().addAllProblems(sender.report()).build());
  }

  @Test
  void anotherNodeKnowsAProblemWhileItIsReported() {
    found.add(HANGS);
    found.add(Problem.notice(Kind.REPLICA_CATCHING_UP, null, -1, "behind"));
    ping();
    assertThat(receiver.all()).isEqualTo(found);
    assertThat(receiver.report()).as("hearsay is not passed on").isEmpty();

    found.clear();
    ping();
    assertThat(receiver.all()).isEmpty();
  }

  @Test
  void theReportOfASilentNodeEnds() {
    found.add(HANGS);
    ping();
    now += Problems.REPORT_LIFE_NANOS - 1;
    assertThat(receiver.all()).containsExactly(HANGS);
    now++;
    assertThat(receiver.all()).isEmpty();
  }

  @Test
  void whatTwoNodesFindIsListedOnce() {
    Problem own = Problem.notice(Kind.SLOW_CLUSTER, null, null, "waits 400 ms");
    receiver.add(() -> List.of(own));
    found.add(Problem.notice(Kind.SLOW_CLUSTER, null, null, "waits 800 ms"));
    found.add(HANGS);
    ping();
    assertThat(receiver.all()).containsExactly(own, HANGS);
  }

  @Test
  void aReportIsBoundedAndKeepsTheFailures() {
    for (int shard = 0; shard < 100; shard++) {
      found.add(Problem.notice(Kind.SHARD_OVER_BUDGET, 2, shard, "x".repeat(10_000)));
    }
    found.add(HANGS);
    ping();
    assertThat(receiver.all())
        .hasSize(Problems.MAX_REPORTED)
        .contains(HANGS)
        .allMatch(problem -> problem.text().length() <= Problems.MAX_TEXT_LENGTH);
  }

  @Test
  void aKindOfALaterReleaseIsSkipped() {
    receiver.read(
        2, Ping.newBuilder().addProblems(ProblemReport.newBuilder().setKind("future")).build());
    assertThat(receiver.all()).isEmpty();
  }
}
