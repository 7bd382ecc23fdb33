package io.quorate.raftqueue.queue.storage;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A backlog leaves memory, and what clients use stays. Each sweep stands for a second. */
class IdleChunksTest {

  private static final int BODY_BYTES = 1_000;
  private static final int MAX_BODY_BYTES = 3_000;

  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private boolean isDiskFull;
  private long readBytes;
  private final MessageStore store =
      new MessageStore(
          new MemoryPages(
              tasks::add, tasks::add, null, () -> isDiskFull, () -> false, () -> false));

  private static Message message(long number, int bytes) {
    return Message.newBuilder()
        .setRoutingKey("message " + number)
        .setBody(ByteString.copyFrom(new byte[bytes]))
        .build();
  }

  private static void publish(QueueMessages queue, int count) {
    for (int i = 0; i < count; i++) {
      queue.append(MessageStore.content(message(i, BODY_BYTES), 1));
    }
  }

  private void consume(QueueMessages queue, int count) {
    for (int i = 0; i < count; i++) {
      long position = queue.firstFrom(0);
      store.load(queue, position, StoredMessages.after(position), () -> {});
      readBytes += store.readingBytes();
      finishIo();
      assertThat(queue.get(position)).isNotNull();
      store.onTaken(queue, position, StoredMessages.after(position));
      readBytes += store.readingBytes();
      finishIo();
      queue.remove(position);
      queue.endRemoval();
    }
  }

  private void finishIo() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  private void passSecond() {
    store.sweep();
    while (store.hasUnneeded() && !store.pollWriteFailure()) {
      store.pageOut(0);
      finishIo();
    }
  }

  private void rest() {
    for (int second = 0; second < 15 && store.needsSweep(); second++) {
      passSecond();
    }
    assertThat(store.needsSweep()).as("an idle replica wakes no more").isFalse();
  }

  @Test
  void aBacklogKeepsOnlyItsHead() {
    QueueMessages queue = store.createQueue(1, 1);
    publish(queue, 10_000);

    rest();

    assertThat(queue.get(1)).isNotNull();
    assertThat(store.pageableBytes()).isLessThan(3 * IdleChunks.HEAD_BYTES);
  }

  @Test
  void aConsumerThatIsASecondBehindNeedsNoPage() {
    QueueMessages queue = store.createQueue(1, 1);
    for (int second = 0; second < 20; second++) {
      publish(queue, 2_000);
      passSecond();
      assertThat(store.pagedMessages()).isZero();
      consume(queue, 2_000);
    }
  }

  @Test
  void aSlowConsumerReadsEachMessageOnceAndKeepsFew() {
    QueueMessages queue = store.createQueue(1, 1);
    publish(queue, 3_000);
    rest();
    long bytes = queue.bytes();

    while (queue.count() > 0) {
      consume(queue, 10);
      passSecond();
      assertThat(store.pageableBytes()).isLessThan(3 * IdleChunks.HEAD_BYTES);
    }

    assertThat(readBytes).isLessThanOrEqualTo(bytes);
  }

  @Test
  void aFastConsumerReadsNoMoreAtOnceThanTheLimit() {
    QueueMessages queue = store.createQueue(1, 1);
    publish(queue, 3_000);
    rest();
    int limit = 20 * BODY_BYTES;
    store.allowReads(1 << 20, limit);

    while (queue.count() > 0) {
      readBytes = 0;
      consume(queue, 1);
      // One read brings the message, and one may follow when it is taken.
      assertThat(readBytes).isLessThan(2 * (limit + MAX_BODY_BYTES));
    }
  }

  @Test
  void aFastConsumerFindsItsMessagesReadAhead() {
    QueueMessages queue = store.createQueue(1, 1);
    publish(queue, 10_000);
    rest();

    consume(queue, 1_000);
    while (queue.count() >= 500) {
      assertThat(queue.get(queue.firstFrom(0) + 200)).isNotNull();
      consume(queue, 500);
      passSecond();
    }
  }

  @Test
  void theFirstMessageStaysInMemoryWhenItsConsumerStops() {
    QueueMessages queue = store.createQueue(1, 1);
    publish(queue, 10_000);
    rest();

    consume(queue, 3_000);
    rest();

    assertThat(queue.get(3_001)).isNotNull();
    assertThat(queue.bufferedBytes()).isEqualTo(queue.size(3_001));
  }

  @Test
  void aTrickleDoesNotGetAPageForEachMessage() {
    QueueMessages queue = store.createQueue(1, 1);
    publish(queue, 1_000);
    for (int i = 0; i < 100; i++) {
      consume(queue, 1);
      publish(queue, 1);
      rest();
    }

    assertThat(queue.index().size()).isLessThan(15);
  }

