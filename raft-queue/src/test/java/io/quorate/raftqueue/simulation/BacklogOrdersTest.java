package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Feedback;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import io.quorate.raftqueue.api.stats.QueueTenants;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.queue.storage.PagingSettings;
import io.quorate.raftqueue.queue.storage.disk.DiskPages;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.shard.PageBudget;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A leader delivers a backlog from real page files in each of its orders, and Linux counts the
 * bytes that it reads. Even seeds share the bodies with a second queue, and damage the files.
 */
@EnabledOnOs(OS.LINUX)
class BacklogOrdersTest implements SteppedShard.Disk {

  private enum Order {
    PLAIN,
    PRIORITIES,
    DELAYS,
    EXPIRY,
    RETRIES,
    REQUEUES,
    MANY_GROUPS,
    SOME_WITHOUT_GROUP,
    LONG_GROUPS,
    MIXED_TENANTS,
    TENANTS_IN_BLOCKS,
    LAST_VALUES,
    PEEKS,
    REPAIRS
  }

  private static final QueueRef QUEUE = new QueueRef(1, SimRaft.SHARD);
  private static final String LETTER = "dead letter ";
  private static final int MESSAGES = 10_000;
  private static final int SPREAD_MS = 1_000;
  private static final int STEP_MS = 10;
  private static final int FLIPS = 3;

  /** A damaged record is read whole before it is repaired. */
  private static final long BYTES_FOR_A_FLIP = 1 << 20;

  @TempDir private Path folder;
  private final ArrayDeque<Runnable> diskTasks = new ArrayDeque<>();
  private final Map<Long, Message> published = new HashMap<>();
  private final List<Long> received = new ArrayList<>();
  private final List<Worker> workers = new ArrayList<>();
  private Random random;
  private SteppedShard shard;
  private ShardClient client;
  private DiskPages pages;
  private long nowMs = 1;
  private long readBytes;
  private long diskTrips;
  private int repairs;
  private long receivedBytes;

  static Stream<Arguments> ordersAndSeeds() {
    return Arrays.stream(Order.values())
        .flatMap(order -> Stream.of(1, 2).map(seed -> Arguments.of(order, seed)));
  }

  @ParameterizedTest
  @MethodSource("ordersAndSeeds")
  void aMessageCostsAboutItsOwnBytes(Order order, int seed) throws IOException {
    random = new Random(seed);
    shard = new SteppedShard(Set.of(1), false, this::onEvent, 0, this);
    client = shard.frontend(1).client;
    boolean isRough = seed % 2 == 0;
    List<Long> expected = fill(order, isRough && order != Order.EXPIRY);
    if (isRough) {
      flipBits();
    }
    received.clear();
    readBytes = diskTrips = receivedBytes = 0;

    drain(order, expected);

    assertThat(received.stream().sorted().toList()).isEqualTo(expected);
    assertThat(readBytes)
        .isBetween(receivedBytes / 2, 3 * receivedBytes + (isRough ? FLIPS * BYTES_FOR_A_FLIP : 0));
    if (expected.size() == MESSAGES) {
      assertThat(repairs > 0).as("has met damage").isEqualTo(isRough);
    }
    if (order != Order.PEEKS) {
      assertThat(diskTrips).as("reads are gathered").isLessThan(expected.size() / 20);
    }
  }

  /** Each read takes three steps, and in each step a hundred further messages fall due. */
  @Test
  void aSlowDiskKeepsUpWithMessagesThatFallDueAllTheTime() {
    random = new Random(1);
    shard = new SteppedShard(Set.of(1), false, this::onEvent, 0, this);
    client = shard.frontend(1).client;
    fill(Order.DELAYS, false);
    Worker worker = new Worker(MESSAGES);

    for (int step = 1; step <= SPREAD_MS / STEP_MS; step++) {
      passTimeWithoutDisk();
      if (step % 3 == 0) {
        runDisk();
        shard.settle();
      }
      worker.ack(MESSAGES);
    }

    assertThat(received.stream().filter(position -> position > 0).count())
        .isGreaterThan(MESSAGES * 9 / 10);
  }

