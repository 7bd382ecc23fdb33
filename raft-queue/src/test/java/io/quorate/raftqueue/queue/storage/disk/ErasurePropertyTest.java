package io.quorate.raftqueue.queue.storage.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Erasure;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Purge;
import io.quorate.log.v1.Run;
import io.quorate.log.v1.TrashChange;
import io.quorate.log.v1.TrashLabel;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.queue.ApplyListener;
import io.quorate.raftqueue.queue.Erasures;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.shard.ShardSnapshot;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Removes messages at random, with late I/O and restarts, and searches real page files. */
class ErasurePropertyTest {
  private static final Pattern BODY = Pattern.compile("<<\\d+>>");
  private static final List<Long> QUEUES = List.of(1L, 2L, 3L);

  private record Place(long queue, long position) {}

  private record Entry(long queue, NavigableMap<Long, String> bodies) {}

  @TempDir Path directory;
  private final Deque<Runnable> io = new ArrayDeque<>();
  private final Deque<Runnable> callbacks = new ArrayDeque<>();
  private Path pages;
  private ShardState state;
  private Random random = new Random(1);
  private int level = Release.LEVEL_5;
  private int counter;

  // The model.
  private final Map<Long, NavigableMap<Long, String>> queues = new TreeMap<>();
  private final NavigableMap<Long, Entry> trash = new TreeMap<>();
  private final Set<Place> erased = new HashSet<>();
  private long lastEntry;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("quorate.simulation.seeds", 25));
  }

  private void create() {
    state = new ShardState(open(null));
    for (long id : QUEUES) {
      queues.put(id, new TreeMap<>());
      apply(Operation.newBuilder().setCreateQueue(CreateQueue.newBuilder().setQueueId(id)));
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void noPageFileKeepsWhatWasRemovedBeforeAnErasure(long seed) throws IOException {
    random = new Random(seed);
    create();
    for (int round = 0; round < 3; round++) {
      for (int step = 0; step < 60; step++) {
        change();
        if (random.nextInt(30) == 0) {
          restart();
        }
      }
      Set<String> removed = new HashSet<>();
      LongStream.rangeClosed(1, counter).forEach(number -> removed.add("<<" + number + ">>"));
      queues.values().forEach(queue -> queue.values().forEach(removed::remove));
      trash.values().forEach(entry -> entry.bodies().values().forEach(removed::remove));

      erase();

      assertThat(storedBodies()).filteredOn(removed::contains).isEmpty();
      queues.forEach((id, bodies) -> assertHas(state.queue(id).messages(), bodies));
      trash.forEach((at, entry) -> assertHas(state.trash().entry(at).messages(), entry.bodies()));
      assertErasuresNameThePlaces();
    }
  }

  @Test
  void theOldestErasuresGiveWayAndLeaveTheirTime() throws IOException {
    create();
    purgeForEver(1);
    long first = state.erasures().last();
    for (int i = 0; i < 20_000; i++) {
      purgeForEver(2);
    }
    restart();

    assertThat(state.erasures().after(0)).hasSize(20_000);
    assertThat(state.erasures().forgotten()).isEqualTo(first).isPositive();
  }

  @Test
  void belowLevel5TheStateHasNoErasures() {
    level = Release.LEVEL_4;
    create();
    publish();
    purgeForEver(1);

    assertThat(state.erasures().last()).isZero();
  }

  private DiskPages open(@Nullable Path attachments) {
    pages = directory.resolve("pages" + ++counter);
    return new DiskPages(pages, attachments, io::add, callbacks::add, 20_000, 4, file -> {});
  }

  private void apply(Operation.Builder operation) {
    Batch.Builder batch = Batch.newBuilder().setLevel(level).setTimeMs(1_000);
    state.apply(
        batch.addRuns(Run.newBuilder().addOperations(operation)).build(), ApplyListener.NONE);
  }

  private void change() {
    long queue = QUEUES.get(random.nextInt(QUEUES.size()));
    switch (random.nextInt(16)) {
      case 0, 1, 2, 3 -> publish();
      case 4, 5 -> remove(queue, random.nextBoolean());
      case 6 -> purgeToTrash(queue);
      case 7 -> purgeForEver(queue);
      case 8 -> drop();
      case 9 -> state.store().writeForSnapshot(10_000, () -> {});
      case 10, 11, 12 -> state.store().pageOut(0);
      default -> runSome(random.nextBoolean() ? io : callbacks);
    }
  }

  private void runSome(Deque<Runnable> tasks) {
    for (int left = random.nextInt(5); left > 0 && !tasks.isEmpty(); left--) {
      tasks.remove().run();
    }
  }

  private void settle() {
    while (!io.isEmpty() || !callbacks.isEmpty()) {
      runSome(io);
      runSome(callbacks);
    }
  }

  private void publish() {
    for (int left = random.nextInt(60); left > 0; left--) {
      List<Long> ids = new ArrayList<>(QUEUES);
      ids.removeIf(id -> random.nextInt(3) == 0);
      String body = "<<" + ++counter + ">>";
      ids.forEach(id -> queues.get(id).put(state.queue(id).nextPosition(), body));
      Message.Builder message = Message.newBuilder().setBody(ByteString.copyFromUtf8(body));
      apply(
          Operation.newBuilder()
              .setEnqueue(Enqueue.newBuilder().addAllQueueIds(ids).setMessage(message)));
    }
  }

  private List<Long> someOf(long queue) {
    return queues.get(queue).keySet().stream().filter(any -> random.nextInt(20) == 0).toList();
  }

  private void remove(long queue, boolean isForever) {
    List<Long> positions = someOf(queue);
    DeliveredMessages.Builder ack =
        DeliveredMessages.newBuilder().setQueueId(queue).addAllPositions(positions);
    if (isForever) {
      ack.setCause(DeliveredMessages.Cause.DELETED).getDisposalBuilder().setIsForever(true);
      positions.forEach(position -> erased.add(new Place(queue, position)));
    }
    positions.forEach(queues.get(queue)::remove);
    apply(Operation.newBuilder().setAck(ack));
  }

  /** Returns what it has removed. */
  private NavigableMap<Long, String> purge(long queue, boolean isForever) {
    List<Long> unacked = someOf(queue);
    NavigableMap<Long, String> purged = new TreeMap<>(queues.get(queue));
    unacked.forEach(purged::remove);
    queues.get(queue).keySet().retainAll(unacked);
    TrashLabel.Builder label =
        TrashLabel.newBuilder().setDisposal(Disposal.newBuilder().setIsForever(isForever));
    label.getQueueBuilder().setId(queue);
    apply(
        Operation.newBuilder()
            .setPurge(
                Purge.newBuilder()
                    .setQueueId(queue)
                    .setUpToPosition(state.queue(queue).nextPosition() - 1)
                    .addAllExceptPositions(unacked)
                    .setLabel(label)));
    return purged;
  }

  private void purgeToTrash(long queue) {
    long before = state.erasures().last();
    NavigableMap<Long, String> purged = purge(queue, false);
    if (!purged.isEmpty()) {
      trash.put(++lastEntry, new Entry(queue, purged));
    }
    assertThat(state.erasures().last()).isEqualTo(before);
  }

  private void purgeForEver(long queue) {
    purge(queue, true).keySet().forEach(position -> erased.add(new Place(queue, position)));
  }

  private void drop() {
    Map.Entry<Long, Entry> oldest = trash.pollFirstEntry();
    if (oldest != null) {
      Entry entry = oldest.getValue();
      entry.bodies().keySet().forEach(position -> erased.add(new Place(entry.queue(), position)));
      apply(
          Operation.newBuilder()
              .setTrash(TrashChange.newBuilder().addNumbers(oldest.getKey()).setDrop(true)));
    }
  }

  private void restart() throws IOException {
    settle();
    Path attachments = directory.resolve("files" + ++counter);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ShardSnapshot snapshot = ShardSnapshot.capture(state, 1)) {
      snapshot.write(bytes);
      snapshot.attach(attachments.toString());
    }
    state.store().pages().close();
    settle();
    state =
        ShardSnapshot.read(
            new ByteArrayInputStream(bytes.toByteArray()), open(attachments), any -> {});
  }

  /** The queues go on changing meanwhile, and each plan has little room. */
  private void erase() {
    MessageStore store = state.store();
    store.beginErasure();
    for (int steps = 0; store.erasure() == MessageStore.Erasure.UNFINISHED; steps++) {
      assertThat(steps).isLessThan(10_000);
      if (!store.isCompacting()) {
        store.planCompaction(new Pages.Room(40_000, Long.MAX_VALUE, false, 0));
      }
      store.compact();
      runSome(io);
      runSome(callbacks);
      if (random.nextInt(3) == 0) {
        change();
      }
    }
    settle();
    assertThat(store.erasure()).isEqualTo(MessageStore.Erasure.COMPLETE);
  }

  private Set<String> storedBodies() throws IOException {
    Set<String> bodies = new TreeSet<>();
    for (Path file : DurableFiles.list(pages)) {
      BODY.matcher(Files.readString(file, ISO_8859_1))
          .results()
          .forEach(found -> bodies.add(found.group()));
    }
    return bodies;
  }

  private void assertHas(QueueMessages messages, NavigableMap<Long, String> bodies) {
    Map<Long, String> found = new TreeMap<>();
    state
        .store()
        .peek(
            messages,
            List.copyOf(bodies.keySet()),
            (position, message) -> found.put(position, message.getBody().toStringUtf8()) == null,
            () -> {});
    settle();
    assertThat(found).isEqualTo(bodies);
  }

  private void assertErasuresNameThePlaces() {
    Set<Place> named = new HashSet<>();
    for (Erasure erasure : state.erasures().after(0)) {
      for (Erasures.Span gone : state.erasures().goneOf(erasure)) {
        LongStream.rangeClosed(gone.first(), gone.last())
            .forEach(position -> named.add(new Place(erasure.getQueueId(), position)));
      }
    }
    List<Entry> kept = new ArrayList<>(trash.values());
    queues.forEach((id, bodies) -> kept.add(new Entry(id, bodies)));
    assertThat(erased).allMatch(named::contains);
    for (Entry entry : kept) {
      assertThat(entry.bodies().keySet())
          .noneMatch(position -> named.contains(new Place(entry.queue(), position)));
    }
  }
}
