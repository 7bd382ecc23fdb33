package io.quorate.raftqueue.queue.storage.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.DeleteQueue;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.log.v1.Purge;
import io.quorate.log.v1.Run;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.ApplyListener;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.queue.storage.QueuedMessage;
import io.quorate.raftqueue.queue.storage.StoredMessages;
import io.quorate.raftqueue.shard.ShardSnapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Page files on a real disk. I/O is done at once. */
class DiskPagesTest {

  private static final int FILE_BYTES = 64 << 10;
  private static final int OPEN_FILES = 2;
  private static final int BODY = 1_000;

  /** Messages in a chunk. */
  private static final int CHUNK = 256;

  @TempDir private Path folder;
  private Path pages;
  private DiskPages store;
  private ShardState state;
  private final List<String> damage = new ArrayList<>();
  private int restored;
  private boolean diskFails;

  @BeforeEach
  void open() {
    pages = folder.resolve("pages");
    store = store(pages, null);
    state = new ShardState(store);
    watchDamage();
    apply(Operation.newBuilder().setCreateQueue(CreateQueue.newBuilder().setQueueId(1)));
    apply(Operation.newBuilder().setCreateQueue(CreateQueue.newBuilder().setQueueId(2)));
  }

  private DiskPages store(Path directory, @Nullable Path source) {
    return new DiskPages(
        directory, source, Runnable::run, Runnable::run, FILE_BYTES, OPEN_FILES, this::force);
  }

  private void force(FileChannel channel) throws IOException {
    if (diskFails) {
      throw new IOException("Input/output error");
    }
    channel.force(true);
  }

  private void watchDamage() {
    state
        .store()
        .setDamageListener(
            (queue, first, positions, failure) ->
                damage.add(queue + " from " + first + " " + positions.size() + ": " + failure));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void apply(Operation.Builder operation) {
    state.apply(
        Batch.newBuilder().setLevel(1).addRuns(Run.newBuilder().addOperations(operation)).build(),
        ApplyListener.NONE);
  }

  private static ByteString body(int number) {
    byte[] bytes = new byte[BODY];
    new Random(number).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private static Message stored(int number) {
    return Message.newBuilder().setBody(body(number)).build();
  }

  private void publish(int number, Long... queues) {
    apply(
        Operation.newBuilder()
            .setEnqueue(
                Enqueue.newBuilder().addAllQueueIds(List.of(queues)).setMessage(stored(number))));
  }

  private void ack(long queue, long position) {
    apply(
        Operation.newBuilder()
            .setAck(DeliveredMessages.newBuilder().setQueueId(queue).addPositions(position)));
  }

  private void pageEverything() {
    while (state.store().pageableBytes() > 0) {
      assertThat(state.store().pageOut(0)).isTrue();
    }
  }

  private void compact() {
    state.store().planCompaction(new Pages.Room(Long.MAX_VALUE, Long.MAX_VALUE, false, 0));
    for (int i = 0; i < 1_000; i++) {
      state.store().compact();
    }
  }

  private static List<Path> files(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return List.of();
    }
    try (Stream<Path> list = Files.list(directory)) {
      return list.sorted().toList();
    }
  }

  private ByteString read(long queue, long position) {
    QueuedMessage message = load(queue, position);
    assertThat(message).isNotNull();
    return message.message().getBody();
  }

  private @Nullable QueuedMessage load(long queue, long position) {
    QueueState found = state.queue(queue);
    assertThat(found).isNotNull();
    assertThat(found.messages().has(position)).isTrue();
    state.store().load(found.messages(), position, StoredMessages.ALONE, () -> {});
    return found.messages().get(position);
  }

  /** Restores the state from a snapshot, with new pages. */
  private void restart() throws IOException {
    Path attachments = folder.resolve("attached" + ++restored);
    byte[] manifest = snapshot(ShardSnapshot.capture(state, 1), attachments);
    restore(manifest, attachments);
  }

  private static byte[] snapshot(ShardSnapshot snapshot, Path attachments) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (snapshot) {
      snapshot.write(out);
      snapshot.attach(attachments.toString());
    }
    return out.toByteArray();
  }

