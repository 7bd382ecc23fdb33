package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Operations at which the leader throws an exception cost a bounded number of leaderships. */
class ThrowingLeaderTest {

  private static final long BAD = 3;
  private static final String FAILED = "leader failed";
  private static final List<List<Long>> TARGETS =
      List.of(List.of(1L), List.of(2L), List.of(1L, 2L), List.of(BAD), List.of(1L, BAD));

  /** A shard whose leader throws an exception at everything for the queue {@link #BAD}. */
  private static final class Shard {
    final List<String> events = new ArrayList<>();
    final SteppedShard stepped = new SteppedShard(Set.of(1, 2), false, events::add);
    final Map<Integer, List<Outcome>> outcomes = new TreeMap<>();
    long attachedLeaderships;

    Shard() {
      stepped.defineQueues(1, BAD);
      stepped.throwFor(queue -> queue == BAD);
      settle();
    }

    long count(String event) {
      return events.stream().filter(one -> one.startsWith(event)).count();
    }

    /** The frontends attach to each new leadership. */
    void settle() {
      stepped.settle();
      while (attachedLeaderships < count("leads")) {
        attachedLeaderships = count("leads");
        assertThat(attachedLeaderships).as("leaderships").isLessThan(100);
        stepped.frontend(1).connect();
        stepped.frontend(2).connect();
        stepped.settle();
      }
    }

    /** Only what a method of this name asks the node for throws an exception from now on. */
    void throwIn(String method) {
      stepped.throwFor(queue -> false);
      stepped.onQuestion =
          () -> {
            if (isIn(method)) {
              throw new IllegalStateException("a defect in " + method);
            }
          };
    }

    void changeLeader() {
      stepped.loseLeadership();
      stepped.becomeLeader(stepped.term() + 1);
      settle();
    }

    void endTimeout(long ms) {
      stepped.endTimeout(ms);
      settle();
    }

    /** Adds a consumer of {@link #BAD} at node 1, which tells what it gets as events. */
    void consume() {
      stepped.throwFor(queue -> false);
      stepped
          .frontend(1)
          .client
          .consume(
              ref(BAD),
              new ConsumerOptions(false, false, 0, 10),
              new DeliveryListener() {
                @Override
                public void onDeliveries(List<Delivery> deliveries) {
                  events.add("delivered");
                }

                @Override
                public void onQueueDeleted() {
                  events.add("cancelled");
                }
              });
      settle();
    }

    /** The failure is named, and the next leadership serves after a pause. */
    void assertRecoversAfterPause() {
      settle();
      assertThat(events).containsExactly("leads", "leader failed in []");
      stepped.onQuestion = () -> {};
      int number = publish(2, List.of(1L));
      endTimeout(1_000);
      assertThat(count("leads")).isEqualTo(2);
      assertThat(outcomes.get(number)).containsExactly(Outcome.ACCEPTED);
    }

    /** The body is the number of the publish. */
    int publish(int node, List<Long> queues) {
      int number = outcomes.size();
      List<Outcome> own = new ArrayList<>();
      outcomes.put(number, own);
      Message message = Message.newBuilder().setBody(ByteString.copyFromUtf8("" + number)).build();
      Enqueue.Builder enqueue = Enqueue.newBuilder().setMessage(message).addAllQueueIds(queues);
      stepped.frontend(node).client.publish(enqueue, 0, own::add);
      return number;
    }

    List<Integer> drain(long queue) {
      List<Integer> numbers = new ArrayList<>();
      while (true) {
        CompletableFuture<GetResult> got = stepped.frontend(1).client.get(ref(queue), true);
        settle();
        assertThat(got).isDone();
        var delivery = got.join().delivery();
        if (delivery == null) {
          return numbers;
        }
        numbers.add(Integer.valueOf(delivery.getMessage().getBody().toStringUtf8()));
      }
    }
  }

  private static QueueRef ref(long queue) {
    return new QueueRef(queue, SimRaft.SHARD);
  }

