package io.quorate.node.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.node.lifecycle.StopTurn.Answer;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** All nodes vote in one group. The test orders their questions, answers and decisions. */
class StopTurnTest {
  private final Map<Integer, StopTurn> turns = new HashMap<>();
  private final Map<Integer, Function<ByteString, CompletableFuture<ByteString>>> handlers =
      new HashMap<>();
  private final Map<Integer, Answer> answers = new HashMap<>();
  private final List<Runnable> steps = new ArrayList<>();
  private final Set<Integer> down = new HashSet<>();
  private final Set<Integer> old = new HashSet<>();
  private List<Integer> all = List.of();
  private Random random = new Random(0);
  private int lostPercent;
  private long nanos;

  private void found(int nodes) {
    all = IntStream.rangeClosed(1, nodes).boxed().toList();
    answers.clear();
    all.forEach(node -> turns.put(node, StopTurn.start(status(node), () -> nanos)));
  }

  @SuppressWarnings("unchecked") // the handler of onAsked
  private ClusterStatus status(int self) {
    return (ClusterStatus)
        Proxy.newProxyInstance(
            ClusterStatus.class.getClassLoader(),
            new Class<?>[] {ClusterStatus.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "nodeId" -> self;
                  case "nodes" -> all.stream().map(this::node).toList();
                  case "groups" -> List.of(new ClusterStatus.Group(0, 1, "NONE", 0, 0, 0, all));
                  case "voters" -> all;
                  case "hasData" -> true;
                  case "isSittingOut" -> false;
                  case "problems" -> List.of();
                  case "onAsked" ->
                      handlers.put(
                          self, (Function<ByteString, CompletableFuture<ByteString>>) arguments[1]);
                  case "ask" -> ask(self, (Integer) arguments[0]);
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private ClusterStatus.Node node(int id) {
    Release release = old.contains(id) ? new Release("0.4.0", 1, Release.LEVEL_4) : Release.THIS;
    return new ClusterStatus.Node(
        id, "host", id, Membership.State.ACTIVE, !down.contains(id), release, List.of());
  }

  private CompletableFuture<ByteString> ask(int from, int to) {
    assertThat(old).doesNotContain(to);
    CompletableFuture<ByteString> reply = new CompletableFuture<>();
    steps.add(
        () -> {
          if (random.nextInt(100) < lostPercent) {
            reply.completeExceptionally(new IllegalStateException("lost"));
          } else {
            ByteString intent = handlers.get(to).apply(ByteString.copyFromUtf8("" + from)).join();
            steps.add(() -> reply.complete(intent));
          }
        });
    return reply;
  }

  /** Lets nodes ask at about the same time, and returns those that have got the turn so far. */
  private List<Integer> request(List<Integer> nodes) {
    for (int node : nodes) {
      StopTurn turn = turns.get(node);
      steps.add(
          () ->
              turn.begin()
                  .thenAccept(
                      attempt ->
                          steps.add(() -> answers.put(node, turn.decide(attempt).answer()))));
    }
    while (!steps.isEmpty()) {
      steps.remove(random.nextInt(steps.size())).run();
    }
    return all.stream().filter(node -> answers.get(node) == Answer.MAY_STOP).toList();
  }

  private Answer request(int node) {
    request(List.of(node));
    return answers.get(node);
  }

  @Test
  void ofNodesThatAskTogetherOneGetsTheTurn() {
    for (int seed = 0; seed < 300; seed++) {
      random = new Random(seed);
      found(seed % 2 == 0 ? 3 : 5);
      assertThat(request(all)).as("seed %d", seed).hasSize(1);
      List<Integer> waiting = all.stream().filter(n -> answers.get(n) == Answer.WAIT).toList();
      assertThat(request(waiting)).as("seed %d", seed).hasSize(1);
    }
  }

  @Test
  void aMajorityStaysAlthoughQuestionsAreLost() {
    lostPercent = 40;
    for (int seed = 0; seed < 300; seed++) {
      random = new Random(seed);
      found(seed % 2 == 0 ? 3 : 5);
      Set<Integer> granted = new HashSet<>();
      for (int round = 0; round < 3; round++) {
        granted.addAll(request(all));
      }
      assertThat(granted).as("seed %d", seed).hasSizeLessThanOrEqualTo(all.size() / 2);
    }
  }

  @Test
  void theTurnEndsUnlessTheNodeBeginsToStop() {
    found(3);
    assertThat(request(2)).isEqualTo(Answer.MAY_STOP);
    assertThat(request(1)).isEqualTo(Answer.WAIT);
    nanos += StopTurn.GRANT.toNanos();
    assertThat(request(1)).isEqualTo(Answer.MAY_STOP);
    turns.get(1).stopping();
    nanos += StopTurn.GRANT.toNanos();
    assertThat(request(2)).isEqualTo(Answer.WAIT);
  }

  @Test
  void theWaitForAMissingNodeEndsOnlyIfAllOthersAreToStop() {
    found(3);
    down.add(3);
    Duration pause = Duration.ofSeconds(10);
    for (int i = 0; i < 2 * StopTurn.LAST_WAIT.dividedBy(pause); i++) {
      assertThat(request(1)).isEqualTo(Answer.WAIT);
      nanos += pause.toNanos();
    }
    for (int i = 0; i < StopTurn.LAST_WAIT.dividedBy(pause); i++) {
      assertThat(List.of(request(2), request(1))).containsOnly(Answer.WAIT);
      nanos += pause.toNanos();
    }
    assertThat(List.of(request(2), request(1))).containsExactly(Answer.NO_WAIT_HELPS, Answer.WAIT);
  }

  @Test
  void nodesOfThePreviousReleaseAreNotAskedAndCountAsStaying() {
    found(3);
    old.add(1);
    assertThat(request(3)).isEqualTo(Answer.MAY_STOP);
    assertThat(request(2)).isEqualTo(Answer.WAIT);
  }

  @Test
  void noWaitHelpsWithFewerThanThreeVoters() {
    for (int nodes = 1; nodes <= 2; nodes++) {
      found(nodes);
      assertThat(request(1)).isEqualTo(Answer.NO_WAIT_HELPS);
    }
  }
}
