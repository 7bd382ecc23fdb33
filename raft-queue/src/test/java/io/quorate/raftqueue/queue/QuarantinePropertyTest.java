package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.log.v1.Batch;
import io.quorate.log.v1.Quarantine;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.queue.BatchMaker.Kind;
import io.quorate.raftqueue.queue.BatchMaker.Step;
import io.quorate.raftqueue.queue.QuarantineOrders.Order;
import io.quorate.raftqueue.queue.ShardDump.MessageDump;
import io.quorate.raftqueue.queue.ShardDump.QueueDump;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.shard.ShardSnapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.jspecify.annotations.Nullable;

/** Whatever order a replica has got, it ends like the others or stops, and nothing is lost. */
class QuarantinePropertyTest {

  private static final long QUEUE = 1;
  private static final long ORDER_TERM = 1;

  @Provide
  Arbitrary<List<Step>> steps() {
    return new ShardStatePropertyTest().steps();
  }

  /** A log in which a new leadership begins at {@code decision}, after the entry that fails. */
  private record Log(List<Batch> entries, Quarantine quarantine, int decision) {

    static Log of(List<Step> steps, Random random, boolean leaderHasOrder) {
      List<Batch> entries = new ArrayList<>(BatchMaker.batches(steps));
      int failing = random.nextInt(entries.size());
      int decision = failing + 1 + random.nextInt(entries.size() - failing);
      Quarantine quarantine = Quarantine.newBuilder().setQueueId(QUEUE).setIndex(failing).build();
      Batch.Builder first = Batch.newBuilder().setLevel(Release.LEVEL_2);
      entries.add(decision, (leaderHasOrder ? first.addQuarantines(quarantine) : first).build());
      return new Log(entries, quarantine, decision);
    }

    void apply(int index, ShardState state, QuarantineOrders orders) {
      orders.beforeApply(index, state);
      state.apply(entries.get(index), ApplyListener.NONE);
      orders.afterApply(index < decision ? ORDER_TERM : ORDER_TERM + 1, state);
    }

    ShardState apply(int from, int upTo, ShardState state, QuarantineOrders orders) {
      for (int index = from; index < upTo; index++) {
        apply(index, state, orders);
      }
      return state;
    }
  }

  private static QuarantineOrders orders(@Nullable Quarantine quarantine) {
    QuarantineOrders orders = new QuarantineOrders();
    if (quarantine != null) {
      orders.add(new Order(quarantine, ORDER_TERM));
    }
    return orders;
  }

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void replicasThatPassTheRecordAreEqual(@ForAll("steps") List<Step> steps, @ForAll long seed)
      throws IOException {
    Random random = new Random(seed);
    Log log = Log.of(steps, random, true);
    int end = log.entries().size();
    ShardState straight = log.apply(0, end, new ShardState(), orders(log.quarantine()));
    assertThat(straight.ledger().balance()).isEqualTo(straight.messageCount());

    // A restart from any snapshot that may be written; a new member gets one and has no order.
    for (int tries = 0; tries < 4; tries++) {
      int cut = random.nextInt(end + 1);
      ShardState before = log.apply(0, cut, new ShardState(), orders(log.quarantine()));
      assertThat(before.quarantines().anyProvisional())
          .isEqualTo(cut > log.quarantine().getIndex() && cut <= log.decision());
      if (!before.quarantines().anyProvisional()) {
        QuarantineOrders orders = orders(cut > log.decision() ? null : log.quarantine());
        ShardState restored = log.apply(cut, end, copy(before), orders);
        assertThat(ShardDump.of(restored)).isEqualTo(ShardDump.of(straight));
        assertThat(restored.quarantines().recorded()).containsExactly(log.quarantine());
      }
    }
  }

  @Property(tries = 100, edgeCases = EdgeCasesMode.NONE)
  void anyOtherReplicaStopsAtTheRecord(@ForAll("steps") List<Step> steps, @ForAll long seed) {
    Random random = new Random(seed);
    Log log = Log.of(steps, random, true);
    Quarantine right = log.quarantine();
    for (QuarantineOrders orders :
        List.of(
            orders(null),
            orders(right.toBuilder().setQueueId(QUEUE + 1).build()),
            orders(right.toBuilder().setIndex(right.getIndex() + 1).build()))) {
      ShardState state = log.apply(0, log.decision(), new ShardState(), orders);
      assertThatThrownBy(() -> log.apply(log.decision(), state, orders))
          .isInstanceOf(QuarantineMissedException.class);
    }
  }

  @Property(tries = 100, edgeCases = EdgeCasesMode.NONE)
  void aLeaderWithoutTheOrderVoidsIt(@ForAll("steps") List<Step> steps, @ForAll long seed) {
    Log log = Log.of(steps, new Random(seed), false);
    QuarantineOrders orders = orders(log.quarantine());
    ShardState state = log.apply(0, log.decision(), new ShardState(), orders);
    assertThatThrownBy(() -> log.apply(log.decision(), state, orders))
        .isInstanceOf(QuarantineVoidException.class);
  }

  /** A leader on which nothing failed may have confirmed any of these entries. */
  @Property(tries = 500, edgeCases = EdgeCasesMode.NONE)
  void noConfirmBecomesFalse(@ForAll("steps") List<Step> steps, @ForAll long seed) {
    // A cancellation stores nothing, and rightly finds nothing in a queue that is set aside.
    List<Step> storing =
        steps.stream()
            .map(
                one ->
                    one.kind() == Kind.CANCEL_DELAYED && one.queues().contains((int) QUEUE)
                        ? one.of(Kind.ENQUEUE)
                        : one)
            .toList();
    Log log = Log.of(storing, new Random(seed), true);
    ShardDump full = ShardDump.of(log.apply(0, log.decision(), new ShardState(), orders(null)));
    ShardDump aside =
        ShardDump.of(log.apply(0, log.decision(), new ShardState(), orders(log.quarantine())));

    assertThat(aside.sessions().keySet()).isEqualTo(full.sessions().keySet());
    full.sessions()
        .forEach(
            (node, session) -> {
              ShardDump.SessionDump other = Objects.requireNonNull(aside.sessions().get(node));
              assertThat(other.lastSequence()).isEqualTo(session.lastSequence());
              assertThat(other.refused()).isEqualTo(session.refused());
            });
    assertThat(aside.queues().keySet()).isEqualTo(full.queues().keySet());
    full.queues()
        .forEach(
            (id, queue) -> {
              QueueDump other = Objects.requireNonNull(aside.queues().get(id));
              if (id == QUEUE) {
                assertThat(contents(other)).containsAll(contents(queue));
              } else {
                assertThat(other).isEqualTo(queue);
              }
            });
  }

  private static List<MessageDump> contents(QueueDump queue) {
    return queue.messages().stream()
        .map(
            message -> new MessageDump(message.position(), 0, List.of(), message.body(), List.of()))
        .toList();
  }

  private static ShardState copy(ShardState state) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (ShardSnapshot snapshot = ShardSnapshot.capture(state, 0)) {
      snapshot.write(out);
    }
    return ShardSnapshot.read(
        new ByteArrayInputStream(out.toByteArray()), new NoPages(), restoring -> {});
  }
}
