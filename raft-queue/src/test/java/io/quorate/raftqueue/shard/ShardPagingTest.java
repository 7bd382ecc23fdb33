package io.quorate.raftqueue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.PagingSettings;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.StoredMessages;
import io.quorate.raftqueue.queue.storage.disk.DiskPages;
import io.quorate.raftqueue.settings.SettingValues;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The bytes in flight to and from page files. The disk works only when a test runs its tasks. */
class ShardPagingTest {

  private static final int MESSAGES = 8_000;
  private static final long LIMIT = 1 << 20;

  /** A limit is checked before each chunk, so the last one may exceed it. */
  private static final long CHUNK_BYTES = 384 << 10;

  @TempDir private Path folder;
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private long nanos;
  private DiskPages pages;
  private MessageStore store;
  private QueueMessages queue;

  @BeforeEach
  void fillQueue() {
    pages = new DiskPages(folder.resolve("pages"), null, tasks::add, tasks::add);
    store = new MessageStore(pages);
    queue = store.createQueue(1, 1);
    Message message = Message.newBuilder().setBody(ByteString.copyFrom(new byte[1_000])).build();
    for (int i = 0; i < MESSAGES; i++) {
      queue.append(MessageStore.content(message, 1));
    }
  }

  @AfterEach
  void close() {
    pages.close();
    runTasks();
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  private ShardPaging createPaging(SettingValues settings) {
    EventLoop loop =
        new EventLoop() {
          @Override
          public void execute(Runnable task) {
            tasks.add(task);
          }

          @Override
          public void schedule(Runnable task, long delayMs) {
            throw new UnsupportedOperationException();
          }

          @Override
          public long nanoTime() {
            return nanos;
          }

          @Override
          public void afterBurst(Runnable hook) {
            throw new UnsupportedOperationException();
          }
        };
    return new ShardPaging(loop, new PageBudget(settings, () -> 1));
  }

  @Test
  void aBacklogFarBelowTheBudgetLeavesMemoryWithoutFurtherEntries() {
    ShardPaging paging =
        createPaging(SettingValues.DEFAULTS.with(PagingSettings.PAGE_OUT_BYTES, 256 * LIMIT));
    paging.endBurst(store);
    assertThat(store.writingBytes()).isZero();

    for (int second = 0; second < 3; second++) {
      assertThat(paging.isBurstNeeded(store.pageableBytes())).isTrue();
      nanos += 1_000_000_000;
      paging.endBurst(store);
    }
    while (!tasks.isEmpty()) {
      runTasks();
      paging.endBurst(store);
    }

    assertThat(store.pageableBytes()).isLessThan(2 * CHUNK_BYTES);
    assertThat(paging.isBurstNeeded(store.pageableBytes())).isFalse();
  }

  @Test
  void messagesBeyondTheWritingBytesStayInMemory() {
    ShardPaging paging =
        createPaging(
            SettingValues.DEFAULTS
                .with(PagingSettings.PAGE_OUT_BYTES, 1L)
                .with(PagingSettings.WRITING_BYTES, LIMIT));

    paging.endBurst(store);
    paging.endBurst(store);
    assertThat(store.writingBytes()).isBetween(LIMIT, LIMIT + CHUNK_BYTES);
    assertThat(store.pagedMessages()).isZero();

    runTasks();
    assertThat(store.writingBytes()).isZero();
    assertThat(store.pagedMessages()).isBetween(1L, MESSAGES / 4L);
    paging.endBurst(store);
    assertThat(store.writingBytes()).as("the next ones").isBetween(LIMIT, LIMIT + CHUNK_BYTES);
  }

  @Test
  void messagesBeyondTheReadingBytesStayOnDiskUntilAConsumerHasItsTurn() {
    while (store.pageOut(0)) {
      runTasks();
    }
    assertThat(store.pagedMessages()).isEqualTo(MESSAGES);
    ShardPaging paging =
        createPaging(
            SettingValues.DEFAULTS
                .with(PagingSettings.PAGE_OUT_BYTES, 64 * LIMIT)
                .with(PagingSettings.READ_AHEAD_BYTES, 16 * LIMIT)
                .with(PagingSettings.READING_BYTES, LIMIT));
    paging.endBurst(store);

    long next = 1;
    while (store.readingBytes() < LIMIT) { // a fast queue, whose reads have not ended
      store.onTaken(queue, next, StoredMessages.after(next));
      next++;
    }
    store.load(queue, MESSAGES, StoredMessages.ALONE, () -> {});
    long reading = store.readingBytes();
    assertThat(reading).isLessThan(2 * LIMIT);
    for (int i = 0; i < 1_000; i++, next++) {
      store.onTaken(queue, next, StoredMessages.after(next));
    }
    assertThat(store.readingBytes()).isEqualTo(reading);

    runTasks();
    paging.endBurst(store);
    runTasks();
    assertThat(store.readingBytes()).isZero();
    assertThat(queue.get(300)).as("read ahead").isNotNull();
    assertThat(queue.get(MESSAGES / 2)).as("beyond the limit").isNull();
    assertThat(queue.get(MESSAGES)).as("a consumer waits for it").isNotNull();
  }

  /** Some queues are deleted while they wait, and small chunks arrive faster than they leave. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void manyQueuesThatLoadAtOnceStayWithinTheBudgetAndEachGetsItsTurn(long seed) {
    Random random = new Random(seed);
    int largest = 10_000 << seed;
    List<QueueMessages> queues = new ArrayList<>();
    while (store.bytes() < 32 * LIMIT) {
      QueueMessages own = store.createQueue(2 + queues.size(), 1);
      ByteString body = ByteString.copyFrom(new byte[random.nextInt(largest)]);
      own.append(MessageStore.content(Message.newBuilder().setBody(body).build(), 1));
      queues.add(own);
    }
    while (store.pageOut(0)) {
      runTasks();
    }
    ShardPaging paging =
        createPaging(
            SettingValues.DEFAULTS
                .with(PagingSettings.PAGE_OUT_BYTES, 4 * LIMIT)
                .with(PagingSettings.READING_BYTES, LIMIT));
    paging.endBurst(store);

    List<QueueMessages> served = new ArrayList<>();
    for (QueueMessages own : queues) {
      store.load(
          own,
          1,
          StoredMessages.ALONE,
          () -> {
            assertThat(own.has(1) && own.get(1) == null).as("is still on disk").isFalse();
            served.add(own);
          });
    }
    while (!tasks.isEmpty()) {
      if (random.nextInt(4) == 0) {
        store.deleteQueue(queues.get(random.nextInt(queues.size())));
      }
      runTasks();
      assertThat(store.pageableBytes()).isLessThan(6 * LIMIT);
      paging.endBurst(store);
    }
    assertThat(served).containsExactlyInAnyOrderElementsOf(queues);
  }

  @Test
  void theChunkThatIsDeliveredBehindUnacknowledgedMessagesStaysInMemory() {
    long position = LIMIT / 1_000; // in the first chunk that the head does not spare
    store.onTaken(queue, position, StoredMessages.after(position));

    store.pageOut(LIMIT);
    runTasks();

    assertThat(store.pagedMessages()).isPositive();
    assertThat(queue.get(position)).isNotNull();
  }

  @Test
  void entriesWaitForTheLoopAndAfterAHugeOneForTheDisk() {
    ShardPaging paging =
        createPaging(
            SettingValues.DEFAULTS
                .with(PagingSettings.PAGE_OUT_BYTES, 16 * LIMIT)
                .with(PagingSettings.WRITING_BYTES, LIMIT));
    paging.endBurst(store);
    assertThat(paging.hasRoom()).isTrue();
    assertThat(store.writingBytes()).isZero();

    paging.onEntryQueued(9 << 20);
    assertThat(paging.hasRoom()).isFalse();
    paging.onEntryApplied(9 << 20);
    paging.endBurst(store);
    assertThat(paging.hasRoom()).isFalse();

    while (!tasks.isEmpty()) {
      runTasks();
      paging.endBurst(store);
    }
    assertThat(paging.hasRoom()).isTrue();
    assertThat(store.pageableBytes()).isLessThanOrEqualTo(2 * LIMIT);
  }

  @Test
  void aHugeMessageComesBackWholeButIsNotReadAhead() {
    byte[] body = new byte[3 << 20];
    new Random(1).nextBytes(body);
    Message huge = Message.newBuilder().setBody(ByteString.copyFrom(body)).build();
    QueueMessages own = store.createQueue(2, 1);
    own.append(MessageStore.content(huge, 1));
    own.append(MessageStore.content(huge, 1));
    while (store.pageOut(0)) {
      runTasks();
    }

    store.allowReads(LIMIT, LIMIT);
    store.onTaken(own, 1, StoredMessages.after(1));
    assertThat(store.readingBytes()).isZero();
    store.load(own, 2, StoredMessages.ALONE, () -> {});
    runTasks();
    assertThat(own.get(2).message()).isEqualTo(huge);
  }
}
