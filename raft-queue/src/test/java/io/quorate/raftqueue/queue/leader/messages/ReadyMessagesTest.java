package io.quorate.raftqueue.queue.leader.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class ReadyMessagesTest {

  /** The plain rule: the highest priority first, then the lowest position. */
  @Property(tries = 300)
  void isTheOrderOfPrioritiesAndPositions(
      @ForAll long seed, @ForAll @IntRange(min = 1, max = 6) int priorities) {
    Random random = new Random(seed);
    QueueMessages messages = new MessageStore(new NoPages()).createQueue(1, 1);
    ReadyMessages ready = new ReadyMessages();
    TreeMap<Long, Integer> expected = new TreeMap<>();
    Set<Long> unacked = new HashSet<>();
    for (int i = 0; i < 400; i++) {
      int choice = random.nextInt(10);
      if (choice < 4) {
        int priority = random.nextInt(priorities) - priorities / 2;
        long position = messages.append(MessageStore.content(Message.getDefaultInstance(), 1));
        if (priority != 0) {
          messages.setValue(Column.PRIORITY, position, priority);
        }
        ready.addPriority(priority, position);
        expected.put(position, priority);
      } else if (choice < 7) {
        long first = ready.first(messages, unacked::contains);
        assertThat(first).isEqualTo(first(expected, unacked, Comparator.reverseOrder()));
        if (first >= 0) {
          unacked.add(first);
          ready.remove(first);
        }
      } else if (choice < 9 && !unacked.isEmpty()) {
        long position = unacked.iterator().next();
        unacked.remove(position);
        if (random.nextBoolean()) {
          ready.add(messages, position);
        } else {
          messages.remove(position);
          messages.endRemoval();
          ready.remove(position);
          expected.remove(position);
        }
      } else {
        assertThat(ready.firstOfLowestPriority(messages, unacked::contains))
            .isEqualTo(first(expected, unacked, Comparator.naturalOrder()));
      }
    }
  }

  private static long first(
      TreeMap<Long, Integer> messages, Set<Long> unacked, Comparator<Integer> priorities) {
    return messages.entrySet().stream()
        .filter(message -> !unacked.contains(message.getKey()))
        .min(
            Comparator.comparing(Map.Entry<Long, Integer>::getValue, priorities)
                .thenComparing(Map.Entry::getKey))
        .map(Map.Entry::getKey)
        .orElse(-1L);
  }

  @Property(tries = 5)
  void keepsTheOrderIfMoreMessagesReturnThanItLists(@ForAll long seed) {
    QueueMessages messages = new MessageStore(new NoPages()).createQueue(1, 1);
    ReadyMessages ready = new ReadyMessages();
    List<Long> positions = new ArrayList<>();
    for (int i = 0; i < 6_000; i++) {
      positions.add(messages.append(MessageStore.content(Message.getDefaultInstance(), 1)));
    }
    assertThat(ready.first(messages, position -> true)).isEqualTo(-1);
    Collections.shuffle(positions, new Random(seed));
    positions.forEach(position -> ready.add(messages, position));
    for (long next = 1; next <= positions.size(); next++) {
      assertThat(ready.first(messages, position -> false)).isEqualTo(next);
      ready.remove(next);
    }
  }
}
