package io.quorate.raftqueue.queue.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.message.v1.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;
import org.junit.jupiter.api.Test;

/** The messages of a queue by position, in chunks. */
class MessageIndexTest {

  /**
   * @param gap distance of the next message from the last position; 0 to remove, -1 to purge
   * @param run number of messages added or removed
   * @param where position among the existing messages, in thousandths
   */
  record Move(int gap, int run, int where) {}

  @Provide
  Arbitrary<List<Move>> moves() {
    Arbitrary<Integer> gaps =
        Arbitraries.frequencyOf(
            Tuple.of(5, Arbitraries.just(1)),
            Tuple.of(2, Arbitraries.integers().between(2, 3000)),
            Tuple.of(5, Arbitraries.just(0)),
            Tuple.of(1, Arbitraries.just(-1)));
    return Combinators.combine(
            gaps, Arbitraries.integers().between(1, 400), Arbitraries.integers().between(0, 999))
        .as(Move::new)
        .list()
        .ofMaxSize(60);
  }

  private static QueueMessages queue(MessageStore store) {
    return store.createQueue(1, Long.MAX_VALUE);
  }

  /** Tenants have published in blocks, and snapshots make copies of their chunks. */
  @Test
  void turnsSearchForEachChunkOnlyAFewTimes() {
    int tenants = 200;
    int each = 300;
    QueueMessages queue = queue(new MessageStore(new NoPages()));
    Message message = message(0);
    for (long position = 1; position <= tenants * each; position++) {
      queue.add(position, message, Totals.sizeOf(message), 0);
    }
    int chunks = queue.index().size();

    for (int round = 1; round <= each; round++) {
      if (round % 50 == 0) {
        assertThat(queue.index().capture()).isNotEmpty();
      }
      for (long position = round; position <= tenants * each; position += each) {
        assertThat(queue.remove(position)).isTrue();
      }
      for (long position = round; round < each && position < tenants * each; position += each) {
        Chunk next = queue.index().find(position + 1);
        assertThat(next).isNotNull().isSameAs(queue.index().upTo(position + 1));
      }
    }

    assertThat(queue.index().searches()).isLessThan(5 * chunks);
    for (long position = 1; position <= tenants * each; position += Chunk.SIZE) {
      assertThat(queue.index().find(position)).isSameAs(queue.index().at(position));
    }
  }

  @Property(tries = 500, edgeCases = EdgeCasesMode.NONE)
  void behavesAsATreeMap(@ForAll("moves") List<Move> moves) {
    MessageStore store = new MessageStore(new NoPages());
    Totals sums = store.totals();
    QueueMessages queue = queue(store);
    TreeMap<Long, Message> model = new TreeMap<>();
    long last = 0;
    for (Move move : moves) {
      if (move.gap() < 0) {
        purge(queue, model, last * move.where() / 1000, move.run());
      }
      for (int i = 0; i < move.run() && move.gap() >= 0; i++) {
        if (move.gap() > 0) {
          last += i == 0 ? move.gap() : 1;
          Message message = message(move.run() % 3);
          queue.add(last, message, Totals.sizeOf(message), 0);
          model.put(last, message);
        } else if (!model.isEmpty()) {
          long position = pick(model, (move.where() + i * 7) % 1000);
          assertThat(queue.remove(position)).isTrue();
          model.remove(position);
          assertThat(queue.remove(position)).isFalse();
        }
      }
      compare(queue, sums, model, last, move.where());
    }
    List<Long> positions = new ArrayList<>();
    for (long at = queue.firstFrom(0); at >= 0; at = queue.firstFrom(at + 1)) {
      positions.add(at);
    }
    assertThat(positions).isEqualTo(List.copyOf(model.keySet()));
  }

  private static void purge(
      QueueMessages queue, TreeMap<Long, Message> model, long upTo, int step) {
    TreeSet<Long> except = new TreeSet<>();
    long at = 0;
    for (long position : model.keySet()) {
      if (at++ % step == 0) {
        except.add(position);
      }
    }
    int before = model.size();
    model.keySet().removeIf(position -> position <= upTo && !except.contains(position));
    assertThat(queue.purge(upTo, SparedPositions.of(except))).isEqualTo(before - model.size());
  }

  private static void compare(
      QueueMessages queue, Totals sums, TreeMap<Long, Message> model, long last, int where) {
    assertThat(queue.count()).isEqualTo(model.size());
    long bytes = model.values().stream().mapToLong(Totals::sizeOf).sum();
    assertThat(queue.bytes()).isEqualTo(bytes);
    assertThat(sums.pageableBytes).isEqualTo(bytes);
    assertThat(queue.evictableBytes()).isEqualTo(bytes);
    for (long position : new long[] {-1, 0, 1, last * where / 1000, last, last + 1, last + 5000}) {
      QueuedMessage found = queue.get(position);
      assertThat(found == null ? null : found.message()).isSameAs(model.get(position));
      assertThat(queue.has(position)).isEqualTo(model.containsKey(position));
      Map.Entry<Long, Message> next = model.ceilingEntry(position);
      assertThat(queue.firstFrom(position)).isEqualTo(next == null ? -1 : next.getKey());
    }
    assertThat(queue.index().size()).isLessThanOrEqualTo(model.size());
    assertThat(sums.chunks).isEqualTo(queue.index().size());
  }

  private static long pick(TreeMap<Long, Message> model, int thousandth) {
    long span = model.lastKey() - model.firstKey();
    Long position = model.ceilingKey(model.firstKey() + span * thousandth / 1000);
    return position == null ? model.firstKey() : position;
  }

  /** One message stays unacknowledged while a million others pass: a chunk at each end. */
  @Test
  void anOldUnackedMessageKeepsOneChunk() {
    MessageStore store = new MessageStore(new NoPages());
    QueueMessages queue = queue(store);
    Message message = message(1);
    int size = Totals.sizeOf(message);
    queue.add(1, message, size, 0);
    int most = 0;
    for (long position = 2; position <= 1_000_000; position++) {
      queue.add(position, message, size, 0);
      if (position > 101) {
        assertThat(queue.remove(position - 100)).isTrue();
      }
      most = Math.max(most, queue.index().size());
    }
    assertThat(most).isLessThanOrEqualTo(3);
    assertThat(queue.count()).isEqualTo(101);
    assertThat(queue.firstFrom(2)).isEqualTo(999_901);

    queue.remove(1);
    for (long position = 999_901; position <= 1_000_000; position++) {
      queue.remove(position);
    }
    assertThat(queue.index().size()).isZero();
    assertThat(store.residentBytes()).isZero();
  }

  private static Message message(int length) {
    return Message.newBuilder()
        .setRoutingKey("k")
        .setBody(com.google.protobuf.ByteString.copyFrom(new byte[length]))
        .build();
  }
}