  /** Whether the messages came without a wait for the disk. */
  private boolean lookUp(QueueMessages queue, long first, int count) {
    List<Message> found = new ArrayList<>();
    List<Long> positions = LongStream.range(first, first + count).boxed().toList();
    store.lookUp(queue, positions, (position, message) -> found.add(message), () -> {});
    boolean isFromMemory = found.size() == count;
    finishIo();
    assertThat(found)
        .isEqualTo(positions.stream().map(position -> message(position - 1, BODY_BYTES)).toList());
    return isFromMemory;
  }

  @Test
  void lookupsOfOneMessageReadItOnceWhileTheyGoOn() {
    QueueMessages queue = store.createQueue(1, 1);
    publish(queue, 10_000);
    rest();

    assertThat(lookUp(queue, 5_000, 1)).isFalse();
    for (int second = 0; second < 20; second++) {
      passSecond();
      assertThat(lookUp(queue, 5_000, 1)).isTrue();
    }

    rest();
    assertThat(store.pageableBytes()).isLessThan(3 * IdleChunks.HEAD_BYTES);
  }

  @Test
  void aScanLeavesNothingInMemory() {
    QueueMessages queue = store.createQueue(1, 1);
    publish(queue, 10_000);
    rest();

    for (long first = 1; first < 10_000; first += 100) {
      lookUp(queue, first, 100);
    }

    assertThat(store.pageableBytes()).isLessThan(3 * IdleChunks.HEAD_BYTES);
  }

  @Test
  void whatTheSweepsWriteAfterTheLastPublishWasCountedAsUnwritten() {
    List<QueueMessages> queues =
        IntStream.range(0, 50).mapToObj(id -> store.createQueue(id, 1)).toList();
    for (int second = 0; second < 200; second++) {
      queues.forEach(queue -> publish(queue, 1));
      passSecond();
    }
    assertThat(store.pagedMessages()).isZero();
    assertThat(store.unwrittenBytes()).isEqualTo(store.bytes());

    rest();
    assertThat(store.unwrittenBytes()).isLessThan(store.bytes() / 10);

    queues.forEach(queue -> consume(queue, 20));
    assertThat(store.pageableBytes()).isPositive();
    assertThat(store.unwrittenBytes()).as("what was read from pages").isZero();
  }

  static IntStream seeds() {
    return IntStream.range(0, 20);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void afterAnyHistoryAllMessagesAreThereAndLittleIsInMemory(int seed) {
    Random random = new Random(seed);
    List<QueueMessages> queues = new ArrayList<>();
    List<TreeMap<Long, Message>> expected = new ArrayList<>();
    for (int id = 0; id < 4; id++) {
      queues.add(store.createQueue(id, 1));
      expected.add(new TreeMap<>());
    }
    for (int step = 0; step < 300; step++) {
      int number = random.nextInt(queues.size());
      act(random, queues.get(number), expected.get(number));
      for (int left = random.nextInt(4); left > 0 && !tasks.isEmpty(); left--) {
        tasks.remove().run();
      }
      StoredMessages.checkFigures(store, queues);
    }

    isDiskFull = false;
    finishIo();
    store.pollWriteFailure();
    rest();

    StoredMessages.checkPages(store, queues);
    for (int number = 0; number < queues.size(); number++) {
      QueueMessages queue = queues.get(number);
      assertThat(StoredMessages.of(store, queue).stream().map(QueuedMessage::message))
          .containsExactlyElementsOf(expected.get(number).values());
      long behindHead =
          queue.index().resident().stream()
              .filter(chunk -> chunk != queue.index().fromOn(0))
              .mapToLong(chunk -> chunk.bytes)
              .sum();
      assertThat(behindHead).isLessThan(2 * IdleChunks.HEAD_BYTES);
    }
  }

  private static boolean isSame(Message found, Message wanted) {
    assertThat(found).isEqualTo(wanted);
    return true;
  }

  private void act(Random random, QueueMessages queue, TreeMap<Long, Message> expected) {
    long position = queue.firstFrom(random.nextLong(queue.nextPosition()));
    switch (random.nextInt(9)) {
      case 0 -> {
        for (int left = random.nextInt(300); left > 0; left--) {
          Message message = message(queue.nextPosition(), random.nextInt(MAX_BODY_BYTES));
          expected.put(queue.append(MessageStore.content(message, 1)), message);
        }
      }
      case 1 -> {
        long end = position + random.nextInt(300);
        expected.subMap(position, end).keySet().forEach(queue::remove);
        expected.subMap(position, end).clear();
        queue.endRemoval();
      }
      case 2 -> {
        store.load(queue, position, StoredMessages.after(position), () -> {});
        store.onTaken(queue, position, StoredMessages.after(position));
      }
      case 3 -> queue.capture();
      case 4 -> isDiskFull = random.nextInt(3) == 0;
      case 5 -> store.sweep();
      case 6 -> {
        Message wanted = expected.get(position);
        store.lookUp(queue, List.of(position), (at, found) -> isSame(found, wanted), () -> {});
      }
      default -> {
        for (int left = 5; left > 0 && store.hasUnneeded(); left--) {
          store.pageOut(0);
        }
      }
    }
  }
}
