package io.quorate.chaos.workload;

import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.NodeMetrics;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.HistoryWriter;
import io.quorate.chaos.history.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/** Records how many messages have entered and left each shard, as each of its replicas says. */
final class BalanceReading {

  private static final Duration REST_LIMIT = Duration.ofSeconds(20);

  /**
   * What one replica says.
   *
   * @param counts empty if it did not answer
   */
  private record Answer(String shard, int node, long applied, Map<String, Long> counts) {}

  private BalanceReading() {}

  /**
   * Waits until the cluster is at rest, since the values of one answer are not from one moment, and
   * records the last answers even if it never is.
   */
  static void record(Cluster cluster, HistoryWriter history) {
    AtomicReference<List<Answer>> last = new AtomicReference<>(List.of());
    Await.isTrueWithin(
        REST_LIMIT,
        () -> {
          Await.pause(Duration.ofMillis(200));
          List<Answer> now = ask(cluster);
          return counts(now).equals(counts(last.getAndSet(now))) && agree(now);
        });
    for (Answer answer : Objects.requireNonNull(last.get())) {
      EventType type = answer.counts().isEmpty() ? EventType.INFO : EventType.OK;
      Event event =
          Event.of(type, Kind.BALANCE, 0)
              .by("balance", answer.node(), 0)
              .on(answer.shard())
              .tag(answer.applied());
      if (answer.counts().isEmpty()) {
        history.record(event);
      }
      answer.counts().forEach((name, count) -> history.record(event.detail(name).count(count)));
    }
  }

  private static List<Answer> ask(Cluster cluster) throws AdminApi.AdminException {
    List<Answer> answers = new ArrayList<>();
    Map<Integer, NodeMetrics> byNode = new HashMap<>();
    for (AdminApi.Shard shard : AdminApi.askAny(cluster, cluster.nodes(), AdminApi::shards)) {
      String name = "" + shard.id();
      for (int node : shard.id() < 0 ? List.<Integer>of() : shard.replicas()) {
        NodeMetrics metrics = byNode.computeIfAbsent(node, cluster::metrics);
        NodeMetrics.Replica replica = metrics.replicas().get(name);
        answers.add(
            new Answer(
                name,
                node,
                replica == null ? -1 : replica.applied(),
                metrics.balances().getOrDefault(name, Map.of())));
      }
    }
    return answers;
  }

  private static List<Map<String, Long>> counts(List<Answer> answers) {
    return answers.stream().map(Answer::counts).toList();
  }

  private static boolean agree(List<Answer> answers) {
    return answers.stream().allMatch(answer -> answer.applied() >= 0)
        && answers.stream().collect(Collectors.groupingBy(Answer::shard)).values().stream()
            .allMatch(replicas -> counts(replicas).stream().distinct().count() == 1);
  }
}
