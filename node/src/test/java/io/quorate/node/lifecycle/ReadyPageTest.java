package io.quorate.node.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReadyPageTest {
  private static final Map<String, List<String>> WHOLE = Map.of();
  private static final Map<String, List<String>> NODE = Map.of("scope", List.of("node"));

  private final Health health = new Health();
  private final List<String> unreadyReplicas = new ArrayList<>();
  private final List<Problem> stalls = new ArrayList<>();
  private Integer catalogLeader = 2;
  private Integer shardLeader = 2;

  @BeforeEach
  void start() {
    ClusterStatus status =
        (ClusterStatus)
            Proxy.newProxyInstance(
                ClusterStatus.class.getClassLoader(),
                new Class<?>[] {ClusterStatus.class},
                (proxy, method, arguments) ->
                    switch (method.getName()) {
                      case "nodeId" -> 1;
                      case "groups" -> List.of(group(-1, catalogLeader), group(0, shardLeader));
                      case "stalls" -> stalls;
                      default -> List.of();
                    });
    health.memberStarted(
        () -> catalogLeader != null && shardLeader != null, () -> unreadyReplicas, status);
  }

  private static ClusterStatus.Group group(int id, Integer leader) {
    return new ClusterStatus.Group(id, leader, "FOLLOWER", 1, 5, 5, List.of(1, 2, 3));
  }

  @Test
  void theOpenPagesNameNoStuckQueue() {
    health.serving();
    stalls.add(Problem.failure(Problem.Kind.QUEUE_STUCK, 1, 0, "queue 'anna' is stuck"));
    stalls.add(Problem.failure(Problem.Kind.THREAD_STUCK, 1, null, "a thread is stuck"));

    assertThat(
            List.of(
                health.readyPage(WHOLE),
                health.readyPage(NODE),
                health.livePage(),
                health.stalledPage()))
        .allSatisfy(
            page ->
                assertThat(page.body())
                    .contains("shard 0 of node 1 has the problem queue_stuck", "a thread is stuck")
                    .doesNotContain("anna"));
  }

  @Test
  void aNodeIsReadyWhenItServesAndItsReplicasHaveCaughtUp() {
    assertStatus(503, 503);
    health.serving();
    unreadyReplicas.add("shard 0: behind");
    assertStatus(503, 503);
    assertThat(health.isReady()).isFalse();
    unreadyReplicas.clear();
    assertStatus(200, 200);
    health.stopping();
    assertStatus(503, 503);
  }

  @Test
  void theScopeNodeNeedsALeaderOfTheCatalogOnly() {
    health.serving();
    shardLeader = null;
    assertStatus(503, 200);
    catalogLeader = null;
    assertStatus(503, 503);
  }

  @Test
  void anotherScopeIsRefused() {
    assertThat(health.readyPage(Map.of("scope", List.of("pod"))).status()).isEqualTo(400);
  }

  private void assertStatus(int whole, int node) {
    assertThat(health.readyPage(WHOLE).status()).isEqualTo(whole);
    assertThat(health.readyPage(NODE).status()).isEqualTo(node);
  }
}
