package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CloseQueue;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.DeleteQueue;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Producer;
import io.quorate.log.v1.Purge;
import io.quorate.log.v1.Run;
import io.quorate.log.v1.SetTrashLabel;
import io.quorate.log.v1.StoredQueue;
import io.quorate.log.v1.TrashChange;
import io.quorate.log.v1.TrashLabel;
import io.quorate.log.v1.TrashRestore;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.MemoryPages;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.StoredMessages;
import io.quorate.raftqueue.shard.ShardSnapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares the trash with lists. One replica keeps all in memory, and the other pages at random,
 * with late I/O and restarts.
 */
class TrashPropertyTest {

  @TempDir Path directory;

  private final Deque<Runnable> io = new ArrayDeque<>();
  private final ShardState plain = new ShardState();
  private ShardState paged = new ShardState(pages(null));

  // The model: bodies by their positions.
  private final NavigableMap<Long, NavigableMap<Long, String>> queues = new TreeMap<>();
  private final NavigableMap<Long, NavigableMap<Long, String>> entries = new TreeMap<>();
  private final Map<Long, Set<Long>> letters = new HashMap<>();

  /** The entry that takes single messages, by their queue and cause. */
  private final Map<List<Object>, Long> open = new HashMap<>();

  private final Map<Long, Long> taken = new HashMap<>();
  private final Map<Long, Long> openedMs = new HashMap<>();
  private int level;
  private long timeMs = 1;
  private long lastQueue;
  private long lastEntry;
  private Random random;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("quorate.simulation.seeds", 25));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void keepsExactlyWhatWasRemoved(long seed) throws IOException {
    random = new Random(seed);
    level = seed % 4 == 0 ? 4 : 5;
    create();
    create();
    for (int step = 0; step < 120; step++) {
      long queue = any(queues.keySet());
      switch (random.nextInt(level == 4 ? 14 : 22)) {
        case 0, 1, 2, 3 ->
            publish(random.nextBoolean() ? List.of(queue) : List.copyOf(queues.keySet()));
        case 4 -> reject(queue);
        case 5, 6 -> purge(queue);
        case 7 -> delete(queue);
        case 8 -> changeEntry();
        case 9 -> restart(step);
        case 10 -> compare();
        case 14, 15, 16, 17 -> reachDeliveryLimit(queue);
        case 18 -> loseLetters(queue);
        case 19 -> reuseNumber(queue);
        case 20 -> timeMs += random.nextLong(ShardTrash.PERIOD_MS);
        default -> page(queue);
      }
      assertThat(paged.digest()).isEqualTo(plain.digest());
      assertThat(paged.messageCount())
          .isEqualTo(paged.ledger().balance())
          .isEqualTo(queues.values().stream().mapToLong(Map::size).sum());
    }
    compare();
    assertThat(lastEntry).isPositive();

    queues
        .keySet()
        .forEach(
            id ->
                apply(
                    Operation.newBuilder()
                        .setDeleteQueue(DeleteQueue.newBuilder().setQueueId(id))));
    apply(
        Operation.newBuilder()
            .setTrash(TrashChange.newBuilder().addAllNumbers(entries.keySet()).setDrop(true)));
    finishIo();
    assertThat(paged.digest()).isEqualTo(new ShardState().digest());
    assertThat(
            List.of(
                paged.residentBytes(),
                plain.residentBytes(),
                paged.store().pagedBytes(),
                paged.store().pages().usedBytes()))
        .containsOnly(0L);
  }

  private Batch batchOf(Operation.Builder operation) {
    return Batch.newBuilder()
        .setLevel(level)
        .setTimeMs(timeMs)
        .addRuns(Run.newBuilder().addOperations(operation))
        .build();
  }

  private void apply(Operation.Builder operation) {
    Batch batch = batchOf(operation);
    plain.apply(batch, ApplyListener.NONE);
    paged.apply(batch, ApplyListener.NONE);
  }

  private long any(Set<Long> numbers) {
    return List.copyOf(numbers).get(random.nextInt(numbers.size()));
  }

  private List<Long> someOf(long queue) {
    return queues.get(queue).keySet().stream().filter(at -> random.nextInt(200) == 0).toList();
  }

  private void create() {
    queues.put(++lastQueue, new TreeMap<>());
    letters.put(lastQueue, new HashSet<>());
    apply(Operation.newBuilder().setCreateQueue(CreateQueue.newBuilder().setQueueId(lastQueue)));
    if (level >= 5) {
      SetTrashLabel.Builder set = SetTrashLabel.newBuilder().setQueueId(lastQueue);
      apply(
          Operation.newBuilder()
              .setSetTrashLabel(set.setLabel(label(lastQueue).build().toByteString())));
    }
  }

  private void publish(List<Long> ids) {
    for (int left = random.nextInt(400); left > 0; left--) {
      String body = Integer.toString(random.nextInt());
      ids.forEach(id -> queues.get(id).put(plain.queue(id).nextPosition(), body));
      apply(
          Operation.newBuilder()
              .setEnqueue(
                  Enqueue.newBuilder()
                      .addAllQueueIds(ids)
                      .setMessage(Message.newBuilder().setBody(ByteString.copyFromUtf8(body)))));
    }
  }

  private void reject(long queue) {
    List<Long> positions = someOf(queue);
    letters.get(queue).addAll(positions);
    proposeLetters(queue, positions);
  }

  private void proposeLetters(long queue, List<Long> positions) {
    apply(
        Operation.newBuilder()
            .setDrop(
                Drop.newBuilder()
                    .setQueueId(queue)
                    .addAllPositions(positions)
                    .setDeadLetter(true)));
  }

  /** It drops a few messages in any order, or a long run of them. */
  private void reachDeliveryLimit(long queue) {
    List<Long> positions =
        new ArrayList<>(
            random.nextInt(3) == 0
                ? queues.get(queue).keySet().stream().limit(random.nextInt(600)).toList()
                : someOf(queue));
    positions.removeAll(letters.get(queue));
    if (random.nextBoolean()) {
      Collections.shuffle(positions, random);
    }
    positions.forEach(at -> collect(queue, Exit.DELIVERY_LIMIT, queues.get(queue).remove(at)));
    Drop.Builder drop = Removal.DELIVERY_LIMIT.toDrop(queue).addAllPositions(positions);
    Operation.Builder operation = Operation.newBuilder().setDrop(drop);
    plain.apply(batchOf(operation), ApplyListener.NONE);
    // A replica that is behind must not give up what the leader has in its trash.
    paged.store().shed(plain.store().kept());
    assertThat(paged.store().shedBytes()).isZero();
    paged.apply(batchOf(operation), ApplyListener.NONE);
    apply(operation);
  }

  private void loseLetters(long queue) {
    for (long at : new TreeSet<>(letters.get(queue))) {
      collect(queue, Exit.DEAD_LETTER_UNROUTABLE, queues.get(queue).remove(at));
      apply(
          Operation.newBuilder()
              .setAck(
                  DeliveredMessages.newBuilder()
                      .setQueueId(queue)
                      .addPositions(at)
                      .setCause(DeliveredMessages.Cause.UNROUTABLE)));
    }
    letters.get(queue).clear();
  }

  /** Only what a client has numbered may be a new message. */
  private void reuseNumber(long queue) {
    Producer.Builder producer =
        Producer.newBuilder().setName("p" + random.nextLong()).setSequence(1);
    queues.get(queue).put(plain.queue(queue).nextPosition(), "first");
    collect(queue, Exit.NUMBER_REUSED, "second");
    for (String body : List.of("first", "second", "sent again")) {
      apply(
          Operation.newBuilder()
              .setEnqueue(
                  Enqueue.newBuilder()
                      .addQueueIds(queue)
                      .setProducer(producer.setIsClient(!body.equals("sent again")))
                      .setMessage(Message.newBuilder().setBody(ByteString.copyFromUtf8(body)))));
    }
  }

  private void collect(long queue, Exit exit, String body) {
    Long number = open.get(List.of(queue, exit));
    if (number == null
        || !entries.containsKey(number)
        || timeMs - openedMs.get(number) >= ShardTrash.PERIOD_MS) {
      number = ++lastEntry;
      open.put(List.of(queue, exit), number);
      openedMs.put(number, timeMs);
      entries.put(number, new TreeMap<>());
    }
    entries.get(number).put(taken.merge(number, 1L, Long::sum), body);
  }

  private static TrashLabel.Builder label(long queue) {
    return TrashLabel.newBuilder().setQueue(StoredQueue.newBuilder().setId(queue));
  }

  private void purge(long queue) {
    long upTo = plain.queue(queue).nextPosition() - 1 - random.nextInt(3);
    List<Long> unacked = someOf(queue);
    boolean isKept = random.nextInt(5) > 0;
    remove(queue, upTo, unacked, isKept);
    Purge.Builder purge =
        Purge.newBuilder()
            .setQueueId(queue)
            .setUpToPosition(upTo)
            .addAllExceptPositions(unacked)
            .setKeepsLetters(true);
    apply(Operation.newBuilder().setPurge(isKept ? purge.setLabel(label(queue)) : purge));
  }

  private void delete(long queue) {
    boolean isForever = random.nextInt(4) == 0;
    if (isForever || random.nextBoolean()) {
      apply(
          Operation.newBuilder()
              .setCloseQueue(
                  CloseQueue.newBuilder()
                      .setQueueId(queue)
                      .setDisposal(Disposal.newBuilder().setIsForever(isForever))));
      proposeLetters(queue, someOf(queue)); // a closed queue keeps these messages for the trash
    }
    if (level >= 5) {
      letters.get(queue).clear(); // the trash takes them too
    }
    remove(queue, Long.MAX_VALUE, List.of(), !isForever);
    queues.remove(queue);
    Operation.Builder delete =
        Operation.newBuilder()
            .setDeleteQueue(DeleteQueue.newBuilder().setQueueId(queue).setLabel(label(queue)));
    apply(delete);
    apply(delete); // as the next leader may
    create();
  }

  private void remove(long queue, long upTo, List<Long> unacked, boolean isKept) {
    NavigableMap<Long, String> removed = new TreeMap<>(queues.get(queue).headMap(upTo, true));
    removed.keySet().removeIf(at -> unacked.contains(at) || letters.get(queue).contains(at));
    queues.get(queue).keySet().removeAll(removed.keySet());
    if (isKept && !removed.isEmpty()) {
      entries.put(++lastEntry, removed);
    }
  }

  private void changeEntry() {
    long number = 1 + random.nextInt((int) lastEntry + 1);
    NavigableMap<Long, String> entry = entries.getOrDefault(number, new TreeMap<>());
    TrashChange.Builder change = TrashChange.newBuilder().addNumbers(number);
    switch (entry.isEmpty() ? 0 : random.nextInt(4)) {
      case 0 -> {
        change.setDrop(true);
        entries.remove(number);
      }
      case 1 -> {
        change.setYield("no room");
        entry.clear();
      }
      default -> {
        open.values().remove(number);
        TrashRestore.Builder restore = TrashRestore.newBuilder().setTargetId(1);
        apply(Operation.newBuilder().setTrash(change.clone().setRestore(restore)));
        change.setRestoredUpTo(any(entry.keySet()));
        entry.headMap(change.getRestoredUpTo(), true).clear();
      }
    }
    apply(Operation.newBuilder().setTrash(change));
    apply(Operation.newBuilder().setTrash(change));
  }

  // ---- storage

  private MemoryPages pages(Path source) {
    return new MemoryPages(io::add, io::add, source, () -> false, () -> false, () -> false);
  }

  private void finishIo() {
    while (!io.isEmpty()) {
      io.remove().run();
    }
  }

  /** It leaves reads and writes in flight for the next operations. */
  private void page(long queue) {
    finishIo();
    someOf(queue)
        .forEach(
            at ->
                paged
                    .store()
                    .load(paged.queue(queue).messages(), at, StoredMessages.after(at), () -> {}));
    paged.store().compact();
    for (int left = random.nextInt(10); left > 0; left--) {
      paged.store().pageOut(0);
    }
  }

  private void restart(int step) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Path files = directory.resolve("snapshot" + step);
    try (ShardSnapshot snapshot = ShardSnapshot.capture(paged, step)) {
      snapshot.write(out);
      snapshot.attach(files.toString());
    }
    io.clear();
    paged =
        ShardSnapshot.read(new ByteArrayInputStream(out.toByteArray()), pages(files), state -> {});
  }

  private void compare() {
    // A replica that is behind gives up what the leader no longer has, which must be nothing here.
    paged.store().shed(plain.store().kept());
    assertThat(paged.store().shedBytes()).isZero();
    for (ShardState state : List.of(plain, paged)) {
      queues.forEach(
          (id, expected) ->
              assertThat(read(state, state.queue(id).messages())).isEqualTo(expected));
      Map<Long, Map<Long, String>> found = new TreeMap<>();
      state
          .trash()
          .entries()
          .forEach(entry -> found.put(entry.record().getNumber(), read(state, entry.messages())));
      assertThat(found).isEqualTo(entries);
      assertThat(state.trash().summaries())
          .map(one -> (int) one.getRemaining())
          .isEqualTo(entries.values().stream().map(Map::size).toList());
    }
  }

  private Map<Long, String> read(ShardState state, QueueMessages messages) {
    Map<Long, String> bodies = new TreeMap<>();
    List<Long> positions =
        Stream.iterate(messages.firstFrom(0), at -> at >= 0, at -> messages.firstFrom(at + 1))
            .toList();
    state
        .store()
        .peek(
            messages,
            positions,
            (at, message) -> bodies.put(at, message.getBody().toStringUtf8()) == null,
            () -> {});
    finishIo();
    return bodies;
  }
}
