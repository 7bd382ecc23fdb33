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
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import org.junit.jupiter.api.Test;

class MessageGroupsTest {

  private final QueueMessages messages = new MessageStore(new NoPages()).createQueue(1, 1);
  private final ReadyMessages ready = new ReadyMessages();

  /** Up to here a consumer that is not known yet may have messages. */
  private long unknownUpTo;

  private final MessageGroups groups = new MessageGroups(position -> position <= unknownUpTo);
  private final TreeMap<Long, Consumer> unacked = new TreeMap<>();
  private final Set<Long> delayed = new HashSet<>();
  private int looked;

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

  private long first() {
    return groups.first(
        messages,
        ready,
        position -> {
          looked++;
          return unacked.containsKey(position) || delayed.contains(position);
        });
  }

  private void deliver(long position, Consumer consumer) {
    unacked.put(position, consumer);
    groups.onDelivered(messages, position, consumer);
    ready.remove(position);
  }

  private void release(long position, boolean requeue) {
    unacked.remove(position);
    groups.onReleased(position);
    if (requeue) {
      ready.add(messages, position);
    } else {
      messages.remove(position);
      messages.endRemoval();
      ready.remove(position);
    }
  }

  /**
   * The plain rule: the first message that is the first ready one of its group, and whose group no
   * consumer has, or one that can receive.
   */
  private long expected() {
    List<Long> seen = new ArrayList<>();
    for (long at = messages.firstFrom(0); at >= 0; at = messages.firstFrom(at + 1)) {
      long group = messages.value(Column.KEY, at);
      if (unacked.containsKey(at) || seen.contains(group)) {
        continue;
      }
      Consumer holder =
          unacked.entrySet().stream()
              .filter(entry -> messages.value(Column.KEY, entry.getKey()) == group)
              .map(Map.Entry::getValue)
              .findFirst()
              .orElse(null);
      if (group == 0 || (holder == null ? at > unknownUpTo : holder.canReceive())) {
        return at;
      }
      seen.add(group);
    }
    return -1;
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
        assertThat(first).isEqualTo(expected());
        if (first >= 0) {
          Consumer only = groups.consumer(messages, first);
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
    for (int i = 0; i < 2 * MessageGroups.MAX_PASSED; i++) {
      append(1);
    }
    long last = append(2);
    assertThat(first()).isEqualTo(MessageGroups.PAUSED);
    assertThat(looked).isLessThan(2 * MessageGroups.MAX_PASSED);
    assertThat(first()).isIn(MessageGroups.PAUSED, last);
    assertThat(first()).isEqualTo(last);
  }

  @Test
  void noFurtherGroupBeginsWhileTooManyArePaused() {
    for (int group = 1; group <= MessageGroups.MAX_PAUSED_GROUPS; group++) {
      long position = append(group);
      messages.setValue(Column.RETRY_FROM, position, 1);
      delayed.add(position);
      groups.onDelayBegun(messages, position);
    }
    long next = append(-1);
    assertThat(first()).isEqualTo(-1);

    groups.onDelayEnded(messages, 1);
    delayed.remove(1L);
    ready.add(messages, 1);
    assertThat(first()).isEqualTo(1);
    deliver(1, consumer(1));
    assertThat(first()).isEqualTo(next);
  }

  @Test
  void aBinaryNameHasTheGroupOfItsBytes() {
    assertThat(PublishOptions.group(new byte[] {'a', 'b'})).isEqualTo(PublishOptions.group("ab"));
  }

  @Test
  void aRequeuedMessageBehindALongSearchGoesBeforeTheRestOfItsGroup() {
    deliver(append(1), consumer(0));
    Consumer leaving = consumer(0);
    List<Long> returned = new ArrayList<>();
    for (int i = 0; i < MessageGroups.MAX_PASSED + 10; i++) {
      returned.add(append(1));
    }
    long earlier = append(2);
    deliver(earlier, leaving);
    append(2);
    assertThat(List.of(first(), first())).containsExactly(MessageGroups.PAUSED, -1L);
    returned.forEach(position -> ready.add(messages, position));
    release(earlier, true);
    assertThat(List.of(first(), first())).containsExactly(MessageGroups.PAUSED, earlier);
  }
}
