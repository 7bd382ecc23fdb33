package io.quorate.node.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.node.http.Page;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.admin.Problem.Kind;
import java.util.List;
import org.junit.jupiter.api.Test;

class HealthTest {

  private static final Problem SLOW = Problem.notice(Kind.SLOW_CLUSTER, null, null, "it is slow");
  private static final Problem HANGS = Problem.failure(Kind.DISK_HANGS, 2, null, "it hangs");

  @Test
  void onlyAFailureFailsTheCheckOfTheCluster() {
    assertThat(Health.page(List.of())).isEqualTo(Page.text(200, "ok"));
    assertThat(Health.page(List.of(SLOW)))
        .isEqualTo(Page.text(200, "ok\nslow_cluster: it is slow"));
    assertThat(Health.page(List.of(HANGS, SLOW)))
        .isEqualTo(Page.text(503, "failed\ndisk_hangs: it hangs\nslow_cluster: it is slow"));
  }

  @Test
  void aNodeIsNotReadyOnlyIfItCannotServeItsClients() {
    assertThat(Health.unfitness(2, List.of(SLOW, HANGS))).containsExactly("it hangs");
    assertThat(Health.unfitness(1, List.of(SLOW, HANGS))).isEmpty();
    assertThat(
            Health.unfitness(
                2,
                List.of(
                    Problem.notice(Kind.NODE_PAUSES, 2, null, "it is busy"),
                    Problem.failure(Kind.LOW_DISK, 2, null, "consumers must get in"),
                    Problem.failure(Kind.REPLICA_FAILED, 2, 0, "other nodes lead"))))
        .isEmpty();
  }
}
