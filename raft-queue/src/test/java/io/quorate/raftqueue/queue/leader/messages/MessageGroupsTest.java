package io.quorate.raftqueue.queue.leader.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.ConsumerState;
import io.quorate.log.v1.Session;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.leader.consumers.FrontendSession;
import io.quorate.raftqueue.queue.leader.consumers.UnackedLimit;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MessageGroupsTest {

  private final QueueMessages messages = new MessageStore(new NoPages()).createQueue(1, 1);

  /** Up to here a consumer that is not known yet may have messages. */
  private long unknownUpTo;

  private final TreeMap<Long, Consumer> unacked = new TreeMap<>();
  private final Set<Long> delayed = new HashSet<>();
  private int looked;
  private final MessageGroups groups =
      new MessageGroups(messages, this::isReady, true, position -> position <= unknownUpTo);

  static Consumer consumer(long credit) {
    LeaderContext context =
        (LeaderContext)
            Proxy.newProxyInstance(
                LeaderContext.class.getClassLoader(),
                new Class<?>[] {LeaderContext.class},
                (proxy, method, arguments) -> {
                  throw new AssertionError(method);
                });
    FrontendSession frontend =
        new FrontendSession(
            context,
            1,
            Session.getDefaultInstance(),
            message -> {},
            new UnackedLimit(() -> Long.MAX_VALUE, queueId -> {}, queueId -> {}));
    return new Consumer(frontend, ConsumerState.newBuilder().setCredit(credit).build());
  }

  private long append(long group) {
    long position = messages.append(MessageStore.content(Message.getDefaultInstance(), 1));
    if (group != 0) {
      messages.setValue(Column.KEY, position, group);
    }
    return position;
  }

  private boolean isReady(long position) {
    looked++;
    return messages.has(position) && !unacked.containsKey(position) && !delayed.contains(position);
  }

  private long first() {
    return groups.first();
  }

  private void deliver(long position, Consumer consumer) {
    unacked.put(position, consumer);
    groups.onDelivered(position, consumer, true);
  }

  private void release(long position, boolean requeue) {
    unacked.remove(position);
    groups.onReleased(position);
    if (requeue) {
      groups.onReady(position);
    } else {
      messages.remove(position);
      messages.endRemoval();
    }
  }

  /**
   * The plain rule: the first ready message of a group that no consumer has, or one that can
   * receive. Of those groups, one with the fewest unacknowledged messages. An older message without
   * a group takes its place.
   */
  private List<Long> expected() {
    Set<Long> seen = new HashSet<>();
    TreeMap<Integer, List<Long>> byLoad = new TreeMap<>();
    long ungrouped = Long.MAX_VALUE;
    for (long at = messages.firstFrom(0); at >= 0; at = messages.firstFrom(at + 1)) {
      long group = messages.value(Column.KEY, at);
      if (unacked.containsKey(at) || !seen.add(group)) {
        continue;
      }
      List<Consumer> holders =
          unacked.entrySet().stream()
              .filter(entry -> messages.value(Column.KEY, entry.getKey()) == group)
              .map(Map.Entry::getValue)
              .toList();
      if (group == 0) {
        ungrouped = at;
      } else if (holders.isEmpty() ? at > unknownUpTo : holders.get(0).canReceive()) {
        byLoad.computeIfAbsent(holders.size(), none -> new ArrayList<>()).add(at);
      }
    }
    long oldest = ungrouped;
    if (byLoad.isEmpty()) {
      return oldest == Long.MAX_VALUE ? List.of() : List.of(oldest);
    }
    return byLoad.firstEntry().getValue().stream().map(at -> Math.min(at, oldest)).toList();
  }

  @Property(tries = 500)
  void deliversInOrderToOneConsumerPerGroup(@ForAll long seed) {
    new MessageGroupsTest().compareWithThePlainRule(seed, 300); // all tries share this instance
  }

  @Property(tries = 3, shrinking = ShrinkingMode.OFF)
  @Tag("shards")
  void deliversInOrderFromALongQueue(@ForAll long seed) {
    new MessageGroupsTest().compareWithThePlainRule(seed, 20_000);
  }

  private void compareWithThePlainRule(long seed, int steps) {
    Random random = new Random(seed);
    List<Consumer> consumers = List.of(consumer(0), consumer(2), consumer(5));
    for (int i = random.nextInt(20); i > 0; i--) {
      append(random.nextInt(4));
    }
    unknownUpTo = random.nextInt(20);
    for (int i = 0; i < steps; i++) {
      int choice = random.nextInt(20);
      if (choice < 8) {
        append(random.nextInt(4));
      } else if (choice < 13) {
        long first = first();
        List<Long> expected = expected();
        assertThat(first).isIn(expected.isEmpty() ? List.of(-1L) : expected);
        if (first >= 0) {
          Consumer only = groups.consumer(first);
          Consumer receiver = only == null ? consumers.get(random.nextInt(3)) : only;
          receiver.credit = Math.max(0, receiver.credit - 1);
          deliver(first, receiver);
        }
      } else if (choice < 17 && !unacked.isEmpty()) {
        Long some =
            unacked.ceilingKey(
                (long)
                    random.nextInt(
                        messages.nextPosition() < 2 ? 1 : (int) messages.nextPosition()));
        release(some == null ? unacked.firstKey() : some, random.nextInt(3) == 0);
      } else if (choice < 19) {
        consumers.get(random.nextInt(3)).credit++;
      } else if (random.nextInt(4) == 0) {
        unknownUpTo = 0; // all consumers are known
      }
    }
  }

  @Test
  void waitingMessagesAreNotSearchedAtEachDelivery() {
    Consumer stuck = consumer(0);
    Consumer other = consumer(1_000);
    deliver(append(1), stuck);
    for (int i = 0; i < 10_000; i++) {
      append(1);
    }
    first();
    looked = 0;
    for (int i = 0; i < 1_000; i++) {
      long position = append(2);
      assertThat(first()).isEqualTo(position);
      deliver(position, other);
      release(position, false);
    }
    assertThat(looked).isLessThan(10_000);
  }

  @Test
  void aLongSearchPauses() {
    deliver(append(1), consumer(0));
    for (int i = 0; i < 2 * QueueLanes.MAX_STEPS; i++) {
      append(1);
    }
    long last = append(2);
    assertThat(first()).isEqualTo(MessageView.SEARCHING);
    assertThat(looked).isLessThan(2 * QueueLanes.MAX_STEPS);
    assertThat(first()).isEqualTo(MessageView.SEARCHING);
    assertThat(first()).isEqualTo(last);
  }

  @Test
  void noFurtherGroupBeginsWhileTooManyArePaused() {
    for (int group = 1; group <= MessageGroups.MAX_PAUSED_GROUPS; group++) {
      long position = append(group);
      messages.setValue(Column.RETRY_FROM, position, 1);
      delayed.add(position);
      groups.onDelayBegun(position);
    }
    long next = append(-1);
    assertThat(first()).isEqualTo(MessageView.SEARCHING);
    assertThat(first()).isEqualTo(-1);

    groups.onDelayEnded(1);
    delayed.remove(1L);
    groups.onReady(1);
    assertThat(first()).isEqualTo(next);
    deliver(next, consumer(1));
    assertThat(first()).isEqualTo(1);
  }

  @Test
  void aBinaryNameHasTheGroupOfItsBytes() {
    assertThat(PublishOptions.group(new byte[] {'a', 'b'})).isEqualTo(PublishOptions.group("ab"));
  }

  @Test
  void aLaterGroupComesAfterOneTurnOfEachEarlierOne() {
    for (int i = 0; i < 900; i++) {
      append(1 + i / 300);
    }
    long small = append(4);
    List<Long> delivered = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      long position = first();
      delivered.add(position);
      deliver(position, consumer(1));
      release(position, false);
    }
    assertThat(delivered).containsExactly(1L, 301L, 601L, small, 2L);
  }

  @Test
  void messagesWithGroupsOfTheirOwnTakeLittleMemoryAndAllLeave() {
    for (int group = 1; group <= 64_000; group++) {
      append(group);
    }
    for (long position = 1; position <= 64_000; position++) {
      assertThat(first()).isEqualTo(position);
      assertThat(groups.lanes.size()).isLessThanOrEqualTo(MessageGroups.MIN_FREE_GROUPS + 1_000);
      deliver(position, consumer(1));
      release(position, false);
    }
    assertThat(groups.lanes).isEmpty();
  }

  private void endDelay(long position) {
    delayed.remove(position);
    groups.onReady(position);
  }

  private long firstAfterSearch() {
    long first = first();
    while (first == MessageView.SEARCHING) {
      first = first();
    }
    return first;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void groupsThatFallDueTakeLittleMemoryAndKeepTheirOrder(boolean isBackwards) {
    int count = 32_000;
    for (int i = 0; i < 2 * count; i++) {
      delayed.add(append(1 + i % count));
    }
    assertThat(firstAfterSearch()).isEqualTo(-1);
    for (long i = 1; i <= 2 * count; i++) {
      endDelay(isBackwards ? 2 * count + 1 - i : i);
    }
    assertThat(groups.lanes.size())
        .isLessThanOrEqualTo(2 * (MessageGroups.MIN_FREE_GROUPS + 1_000));

    Consumer consumer = consumer(1);
    for (int i = 0; i < 2 * count; i++) {
      long position = firstAfterSearch();
      assertThat(position).isPositive();
      assertThat(position > count && messages.has(position - count)).as("overtakes").isFalse();
      deliver(position, consumer);
      release(position, false);
    }
    assertThat(groups.lanes).isEmpty();
  }

  @Test
  void messagesWithoutAGroupGetTheirShareOfTheWorkers() {
    for (int group = 1; group <= 100; group++) {
      append(group);
      append(0);
    }
    for (long position = 1; position <= 20; position++) {
      deliver(first(), consumer(0));
    }
    assertThat(unacked.keySet().stream().filter(at -> messages.value(Column.KEY, at) == 0))
        .hasSize(10);
  }

  @Test
  void anOldGroupKeepsItsTurnsWhileAYoungOneWaitsForMessagesWithoutAGroup() {
    LongStream.of(1, 1, 1, 0, 0, 0, 2).forEach(this::append);
    List<Long> delivered = new ArrayList<>();
    for (long position = first(); position > 0; position = first()) {
      delivered.add(position);
      deliver(position, consumer(1));
      release(position, false);
    }
    assertThat(delivered).containsExactly(1L, 4L, 2L, 5L, 3L, 6L, 7L);
  }
}