  @Test
  void aMessageThatComesDuringAReadDoesNotOvertakeOneThatWasDue() {
    random = new Random(1);
    shard = new SteppedShard(Set.of(1), false, this::onEvent, 0, this);
    client = shard.frontend(1).client;
    fill(Order.DELAYS, false);
    Worker worker = new Worker(2 * MESSAGES);
    while (diskTasks.isEmpty()) {
      passTimeWithoutDisk();
    }
    for (int step = 0; step < SPREAD_MS / STEP_MS; step++) {
      passTimeWithoutDisk();
    }

    Enqueue.Builder later = enqueue(Order.PLAIN, MESSAGES + 1L);
    published.put(MESSAGES + 1L, later.getMessage());
    client.publish(later, 1, outcome -> {});
    for (int step = 0; step < 100; step++) {
      settle();
      worker.ack(MESSAGES);
    }

    assertThat(received).hasSize(MESSAGES + 1).endsWith(MESSAGES + 1L);
  }

  @Test
  void listsOfTenantsReadTheirNamesOneAfterTheOther() {
    random = new Random(1);
    shard = new SteppedShard(Set.of(1), false, this::onEvent, 0, this);
    client = shard.frontend(1).client;
    fill(Order.TENANTS_IN_BLOCKS, false);
    List<CompletableFuture<QueueTenants>> lists = new ArrayList<>();
    lists.add(client.requests().tenants(QUEUE, 100));
    shard.settle();
    int readsOfOne = diskTasks.size();
    assertThat(readsOfOne).isPositive();

    for (int i = 0; i < 5; i++) {
      lists.add(client.requests().tenants(QUEUE, 100));
    }
    shard.settle();
    assertThat(diskTasks).hasSize(readsOfOne);
    settle();
    for (CompletableFuture<QueueTenants> list : lists) {
      assertThat(list).isCompleted();
      assertThat(list.join().largest()).hasSize(100).allMatch(one -> one.name() != null);
    }
  }

  @AfterEach
  void closeFiles() {
    pages.close();
    runDisk();
  }

  // ---- the orders

  /** Returns the positions that are to arrive. */
  private List<Long> fill(Order order, boolean isShared) {
    shard.defineQueues(1, 2);
    shard.declareWith(
        switch (order) {
          case PRIORITIES -> Map.of("x-max-priority", 9);
          case EXPIRY -> Map.of("x-dead-letter-exchange", "dead");
          case MANY_GROUPS, SOME_WITHOUT_GROUP, LONG_GROUPS -> Map.of("x-message-groups", true);
          case MIXED_TENANTS, TENANTS_IN_BLOCKS -> Map.of("x-tenant-key", "routing-key");
          case LAST_VALUES -> Map.of("x-last-value", true);
          default -> Map.of();
        });
    shard.setTime(nowMs);
    shard.frontend(1).connect();
    Map<String, Long> lastOfKey = new HashMap<>();
    for (long position = 1; position <= MESSAGES; position++) {
      Enqueue.Builder enqueue = enqueue(order, position);
      published.put(position, enqueue.getMessage());
      lastOfKey.put(enqueue.getMessage().getRoutingKey(), position);
      client.publish(isShared ? enqueue.addQueueIds(2) : enqueue, 1, outcome -> {});
      if (position % 200 == 0) {
        settle();
      }
    }
    List<Long> all = LongStream.rangeClosed(1, MESSAGES).boxed().toList();
    return switch (order) {
      case LAST_VALUES -> lastOfKey.values().stream().sorted().toList();
      case RETRIES, REQUEUES -> giveBackSome(order == Order.RETRIES);
      case PEEKS, REPAIRS -> all.stream().filter(any -> random.nextInt(5) == 0).toList();
      default -> all;
    };
  }

