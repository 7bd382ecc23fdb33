package io.quorate.raftqueue.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.stats.Lateness;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LateQueuesTest {
  private final LateQueues late = new LateQueues(2);

  private static QueueDefinition queue(long id) {
    return new QueueDefinition(
        new QueueRef(id, 1), "/", "q" + id, true, false, false, null, Map.of());
  }

  @Test
  void aQueueIsNamedWithItsLateWorkUntilItHasCaughtUp() {
    late.set(
        Map.of(
            7L,
            new Lateness(15_000, 0, 60_000, true),
            8L,
            new Lateness(14_999, 14_999, 14_999, false)),
        LateQueuesTest::queue);
    assertThat(late.problems())
        .containsExactly(
            Problem.notice(
                Problem.Kind.QUEUE_LATE,
                2,
                1,
                "queue 'q7' in vhost '/' has fallen behind at node 2: due messages are late, and no"
                    + " queue takes its dead letters"));

    late.set(Map.of(), LateQueuesTest::queue);
    assertThat(late.problems()).isEmpty();
  }

  @Test
  void onlyAFewQueuesAreNamedAndNoneThatIsDeleted() {
    Map<Long, Lateness> all = new HashMap<>();
    for (long id = 1; id <= 100; id++) {
      all.put(id, new Lateness(0, 0, 60_000, false));
    }
    late.set(all, id -> id == 1 ? null : queue(id));
    assertThat(late.problems()).hasSize(LateQueues.MAX_NAMED);
    assertThat(late.problems().get(0).text()).contains("'q2'").endsWith("forwarded late");
  }
}