  private void restore(byte[] manifest, Path attachments) throws IOException {
    store.close();
    assertThat(files(pages)).isEmpty();
    pages = folder.resolve("pages" + restored);
    store = store(pages, attachments);
    state =
        ShardSnapshot.read(
            new ByteArrayInputStream(manifest),
            store,
            restoring -> {
              if (restoring.store().pageableBytes() > 20_000) {
                assertThat(restoring.store().pageOutNow(0)).isTrue();
              }
            });
    watchDamage();
  }

  @Test
  void readsPagedMessagesAndDeletesUnusedFiles() throws IOException {
    for (int i = 1; i <= 2_000; i++) {
      publish(i, 1L);
    }
    pageEverything();
    assertThat(files(pages).size()).isBetween(6, 30);
    assertThat(state.store().residentBytes()).isLessThan(2_000 * 3);
    for (int i = 1; i <= 2_000; i++) {
      assertThat(read(1, i)).isEqualTo(body(i));
      ack(1, i);
    }
    assertThat(files(pages)).isEmpty();
    assertThat(store.fileCount()).isZero();
    assertThat(state.store().residentBytes()).isZero();
  }

  @Test
  void countsAtMostEightResidentBytesForEachTimeOfAPagedMessage() {
    long plain = pageOutBacklog(Placement.newBuilder());
    long times = 8L * 4 * CHUNK;

    assertThat(pageOutBacklog(Placement.newBuilder().setExpiresAtMs(2)))
        .isBetween(plain + 1, plain + times);
    assertThat(pageOutBacklog(Placement.newBuilder().setReadyAtMs(1)))
        .isBetween(plain + 1, plain + times);
    assertThat(pageOutBacklog(Placement.newBuilder().setReadyAtMs(1).setExpiresAtMs(2)))
        .isBetween(plain + 2, plain + 2 * times);
  }

  /** Publishes four chunks and pages them out. Returns the resident bytes that they add. */
  private long pageOutBacklog(Placement.Builder placement) {
    long before = state.store().residentBytes();
    for (int i = 1; i <= 4 * CHUNK; i++) {
      apply(
          Operation.newBuilder()
              .setEnqueue(
                  Enqueue.newBuilder()
                      .addQueueIds(1)
                      .addPlacements(placement)
                      .setMessage(stored(i))));
    }
    pageEverything();
    return state.store().residentBytes() - before;
  }

  @Test
  void acksPurgesAndDeletesWithoutReading() throws IOException {
    for (int i = 1; i <= 3_000; i++) {
      publish(i, (long) (1 + i % 2));
    }
    pageEverything();
    for (Path file : files(pages)) {
      Files.write(file, new byte[0]); // a read would fail
    }
    for (int i = 1; i <= 400; i++) {
      ack(1, i);
    }
    apply(
        Operation.newBuilder()
            .setPurge(
                Purge.newBuilder().setQueueId(1).setUpToPosition(1_499).addExceptPositions(700)));
    assertThat(state.queue(1).messages().count()).isEqualTo(2);
    ack(1, 700);
    ack(1, 1_500);
    apply(Operation.newBuilder().setDeleteQueue(DeleteQueue.newBuilder().setQueueId(2)));
    assertThat(files(pages)).isEmpty();
    assertThat(state.store().pagedMessages()).isZero();
    assertThat(state.store().pagedBytes()).isZero();
    assertThat(state.store().residentBytes()).isZero();
    assertThat(damage).isEmpty();
  }