  private Enqueue.Builder enqueue(Order order, long position) {
    String body = position + " " + "x".repeat(200 + random.nextInt(1_600));
    Enqueue.Builder enqueue = Enqueue.newBuilder().addQueueIds(1);
    enqueue
        .getMessageBuilder()
        .setRoutingKey(
            "key "
                + (order == Order.TENANTS_IN_BLOCKS
                    ? position / 100
                    : random.nextInt(MESSAGES / 3)))
        .setBody(ByteString.copyFromUtf8(body));
    return switch (order) {
      case PRIORITIES -> enqueue.setPriority(random.nextInt(10));
      case DELAYS -> enqueue.setDelayMs(1 + random.nextInt(SPREAD_MS));
      case EXPIRY -> enqueue.setTtlMs(1 + random.nextInt(SPREAD_MS));
      case MANY_GROUPS -> enqueue.setGroup(1 + random.nextInt(100));
      case SOME_WITHOUT_GROUP -> enqueue.setGroup(Math.max(0, random.nextInt(200) - 100));
      case LONG_GROUPS -> enqueue.setGroup(1 + position * 8 / MESSAGES);
      default -> enqueue;
    };
  }

  /** One consumer takes all messages, and gives a quarter of them back when it has left. */
  private List<Long> giveBackSome(boolean hasPause) {
    Worker greedy = new Worker(MESSAGES);
    settle();
    while (greedy.unacked.size() < MESSAGES) {
      greedy.handle.join().grant(0, greedy.takeBytes());
      settle();
    }
    greedy.handle.join().cancel();
    List<Long> returned = new ArrayList<>();
    for (long position : greedy.unacked) {
      long[] one = {position};
      if (random.nextInt(4) > 0) {
        client.ack(QUEUE, greedy.id(), one, true, outcome -> {});
        continue;
      }
      returned.add(position);
      long retryAtMs = hasPause ? nowMs + 1 + random.nextInt(SPREAD_MS) : 0;
      Feedback feedback = Feedback.newBuilder().setRetryAtMs(retryAtMs).build();
      client.giveBack(QUEUE, greedy.id(), one, false, feedback, outcome -> {});
    }
    settle();
    return returned;
  }

  private void drain(Order order, List<Long> expected) {
    if (order == Order.PEEKS) {
      List<Long> shuffled = new ArrayList<>(expected);
      Collections.shuffle(shuffled, random);
      shuffled.forEach(this::peek);
      return;
    }
    if (order == Order.REPAIRS) {
      peekChosen(expected);
      return;
    }
    for (int i = 0; i < 8 && order != Order.EXPIRY; i++) {
      workers.add(new Worker(50));
    }
    for (int step = 0; step < 2_000 && received.size() < expected.size(); step++) {
      passTime();
      workers.forEach(worker -> worker.ack(random.nextInt(50)));
    }
  }

  /** A damaged message is refused until it is repaired. */
  private void peek(long position) {
    for (int attempt = 0; attempt < 2; attempt++) {
      CompletableFuture<PeekResult> result =
          client.requests().peek(QUEUE, new PeekOptions(position, false, 1, 4_000), 1 << 20);
      settle();
      if (!result.isCompletedExceptionally()) {
        onDelivery(result.getNow(null).messages().get(0).getDelivery());
        return;
      }
    }
  }

  /** Reads as a repair does, and also asks for a message that the queue lacks. */
  private void peekChosen(List<Long> positions) {
    List<Long> chosen = Stream.concat(positions.stream(), Stream.of(MESSAGES + 1L)).toList();
    long next = 1;
    for (int request = 0; request < 20 && next > 0; request++) {
      PeekOptions options = new PeekOptions(next, false, 500, 4_000, chosen);
      CompletableFuture<PeekResult> result = client.requests().peek(QUEUE, options, 1 << 20);
      settle();
      if (!result.isCompletedExceptionally()) {
        result.getNow(null).messages().forEach(one -> onDelivery(one.getDelivery()));
        next = result.getNow(null).next();
      }
    }
  }

