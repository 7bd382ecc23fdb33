package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.ArrivalsRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** The model is a map with the time of each message. */
class ArrivalsTest {
  private static final long START_MS = 1_800_000_000_000L;

  private final QueueMessages messages = new ShardState().createQueue(1, false, 0).messages();

  private static Arrivals empty() {
    return new Arrivals(ArrivalsRecord.getDefaultInstance());
  }

  private static long append(QueueMessages to) {
    return to.append(MessageStore.content(Message.getDefaultInstance(), 1));
  }

  @Property(tries = 60)
  void eachMessageKeepsItsTimeThroughSnapshots(@ForAll long seed) {
    QueueMessages queue = new ShardState().createQueue(1, false, 0).messages();
    Random random = new Random(seed);
    TreeMap<Long, Long> model = new TreeMap<>();
    Arrivals straight = empty();
    Arrivals restored = empty();
    int removals = random.nextInt(60);
    long now = START_MS;
    for (int step = 0; step < 2_000; step++) {
      if (!model.isEmpty() && random.nextInt(100) < removals) {
        long position =
            model.ceilingKey(random.nextBoolean() ? 0 : random.nextLong(model.lastKey()));
        queue.remove(position);
        model.remove(position);
      } else {
        now += random.nextInt(50) == 0 ? random.nextInt(600_000) : random.nextInt(200);
        long position = append(queue);
        model.put(position, now);
        straight.onArrived(queue, position, now);
        restored = random.nextInt(20) == 0 ? new Arrivals(restored.toRecord()) : restored;
        restored.onArrived(queue, position, now);
      }
    }
    long endMs = now;
    model.forEach(
        (position, atMs) ->
            assertThat(atMs - straight.timeMs(position))
                .isBetween(0L, Math.max(Arrivals.STEP_MS, (endMs - atMs) / Arrivals.PRECISION)));
    assertThat(restored.toRecord()).isEqualTo(straight.toRecord());
  }

  @Example
  void aLongBacklogHasFewMarks() {
    Arrivals arrivals = empty();
    for (long i = 0; i < 300_000; i++) {
      arrivals.onArrived(messages, append(messages), START_MS + 100 * i);
    }
    assertThat(arrivals.toRecord().getPositionsCount()).isLessThan(1_200);
    assertThat(arrivals.timeMs(1)).isEqualTo(START_MS);
  }

  @Example
  void level1HasNoTimesAndAClockMayGoBack() {
    Arrivals arrivals = empty();
    arrivals.onArrived(messages, append(messages), 0);
    assertThat(arrivals.isEmpty()).isTrue();
    arrivals.onArrived(messages, append(messages), START_MS);
    arrivals.onArrived(messages, append(messages), START_MS - 3_600_000);
    assertThat(arrivals.timeMs(1)).isEqualTo(START_MS);
    assertThat(arrivals.timeMs(3)).isEqualTo(START_MS - 3_600_000);
  }
}