  @Test
  void whatThrowsIsRefusedAndAllElseIsStoredOnceInOrder() {
    for (long seed = 0; seed < Integer.getInteger("quorate.simulation.seeds", 50); seed++) {
      try {
        run(new Random(seed));
      } catch (AssertionError e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
  }

  private static void run(Random random) {
    Shard shard = new Shard();
    List<List<Long>> targets = new ArrayList<>();
    List<Integer> nodes = new ArrayList<>();
    for (int step = 0; step < 80; step++) {
      switch (random.nextInt(10)) {
        case 0 -> shard.settle();
        case 1 -> shard.stepped.run();
        case 2 -> shard.stepped.commitOne(true);
        default -> {
          targets.add(TARGETS.get(random.nextInt(TARGETS.size())));
          nodes.add(1 + random.nextInt(2));
          shard.publish(nodes.get(nodes.size() - 1), targets.get(targets.size() - 1));
        }
      }
    }
    shard.settle();

    shard.outcomes.forEach(
        (number, outcomes) ->
            assertThat(outcomes)
                .containsExactly(
                    targets.get(number).contains(BAD) ? Outcome.REJECTED : Outcome.ACCEPTED));
    assertThat(shard.count(FAILED)).as("six for each of the two bad targets").isBetween(2L, 12L);
    for (long queue = 1; queue < BAD; queue++) {
      long id = queue;
      List<Integer> stored = shard.drain(queue);
      for (int node : List.of(1, 2)) {
        // A refused message is in no queue, so that its publisher may send it again.
        assertThat(stored.stream().filter(number -> nodes.get(number) == node).toList())
            .isEqualTo(
                IntStream.range(0, targets.size())
                    .filter(number -> nodes.get(number) == node)
                    .filter(n -> targets.get(n).contains(id) && !targets.get(n).contains(BAD))
                    .boxed()
                    .toList());
      }
    }
  }

  @Test
  void anOperationThatThrowsOnceIsCarriedOutByTheNextLeadership() {
    Shard shard = new Shard();
    AtomicBoolean first = new AtomicBoolean(true);
    shard.stepped.throwFor(queue -> first.getAndSet(false));
    int number = shard.publish(1, List.of(BAD));
    shard.settle();
    assertThat(shard.outcomes.get(number)).containsExactly(Outcome.ACCEPTED);
    assertThat(shard.events).containsExactly("leads", "leader failed in [3]", "leads");
  }

  @Test
  void anExceptionAtTheStartOfALeaderDoesNotStopTheReplica() {
    Shard shard = new Shard();
    AtomicBoolean first = new AtomicBoolean(true);
    shard.stepped.throwFor(queue -> first.getAndSet(false));
    shard.stepped.throwsAtStart = true;
    int number = shard.publish(1, List.of(BAD));
    shard.settle();
    assertThat(shard.events)
        .containsExactly("leads", "leader failed in [3]", "leader failed in []");
    shard.stepped.throwsAtStart = false;
    shard.stepped.endTimeout(1_000);
    shard.settle();
    assertThat(shard.outcomes.get(number)).containsExactly(Outcome.ACCEPTED);
  }

  @Test
  void anExceptionBeforeTheFirstEntryIsNamedAndTheLeadershipBeginsAgain() {
    Shard shard = new Shard();
    shard.throwIn("begin");
    shard.changeLeader();
    shard.assertRecoversAfterPause();
  }

  @Test
  void anExceptionWhenANodeAttachesIsNamedAndTheLeadershipBeginsAgain() {
    Shard shard = new Shard();
    shard.consume();
    shard.throwIn("attach");
    shard.stepped.restart(1); // its attach ends the consumer
    shard.stepped.frontend(1).connect();
    shard.assertRecoversAfterPause();
  }

  @Test
  void anExceptionInATimerIsNamedAndTheLeadershipBeginsAgain() {
    Shard shard = new Shard();
    shard.consume();
    shard.throwIn("endIfDisconnected");
    shard.stepped.frontend(1).disconnect();
    shard.settle();
    shard.endTimeout(SteppedShard.RECONNECT_GRACE);
    shard.assertRecoversAfterPause();
  }

  @Test
  void aConsumerWhoseHandoverAlwaysThrowsIsCancelledAndItsMessageStays() {
    Shard shard = new Shard();
    shard.consume();
    int unacked = shard.publish(1, List.of(BAD));
    shard.settle();
    shard.throwIn("handOver");
    shard.changeLeader();
    assertThat(shard.count("leader failed in [3]")).isEqualTo(2);
    assertThat(shard.events).containsOnlyOnce("delivered", "cancelled");
    assertThat(shard.drain(BAD)).containsExactly(unacked);
  }

  @Test
  void aTimerOfAQueueThatAlwaysThrowsIsPutOff() {
    Shard shard = new Shard();
    shard.throwIn("checkLease");
    shard.stepped.expire(50);
    for (int round = 0; round < 5; round++) {
      int number = shard.publish(1, List.of(BAD));
      shard.settle();
      shard.drain(BAD); // a use of the queue sets its timer
      shard.endTimeout(50);
      assertThat(shard.outcomes.get(number)).containsExactly(Outcome.ACCEPTED);
    }
    assertThat(shard.count(FAILED)).isEqualTo(shard.count("leader failed in [3]")).isEqualTo(2);

    shard.stepped.onQuestion = () -> {};
    shard.endTimeout(SteppedShard.SLOW_HANDOVER_TIMEOUT);
    shard.stepped.pass(601);
    shard.endTimeout(60_000);
    assertThat(shard.events).contains("queue 3 deleted");
  }

  @Test
  void aQueueIsTriedAgainAfterAMinute() {
    Shard shard = new Shard();
    Collections.nCopies(3, List.of(BAD)).forEach(queues -> shard.publish(1, queues));
    shard.settle();
    shard.stepped.throwFor(queue -> false);
    int early = shard.publish(1, List.of(BAD));
    shard.settle();
    shard.stepped.pass(61);
    int late = shard.publish(1, List.of(BAD));
    shard.settle();
    assertThat(shard.outcomes.get(early)).containsExactly(Outcome.REJECTED);
    assertThat(shard.outcomes.get(late)).containsExactly(Outcome.ACCEPTED);
  }

  @Test
  void aQueueThatThrowsWhenItDeliversHoldsUpNoOther() {
    Shard shard = new Shard();
    shard.stepped.throwFor(queue -> false);
    int number = shard.publish(1, List.of(1L, BAD));
    shard.settle();
    shard.stepped.throwFor(queue -> queue == BAD && isIn("deliver"));
    shard.stepped.loseLeadership(); // the next leader asks for the definition when it delivers
    shard.stepped.becomeLeader(2);
    shard.settle();
    assertThat(shard.drain(1)).containsExactly(number);
    assertThat(shard.count("leader failed in [3]")).isEqualTo(2);
  }

  private static boolean isIn(String method) {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals(method)));
  }

  @Test
  void aRequestThatAlwaysThrowsIsRefusedAndTheNextOneIsServed() {
    Shard shard = new Shard();
    CompletableFuture<Long> bad = shard.stepped.frontend(1).client.requests().purge(ref(BAD));
    CompletableFuture<Long> good = shard.stepped.frontend(1).client.requests().purge(ref(1));
    shard.settle();
    assertThat(bad).isDone();
    assertThatThrownBy(bad::join).hasMessageContaining("because of a defect");
    assertThat(good).isCompletedWithValue(0L);
    assertThat(shard.count(FAILED)).isEqualTo(2);
  }
}