  // ---- clients

  private final class Worker implements DeliveryListener {
    final CompletableFuture<ConsumerHandle> handle;
    final ArrayDeque<Long> unacked = new ArrayDeque<>();
    private long bytes;

    Worker(int prefetch) {
      handle = client.consume(QUEUE, new ConsumerOptions(false, false, 0, prefetch), this);
    }

    long id() {
      return handle.join().id();
    }

    long takeBytes() {
      long taken = bytes;
      bytes = 0;
      return taken;
    }

    void ack(int max) {
      long[] positions =
          LongStream.generate(unacked::remove).limit(Math.min(max, unacked.size())).toArray();
      if (positions.length > 0) {
        client.ack(QUEUE, id(), positions, true, outcome -> {});
        handle.join().grant(positions.length, takeBytes());
      }
    }

    @Override
    public void onDeliveries(List<Delivery> deliveries) {
      for (Delivery delivery : deliveries) {
        unacked.add(delivery.getPosition());
        bytes += MessageSize.payload(delivery.getMessage());
        onDelivery(delivery);
      }
    }

    @Override
    public void onQueueDeleted() {
      throw new AssertionError("the queue is deleted");
    }
  }

  private void onDelivery(Delivery delivery) {
    onBody(delivery.getPosition(), delivery.getMessage().getBody());
  }

  private void onEvent(String event) {
    if (event.startsWith(LETTER)) {
      String body = event.substring(LETTER.length());
      onBody(Long.parseLong(body.substring(0, body.indexOf(' '))), ByteString.copyFromUtf8(body));
    }
  }

  /**
   * A listener's exception would not reach the test, so a wrong body counts as a wrong position.
   */
  private void onBody(long position, ByteString body) {
    received.add(body.equals(published.get(position).getBody()) ? position : -position);
    receivedBytes += body.size();
  }

  // ---- time and the disk

  private void passTime() {
    passTimeWithoutDisk();
    settle();
  }

  private void passTimeWithoutDisk() {
    nowMs += STEP_MS;
    shard.setTime(nowMs);
    shard.timeouts().stream().filter(ms -> ms <= 2 * SPREAD_MS).sorted().forEach(shard::endTimeout);
    shard.settle();
  }

  private void settle() {
    do {
      shard.settle();
    } while (runDisk());
  }

  private boolean runDisk() {
    if (diskTasks.isEmpty()) {
      return false;
    }
    long before = bytesReadByThisThread();
    while (!diskTasks.isEmpty()) {
      diskTasks.remove().run();
      diskTrips++;
    }
    readBytes += bytesReadByThisThread() - before;
    return true;
  }

  private static long bytesReadByThisThread() {
    try {
      String line = Files.readAllLines(Path.of("/proc/thread-self/io")).get(0);
      return Long.parseLong(line.substring("rchar: ".length()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void flipBits() throws IOException {
    List<Path> files = DurableFiles.list(folder).stream().sorted().toList();
    for (int i = 0; i < FLIPS; i++) {
      try (RandomAccessFile file =
          new RandomAccessFile(files.get(random.nextInt(files.size())).toFile(), "rw")) {
        long at = random.nextLong(file.length());
        file.seek(at);
        int flipped = file.read() ^ (1 << random.nextInt(Byte.SIZE));
        file.seek(at);
        file.write(flipped);
      }
    }
  }

  @Override
  public PageBudget budget() {
    return new PageBudget(
        SettingValues.DEFAULTS.with(PagingSettings.PAGE_OUT_BYTES, 2L << 20), () -> 1);
  }

  @Override
  public Pages open(Executor owner) {
    pages = new DiskPages(folder, null, diskTasks::add, owner);
    return pages;
  }

  @Override
  public Map<Long, Message> fetch(List<Long> positions) {
    repairs++;
    return positions.stream().collect(Collectors.toMap(position -> position, published::get));
  }
}