  @Test
  void writesASharedMessageOnceAndKeepsItUntilTheLastAck() throws IOException {
    for (int i = 1; i <= 20; i++) {
      publish(i, 1L, 2L);
    }
    pageEverything();
    assertThat(store.usedBytes()).isBetween(20_000L, 21_000L);
    for (int i = 1; i <= 20; i++) {
      ack(1, i);
      assertThat(read(2, i)).isEqualTo(body(i));
    }
    restart();
    pageEverything();
    assertThat(files(pages)).hasSize(1);
    assertThat(read(2, 13)).isEqualTo(body(13));
    apply(Operation.newBuilder().setDeleteQueue(DeleteQueue.newBuilder().setQueueId(2)));
    assertThat(files(pages)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeliveryAfterARestartLoadsOneLargeMessage(boolean isShared) throws IOException {
    ByteString large = ByteString.copyFrom(new byte[400_000]);
    Enqueue.Builder enqueue =
        Enqueue.newBuilder()
            .addAllQueueIds(isShared ? List.of(1L, 2L) : List.of(1L))
            .setMessage(Message.newBuilder().setBody(large));
    for (int i = 0; i < 5; i++) {
      apply(Operation.newBuilder().setEnqueue(enqueue));
    }
    pageEverything();
    restart();

    assertThat(read(1, 1)).isEqualTo(large);
    assertThat(state.store().pageableBytes()).isLessThan(2L * large.size());
  }

  @Test
  void detectsAndRepairsAFlippedBit() throws IOException {
    for (int i = 1; i <= 600; i++) {
      publish(i, i % 7 == 0 ? new Long[] {1L, 2L} : new Long[] {1L});
    }
    pageEverything();
    Random random = new Random(1);
    for (Path file : files(pages)) {
      byte[] bytes = Files.readAllBytes(file);
      bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, bytes);
    }
    int missing = 0;
    for (int i = 1; i <= 600; i++) {
      QueuedMessage message = load(1, i);
      if (message == null) {
        missing++;
      } else {
        assertThat(message.message().getBody()).isEqualTo(body(i));
      }
    }
    assertThat(missing).isPositive();
    assertThat(damage).isNotEmpty().allMatch(text -> text.contains("page file " + pages));

    // A snapshot has the damaged files as they are.
    restart();
    Map<Long, Message> messages = new HashMap<>();
    for (int i = 1; i <= 600; i++) {
      messages.put((long) i, stored(i));
    }
    state
        .store()
        .setDamageListener(
            (queue, first, positions, failure) -> {
              Map<Long, Message> others = new HashMap<>(messages);
              if (queue == 2) {
                positions.forEach(at -> others.put(at, stored((int) (at * 7))));
              }
              assertThat(state.store().repair(queue, first, others)).isEmpty();
            });
    for (int i = 1; i <= 600; i++) {
      assertThat(read(1, i)).isEqualTo(body(i));
    }
    for (int i = 1; i <= 600 / 7; i++) {
      assertThat(read(2, i)).isEqualTo(body(i * 7));
    }
    assertThat(state.queue(1).messages().count()).isEqualTo(600);
  }

  @Test
  void reportsAMissingOrShortFileAsDamage() throws IOException {
    for (int i = 1; i <= 300; i++) {
      publish(i, 1L);
    }
    pageEverything();
    Path attachments = folder.resolve("attached");
    byte[] manifest = snapshot(ShardSnapshot.capture(state, 1), attachments);
    List<Path> attached = files(attachments);
    Files.delete(attached.get(0));
    Files.write(attached.get(1), new byte[10]);
    restored++;
    restore(manifest, attachments);
    assertThat(load(1, 1)).isNull();
    assertThat(load(1, 300)).isNull();
    assertThat(damage).hasSize(2);
    restart(); // a snapshot can be taken all the same
    assertThat(state.queue(1).messages().count()).isEqualTo(300);
  }

  /** Records of shared messages with one size differ only by their place. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void noMessageIsReadAsAnotherWhicheverFilesAreLost(int seed) throws IOException {
    Random random = new Random(seed);
    int published = 0;
    for (int life = 0; life < 5; life++) {
      for (int i = 0; i < CHUNK; i++) {
        publish(++published, 1L, 2L);
      }
      pageEverything();
      for (int i = 1; i <= published; i++) {
        QueuedMessage message = load(1, i);
        if (message != null || i > published - CHUNK) {
          assertThat(read(1, i)).isEqualTo(body(i));
        }
      }
      Path attachments = folder.resolve("attached" + ++restored);
      byte[] manifest = snapshot(ShardSnapshot.capture(state, 1), attachments);
      for (Path file : files(attachments)) {
        if (random.nextBoolean()) {
          Files.delete(file);
        }
      }
      restore(manifest, attachments);
    }
  }

  @Test
  void aFileThatCannotBeLinkedDoesNotCountAsMissing() throws IOException {
    pageIntoFiles(1);
    Path attachments = folder.resolve("attached");
    snapshot(ShardSnapshot.capture(state, 1), attachments);
    Path impossible = Files.createFile(folder.resolve("file")).resolve("pages");
    try (DiskPages other = store(impossible, attachments)) {
      assertThatThrownBy(() -> other.openSnapshotFile("00000001.page"))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void restoresWithoutReadingPages() throws IOException {
    for (int i = 1; i <= 5_000; i++) {
      publish(i, 1L);
    }
    for (int i = 3; i <= 5_000; i += 3) {
      ack(1, i);
    }
    apply(
        Operation.newBuilder()
            .setRequeue(
                DeliveredMessages.newBuilder().setQueueId(1).addPositions(1).addPositions(4_999)));
    pageEverything();
    Path attachments = folder.resolve("attached");
    byte[] manifest = snapshot(ShardSnapshot.capture(state, 1), attachments);
    assertThat(manifest.length).isLessThan(5_000);
    List<Path> attached = files(attachments);
    byte[] first = Files.readAllBytes(attached.get(0));
    Files.write(attached.get(0), new byte[first.length]);
    restored++;
    restore(manifest, attachments);
    assertThat(state.queue(1).messages().count()).isEqualTo(5_000 - 5_000 / 3);
    assertThat(state.store().pageableBytes()).isZero();
    Files.write(attached.get(0), first);
    for (int i = 1; i <= 5_000; i++) {
      assertThat(state.queue(1).messages().has(i)).isEqualTo(i % 3 != 0);
      if (i % 3 != 0) {
        assertThat(read(1, i)).isEqualTo(body(i));
      }
    }
    assertThat(state.queue(1).messages().get(4_999).deliveryCount()).isEqualTo(1);
    assertThat(damage).isEmpty();
  }

  @Test
  void writesOnlyNewMessagesForASnapshot() throws IOException {
    for (int i = 1; i <= 5_000; i++) {
      publish(i, 1L);
    }
    long loaded = state.store().pageableBytes();
    state.store().writeForSnapshot(100_000, () -> {});
    assertThat(state.store().pageableBytes()).isEqualTo(loaded); // all stays in memory
    assertThat(snapshot(ShardSnapshot.capture(state, 1), folder.resolve("first")).length)
        .isLessThan(CHUNK * (BODY + 100) + 5_000); // the last chunk, which still grows
    long written = bytes(files(pages));
    for (int i = 5_001; i <= 5_000 + CHUNK; i++) {
      publish(i, 1L);
    }
    state.store().writeForSnapshot(100_000, () -> {});
    assertThat(bytes(files(pages)) - written).isBetween(1L, 2L * CHUNK * (BODY + 100));
    restart();
    for (int i = 1; i <= 5_000 + CHUNK; i++) {
      assertThat(read(1, i)).isEqualTo(body(i));
    }
    assertThat(damage).isEmpty();
  }

  @Test
  void pagesOutWithoutASecondWriteAfterASnapshot() throws IOException {
    for (int i = 1; i <= 2_000; i++) {
      publish(i, 1L, 2L); // shared
      publish(10_000 + i, 2L);
    }
    state.store().writeForSnapshot(Long.MAX_VALUE, () -> {});
    long written = bytes(files(pages));
    pageEverything();
    assertThat(bytes(files(pages)) - written)
        .isLessThan(2L * CHUNK * (BODY + 100)); // the last of each queue
    for (int i = 1; i <= 2_000; i++) {
      assertThat(read(1, i)).isEqualTo(body(i));
      assertThat(read(2, 2L * i)).isEqualTo(body(10_000 + i));
    }
    for (int i = 1; i <= 2_000; i++) {
      ack(1, i);
      ack(2, 2L * i - 1);
      ack(2, 2L * i);
    }
    assertThat(store.usedBytes()).isZero();
  }

  private static long bytes(List<Path> files) throws IOException {
    long bytes = 0;
    for (Path file : files) {
      bytes += Files.size(file);
    }
    return bytes;
  }

  /**
   * Simulation seed 987: messages that were paged out during a restore went to a file with the name
   * of a file that the snapshot named later. The node could not start any more.
   */
  @Test
  void pagesOutToNewFilesDuringARestore() throws IOException {
    for (int i = 1; i <= 70; i++) {
      publish(i, 1L); // the first file
    }
    pageEverything();
    for (int i = 1; i <= 10; i++) {
      publish(100 + i, 2L); // the second
    }
    pageEverything();
    for (int i = 71; i <= 110; i++) {
      publish(i, 1L); // in memory; precede the second file in the snapshot
    }
    restart();
    for (int i = 1; i <= 110; i++) {
      assertThat(read(1, i)).isEqualTo(body(i));
    }
    for (int i = 1; i <= 10; i++) {
      assertThat(read(2, i)).isEqualTo(body(100 + i));
    }
    assertThat(damage).isEmpty();
  }

  @Test
  void compactsMostlyUnusedFiles() throws IOException {
    for (int i = 1; i <= 6_000; i++) {
      publish(i, 1L);
    }
    pageEverything();
    int before = files(pages).size();
    for (int i = 1; i <= 6_000; i++) {
      if (i % 1_000 != 0) {
        ack(1, i);
      }
    }
    pageEverything();
    compact();
    assertThat(files(pages).size()).isLessThan(before);
    for (int i = 1_000; i <= 6_000; i += 1_000) {
      assertThat(read(1, i)).isEqualTo(body(i));
      ack(1, i);
    }
    assertThat(files(pages)).isEmpty();
    assertThat(damage).isEmpty();
  }

  @Test
  void writesThinChunksAgainOnlyOnceTheyHaveStoppedShrinking() {
    for (int i = 1; i <= 1_000; i++) {
      publish(i, 1L);
    }
    pageEverything();

    for (int tenth = 0; tenth < 8; tenth++) {
      for (int i = 1 + tenth; i <= 1_000; i += 10) {
        ack(1, i);
      }
      assertThat(plansCompaction(10 * tenth, false)).as("after tenth %s", tenth).isFalse();
    }

    assertThat(plansCompaction(71, false)).as("in a round that follows at once").isFalse();
    assertThat(plansCompaction(72, true)).as("on a low disk").isTrue();
    assertThat(plansCompaction(80, false)).isTrue();
  }

  private boolean plansCompaction(long atSeconds, boolean isScarce) {
    long nanos = TimeUnit.SECONDS.toNanos(atSeconds);
    state.store().planCompaction(new Pages.Room(Long.MAX_VALUE, Long.MAX_VALUE, isScarce, nanos));
    return state.store().isCompacting();
  }

  @Test
  void keepsTheFilesOfASnapshotWhileItIsWritten() throws IOException {
    for (int i = 1; i <= 400; i++) {
      publish(i, i % 3 == 0 ? new Long[] {1L, 2L} : new Long[] {1L});
    }
    state.store().pageOut(0);
    ShardSnapshot snapshot = ShardSnapshot.capture(state, 7);
    pageEverything();
    for (int i = 1; i <= 400; i++) {
      if (i % 9 != 0) {
        ack(1, i);
      }
    }
    compact();
    apply(Operation.newBuilder().setDeleteQueue(DeleteQueue.newBuilder().setQueueId(1)));
    apply(Operation.newBuilder().setDeleteQueue(DeleteQueue.newBuilder().setQueueId(2)));
    assertThat(files(pages)).isNotEmpty();

    Path attachments = folder.resolve("attached");
    byte[] manifest = snapshot(snapshot, attachments);
    assertThat(files(pages)).isEmpty();
    assertThat(files(attachments)).isNotEmpty();
    restored++;
    restore(manifest, attachments);
    for (int i = 1; i <= 400; i++) {
      assertThat(read(1, i)).isEqualTo(body(i));
    }
    for (int i = 3; i <= 400; i += 3) {
      assertThat(read(2, i / 3)).isEqualTo(body(i));
    }
  }

  /** A pin delays the deletion of an unused file; new records go to another one. */
  @Test
  void writesNothingToAFileThatWillBeDeleted() throws IOException {
    for (int i = 1; i <= 10; i++) {
      publish(i, 1L);
    }
    pageEverything();
    try (ShardSnapshot snapshot = ShardSnapshot.capture(state, 1)) {
      assertThat(snapshot.appliedIndex()).isEqualTo(1);
      for (int i = 1; i <= 10; i++) {
        ack(1, i);
      }
      publish(11, 1L);
      pageEverything();
      assertThat(files(pages)).hasSize(2);
    }
    assertThat(files(pages)).hasSize(1);
    assertThat(read(1, 11)).isEqualTo(body(11));
    assertThat(damage).isEmpty();
  }

  /** A restored state does not write to the files of its snapshot. */
  @Test
  void doesNotChangeTheFilesOfASnapshot() throws IOException {
    for (int i = 1; i <= 300; i++) {
      publish(i, 1L);
    }
    pageEverything();
    restart();
    Path attachments = folder.resolve("attached" + restored);
    Map<Path, byte[]> before = new HashMap<>();
    for (Path file : files(attachments)) {
      before.put(file, Files.readAllBytes(file));
    }
    for (int i = 301; i <= 900; i++) {
      publish(i, 1L);
    }
    pageEverything();
    for (int i = 1; i <= 900; i++) {
      assertThat(read(1, i)).isEqualTo(body(i));
      ack(1, i);
    }
    assertThat(files(pages)).isEmpty();
    for (Path file : files(attachments)) {
      assertThat(Files.readAllBytes(file)).isEqualTo(before.get(file));
    }
  }

  @Test
  void keepsMessagesInMemoryIfTheWriteFails() throws IOException {
    Files.writeString(pages, "a file where the directory should be");
    publish(1, 1L);
    long loaded = state.store().pageableBytes();
    assertThat(state.store().pageOut(0)).isFalse();
    assertThat(state.store().pollWriteFailure()).isTrue();
    assertThat(state.store().pageableBytes()).isEqualTo(loaded);
    assertThat(read(1, 1)).isEqualTo(body(1));
    Files.delete(pages);
    assertThat(state.store().pageOut(0)).isTrue();
    assertThat(state.store().pageableBytes()).isZero();
    assertThat(read(1, 1)).isEqualTo(body(1));
  }

  /** {@code ShardSimulationTest} covers the reaction of the replica. */
  @Test
  void failsASnapshotIfAPageFileCannotBeForced() {
    for (int i = 1; i <= CHUNK + 1; i++) {
      publish(i, 1L); // one file: a snapshot forces several in any order
    }
    state.store().writeForSnapshot(100_000, () -> {});
    diskFails = true;
    assertThatThrownBy(() -> snapshot(ShardSnapshot.capture(state, 1), folder.resolve("attached")))
        .isInstanceOf(Pages.NotForcedException.class)
        .hasMessageContaining("00000001.page: java.io.IOException: Input/output");
  }

  @Test
  void aDeletedPageFileEndsTheReplicaUnlessThatIsClosed() throws IOException {
    pageIntoFiles(2);
    Files.delete(pages.resolve("00000001.page"));
    assertThatThrownBy(() -> snapshot(ShardSnapshot.capture(state, 1), folder.resolve("attached")))
        .isInstanceOf(Pages.NotForcedException.class)
        .hasMessageContaining("00000001.page was deleted");

    ShardSnapshot late = ShardSnapshot.capture(state, 1);
    state.store().pages().close();
    assertThatThrownBy(() -> snapshot(late, folder.resolve("late")))
        .isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void writesMessagesToTheSnapshotIfPagingFails() throws IOException {
    Files.writeString(pages, "a file where the directory should be");
    for (int i = 1; i <= 1_000; i++) {
      publish(i, 1L);
    }
    List<String> told = new ArrayList<>();
    state.store().writeForSnapshot(100_000, () -> told.add("done"));
    assertThat(told).containsExactly("done");
    assertThat(state.store().pollWriteFailure()).isTrue();
    Path attachments = folder.resolve("attached");
    byte[] manifest = snapshot(ShardSnapshot.capture(state, 1), attachments);
    Files.delete(pages);
    restored++;
    restore(manifest, attachments);
    for (int i = 1; i <= 1_000; i++) {
      assertThat(read(1, i)).isEqualTo(body(i));
    }
  }

  @Test
  void pagesOutTheHeadOfAQueueLast() {
    for (int i = 1; i <= 2_000; i++) {
      publish(i, 1L);
      if (i <= 5) {
        publish(i, 2L);
      }
    }
    assertThat(state.store().pageOut(20_000)).isTrue();
    assertThat(state.store().pageOut(20_000)).isTrue();
    assertThat(state.queue(1).messages().get(1)).isNotNull();
    long third = state.queue(1).messages().chunkOf(400); // the first chunk is below 20,000 bytes
    assertThat(state.queue(1).messages().get(third - 1)).isNotNull();
    assertThat(state.queue(1).messages().get(third)).isNull();
    assertThat(state.queue(1).messages().get(2_000)).isNotNull();
    assertThat(state.queue(2).messages().get(5)).isNotNull();
  }

  @Test
  void namesDoNotDependOnTheLocale() throws IOException {
    Locale usual = Locale.getDefault(Locale.Category.FORMAT);
    Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("ar-EG"));
    try {
      pageIntoFiles(1);
    } finally {
      Locale.setDefault(Locale.Category.FORMAT, usual);
    }
    assertThat(files(pages))
        .isNotEmpty()
        .allMatch(file -> file.toString().matches(".*/[0-9]+\\.page"));
  }

  private void pageIntoFiles(int count) {
    for (int i = 0; i < count * CHUNK; i++) {
      publish(i, 1L);
      if ((i + 1) % CHUNK == 0) {
        pageEverything();
      }
    }
  }

  private long openPageFiles() throws IOException {
    long count = 0;
    for (Path handle : files(Path.of("/proc/self/fd"))) {
      try {
        count += Files.readSymbolicLink(handle).startsWith(folder.toRealPath()) ? 1 : 0;
      } catch (NoSuchFileException e) {
        // It was closed meanwhile.
      }
    }
    return count;
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aLongBacklogTakesNoMoreHandles() throws IOException {
    pageIntoFiles(5);
    for (int i = 0; i < 5 * CHUNK; i += 50) {
      assertThat(read(1, i + 1)).isEqualTo(body(i));
    }
    assertThat(files(pages)).hasSizeGreaterThanOrEqualTo(5);
    assertThat(openPageFiles()).isEqualTo(OPEN_FILES);
  }

  @Test
  void aFileThatWasClosedUnforcedFailsTheNextSnapshot() {
    diskFails = true;
    pageIntoFiles(OPEN_FILES + 1);
    diskFails = false;
    assertThatThrownBy(() -> snapshot(ShardSnapshot.capture(state, 1), folder.resolve("attached")))
        .isInstanceOf(Pages.NotForcedException.class);
  }
}
