package io.quorate.raftqueue.cluster;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.CopyRequest;
import io.quorate.link.v1.SegmentList;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.api.trash.Trash;
import io.quorate.raftqueue.api.trash.TrashEntry;
import io.quorate.raftqueue.cluster.stream.ShardStreams;
import io.quorate.raftqueue.cluster.stream.StreamReplicas;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.system.FreePort;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The segment files of a stream in shard 0, while nodes stop, return, join and lose bytes. */
@Tag("cluster")
class StreamFilesTest {
  private static final int LARGE = 256 << 10;

  /** So many large records fill a segment, and also a file of the log. */
  private static final int SEGMENT = 70;

  private static final StreamRead.Options WAITS =
      new StreamRead.Options(1 << 20, StreamFilter.ALL, true);
  private static final StreamRead.Options AT_ONCE =
      new StreamRead.Options(1 << 20, StreamFilter.ALL, false);

  @TempDir Path directory;
  private TestCluster cluster;
  private QueueRef stream;
  private long published;

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void start(TestCluster configured) throws Exception {
    cluster = configured;
    cluster.startAll();
    stream = declare("s");
  }

  private TestCluster nodes(int count) throws IOException {
    return new TestCluster(directory, count).snapshotBytes(4 << 20);
  }

  private QueueRef declare(String name) throws Exception {
    CatalogChange change =
        new CatalogChange.DeclareQueue(
            "/", name, true, false, false, null, 0, Map.of("x-queue-type", "stream"));
    return ((CatalogResult.Queue) cluster.broker(1).changeCatalog(change).get(60, SECONDS))
        .queue()
        .ref();
  }

  private static void await(BooleanSupplier condition) {
    TestCluster.await(Duration.ofSeconds(90), condition);
  }

  private Streams streams(int node) {
    return cluster.broker(node).streams();
  }

  /** Each body begins with its offset. Large ones are blocks of their own. */
  private void publish(int node, int count, int bytes, String filterValue) {
    ConcurrentLinkedQueue<Outcome> outcomes = new ConcurrentLinkedQueue<>();
    for (int i = 1; i <= count; i++) {
      Message.Builder message =
          Message.newBuilder()
              .setBody(ByteString.copyFrom(ByteBuffer.allocate(bytes).putLong(0, published++)))
              .setFilterHash(StreamFilter.hash(filterValue));
      cluster
          .broker(node)
          .publish(message.build(), PublishOptions.NONE, List.of(stream), outcomes::add);
      int sent = i;
      await(() -> outcomes.size() > sent - (sent == count ? 1 : 8));
    }
    assertThat(outcomes).containsOnly(Outcome.ACCEPTED);
  }

  private void publish(int node, int count, int bytes) {
    publish(node, count, bytes, "any");
  }

  /** The offsets that a reader gets until it is at the end. */
  private List<Long> read(int node, StreamCursor from, StreamRead.Options options)
      throws Exception {
    List<Long> offsets = new ArrayList<>();
    for (StreamCursor cursor = from; cursor.offset() < published; ) {
      StreamRead read = streams(node).read(stream, cursor, options).get(90, SECONDS);
      for (Block block : read.blocks()) {
        long offset = block.firstOffset();
        for (Message message : block.messages()) {
          assertThat(message.getBody().asReadOnlyByteBuffer().getLong()).isEqualTo(offset);
          if (offset >= Math.max(cursor.offset(), read.firstOffset())) {
            offsets.add(offset);
          }
          offset++;
        }
      }
      cursor = read.next();
    }
    return offsets;
  }

  private void assertHasAll(int node, long first) throws Exception {
    assertThat(read(node, StreamCursor.atOffset(0), WAITS)).isEqualTo(range(first, published));
  }

  private static List<Long> range(long first, long end) {
    return LongStream.range(first, end).boxed().toList();
  }

  private Path directoryOf(int node) {
    return cluster.directory(node).resolve("streams/0/" + stream.id());
  }

  private static long firstOffset(Path segment) {
    return Long.parseLong(segment.getFileName().toString());
  }

  private List<Path> segments(int node) {
    try {
      return DurableFiles.list(directoryOf(node)).stream()
          .sorted(Comparator.comparingLong(StreamFilesTest::firstOffset))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private long bytes(int node) {
    return segments(node).stream().mapToLong(file -> file.toFile().length()).sum();
  }

  private void awaitWritten(int node, int asked) throws Exception {
    long bytes = streams(asked).stats(stream).get(60, SECONDS).bytes();
    await(() -> bytes(node) == bytes);
  }

  private void assertSameFiles(int node, int other) throws Exception {
    awaitWritten(node, other);
    awaitWritten(other, other);
    for (Path file : segments(other)) {
      assertThat(Files.mismatch(file, directoryOf(node).resolve(file.getFileName()))).isEqualTo(-1);
    }
  }

  private static void flip(Path file, long position) throws IOException {
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      open.seek(position);
      int good = open.read();
      open.seek(position);
      open.write(~good);
    }
  }

  /** Then the oldest records of the stream are in its files alone. */
  private void awaitPurgedLogs(Integer... nodes) {
    for (int node : nodes) {
      Path groups = cluster.directory(node).resolve("raft");
      await(
          () -> {
            try (var files = Files.walk(groups)) {
              // The first file of a log is small unless it has records.
              return files.noneMatch(
                  file ->
                      file.getFileName().toString().matches("log_(inprogress_)?\\d(-\\d+)?")
                          && file.toFile().length() > 8 << 20);
            } catch (IOException | UncheckedIOException e) {
              return false; // a file was deleted meanwhile
            }
          });
    }
  }

  private void awaitCurrent(int node) {
    await(
        () -> {
          RaftGroup group = cluster.member(node).self().groups().get(0);
          return group != null
              && group.standing() == RaftGroup.Standing.CAUGHT_UP
              && group.status().members().contains(node);
        });
  }

  private int nodeWithoutReplica() {
    List<Integer> holders = cluster.member(1).peers().members().replicas(0);
    return range(1, 5).stream()
        .map(Long::intValue)
        .filter(n -> !holders.contains(n))
        .findAny()
        .get();
  }

  @Test
  void everyNodeServesReadsAlsoOneWithoutAReplica() throws Exception {
    start(nodes(4));
    int outside = nodeWithoutReplica();
    int inside = outside % 4 + 1;
    List<CompletableFuture<StreamRead>> waiting = new ArrayList<>();
    for (int node = 1; node <= 4; node++) {
      assertThat(cluster.directory(node).resolve("streams")).doesNotExist();
      StreamRead none =
          streams(node).read(stream, StreamCursor.atOffset(0), AT_ONCE).get(60, SECONDS);
      assertThat(none.blocks()).isEmpty();
      assertThat(none.isAtEnd()).isTrue();
      waiting.add(streams(node).read(stream, none.next(), WAITS));
    }
    publish(1, 1, 8, "rare");
    for (CompletableFuture<StreamRead> read : waiting) {
      assertThat(read.get(60, SECONDS).blocks()).hasSize(1);
    }
    publish(1, SEGMENT + 20, LARGE);
    long lastTimeMs = streams(1).stats(stream).get(60, SECONDS).lastTimeMs();
    await(() -> cluster.member(inside).self().clock().millis() > lastTimeMs + 100);
    long late = published;
    publish(1, 1, 8, "rare");
    publish(1, 300, 100);

    for (int node : List.of(inside, outside)) {
      assertHasAll(node, 0);
      assertThat(read(node, StreamCursor.atOffset(33), AT_ONCE)).isEqualTo(range(33, published));
      assertThat(read(node, StreamCursor.atTime(lastTimeMs + 1), WAITS))
          .isEqualTo(range(late, published));
      StreamFilter rare = StreamFilter.of(List.of("rare"), false);
      assertThat(read(node, StreamCursor.atOffset(0), new StreamRead.Options(100, rare, true)))
          .containsExactly(0L, late);
    }
    assertThat(cluster.directory(outside).resolve("streams/0")).doesNotExist();

    // A reader at the end outlasts the node that it has asked.
    CompletableFuture<StreamRead> next =
        streams(outside).read(stream, StreamCursor.atOffset(published), WAITS);
    StreamCursor overtaken =
        streams(outside).read(stream, StreamCursor.atOffset(0), WAITS).get(60, SECONDS).next();
    int leader = cluster.leader(outside, 0);
    cluster.stop(leader);
    publish(outside, 1, 8);
    assertThat(next.get(60, SECONDS).next().offset()).isEqualTo(published);

    int survivor = cluster.leader(outside, 0);
    streams(outside).trim(stream, late + 5, "guest", true).get(60, SECONDS);
    await(() -> segments(survivor).size() == 1);
    assertThat(read(outside, overtaken, WAITS)).isEqualTo(range(late + 5, published));
    assertThat(cluster.counter(outside, "quorate.segments.skips")).isEqualTo(1);

    waiting.clear();
    for (int node : List.of(survivor, outside)) {
      waiting.add(streams(node).read(stream, StreamCursor.atOffset(published), WAITS));
    }
    cluster.broker(outside).delete(stream, DeleteCondition.NONE);
    for (CompletableFuture<StreamRead> read : waiting) {
      assertThatThrownBy(() -> read.get(60, SECONDS)).hasMessageContaining("is deleted");
    }
    Trash trash = cluster.broker(outside).trash();
    await(() -> !trash.list(null, null, 60_000).join().entries().isEmpty());
    assertThat(directoryOf(survivor)).exists();
    trash.drop(trash.list(null, null, 60_000).join().entries()).get(60, SECONDS);
    await(() -> !Files.exists(directoryOf(survivor)));
  }

  @Test
  void aFollowerCopiesWhatItLacksAlsoIfEitherSideStopsMeanwhile() throws Exception {
    start(nodes(3).snapshotRate(8 << 20));
    publish(1, 2 * SEGMENT + 20, LARGE);
    awaitWritten(3, 1);
    awaitPurgedLogs(3);
    cluster.stop(3);
    Path expired = segments(3).get(0);
    Path kept = segments(3).get(1);
    long before = bytes(3) - Files.size(expired);
    publish(1, 3 * SEGMENT, LARGE);
    streams(1).trim(stream, firstOffset(kept), "guest", true).get(60, SECONDS);
    awaitPurgedLogs(1, 2);

    cluster.start(3);
    await(() -> !Files.exists(expired) && bytes(3) > before + (4 << 20));
    cluster.stop(3);
    // What a loss of power can leave of the file that was being copied.
    Path partial = segments(3).get(segments(3).size() - 1);
    flip(partial, Files.size(partial) - 1);
    long copied = bytes(3);
    FileTime written = Files.getLastModifiedTime(kept);

    cluster.start(3);
    assertHasAll(3, firstOffset(kept)); // from the others, as far as it is behind
    await(() -> bytes(3) > copied);
    int leader = cluster.leader(1, 0);
    cluster.stop(leader);
    int other = leader == 1 ? 2 : 1;
    if (leader == 3) { // on a stalled machine it can have caught up, and been elected
      cluster.start(3);
    }
    publish(other, 3, LARGE); // needs node 3 for a majority
    awaitCurrent(3);
    assertSameFiles(3, other);
    assertThat(Files.getLastModifiedTime(kept)).isEqualTo(written);

    // Without a majority, readers of an offset go on.
    cluster.stop(other);
    assertHasAll(3, firstOffset(kept));
    assertThat(cluster.counter(3, "quorate.segments.damages")).isZero();
  }

  /** A leader asks in this way if its snapshot is of a level below 4. */
  @Test
  void aFollowerCopiesAListOfSegmentsThatComesWithoutASnapshot() throws Exception {
    start(nodes(3));
    publish(1, 10, LARGE);
    awaitWritten(1, 1);
    awaitWritten(3, 1);
    Files.delete(segments(3).get(0));
    ShardReplica own = Objects.requireNonNull(cluster.member(1).shards().replicas().get(0));
    SegmentList list = own.ask(ShardStreams::list).get(60, SECONDS);
    StreamReplicas follower = cluster.member(3).shards().streams();
    CopyRequest next = CopyRequest.newBuilder().setShard(0).setCopy(7).build();

    SegmentList later = list.toBuilder().setIndex(list.getIndex() + 1_000).build();
    follower.copy(next.toBuilder().setList(later).build()).get(60, SECONDS);
    await(() -> follower.copy(next).join().getIsDone());

    assertThat(segments(3).get(0)).hasSameBinaryContentAs(segments(1).get(0));
  }

  @Test
  void aLaterLimitFreesMostOfASegmentAlsoAtANodeThatHasLostIt() throws Exception {
    start(nodes(3));
    publish(1, 52, LARGE);
    awaitWritten(3, 1);
    cluster.stop(3);
    Files.delete(segments(3).get(0));
    long limit = 3_000_000;
    PolicyDefinition policy =
        new PolicyDefinition(
            "/", "limit", false, "s", "all", 0, Map.of("max-length-bytes", limit, "trash", false));
    cluster.broker(1).changeCatalog(new CatalogChange.PutPolicy(policy)).get(60, SECONDS);
    await(() -> streams(1).stats(stream).join().bytes() < limit + LARGE);
    assertSameFiles(2, 1);
    long first = published - limit / LARGE - 1;
    assertHasAll(2, first);
    cluster.stop(2);
    cluster.start(2);
    cluster.start(3);
    Path rest = segments(1).get(0);
    await(() -> hasSameBytes(rest, directoryOf(3).resolve(rest.getFileName())));
    for (int node = 1; node <= 3; node++) {
      awaitCurrent(node);
      assertSameFiles(node, 1);
      assertHasAll(node, first);
    }
    assertThat(cluster.counter(1, "quorate.segments.damages")).isZero();
    assertThat(cluster.counter(2, "quorate.segments.damages")).isZero();
  }

  @Test
  void theFilesOfTheTrashAreCopiedRepairedAndFreed() throws Exception {
    start(nodes(3));
    cluster.stop(3);
    publish(1, 2 * SEGMENT + 52, LARGE);
    streams(1).trim(stream, SEGMENT / 2, "guest", false).get(60, SECONDS);
    awaitPurgedLogs(1, 2);
    Map<String, Object> keys = Map.of("max-length-bytes", 3_000_000L);
    PolicyDefinition policy = new PolicyDefinition("/", "limit", false, "s", "all", 0, keys);
    cluster.broker(1).changeCatalog(new CatalogChange.PutPolicy(policy)).get(60, SECONDS);
    await(() -> streams(1).stats(stream).join().bytes() < 3_000_000 + LARGE);
    long first = streams(1).stats(stream).get(60, SECONDS).firstOffset();
    await(() -> segments(1).stream().anyMatch(file -> firstOffset(file) == first));
    Trash trash = cluster.broker(1).trash();
    List<TrashEntry> entries = trash.list(null, null, 60_000).get(60, SECONDS).entries();
    assertThat(entries)
        .map(TrashEntry::remaining)
        .containsExactly(first - SEGMENT / 2, SEGMENT / 2L);
    List<Path> files = segments(1);
    assertThat(firstOffset(files.get(0))).isZero();

    cluster.start(3);
    awaitCurrent(3);
    assertHasAll(3, first);
    cluster.stop(2);
    // The trash has a whole segment, and the stream its rest.
    flip(segments(2).get(files.size() - 2), LARGE);
    flip(segments(2).get(files.size() - 1), LARGE);
    cluster.scrubRate(256 << 20).start(2);
    for (int node = 2; node <= 3; node++) {
      Path own = directoryOf(node);
      await(
          () -> files.stream().allMatch(one -> hasSameBytes(one, own.resolve(one.getFileName()))));
    }

    trash.drop(entries.subList(0, 1)).get(60, SECONDS);
    awaitSegments(0L, first);
    trash.drop(entries.subList(1, 2)).get(60, SECONDS);
    awaitSegments(first);
    assertHasAll(2, first);
  }

  private void awaitSegments(Long... firstOffsets) {
    for (int node : List.of(1, 2, 3)) {
      await(
          () ->
              segments(node).stream()
                  .map(StreamFilesTest::firstOffset)
                  .toList()
                  .equals(List.of(firstOffsets)));
    }
  }

  private static boolean hasSameBytes(Path file, Path other) {
    try {
      return Files.mismatch(file, other) == -1;
    } catch (IOException e) {
      return false; // it is not there yet
    }
  }

  @Test
  void theReadersOfAStalledReplicaGoToAnother() throws Exception {
    start(nodes(3));
    publish(1, 5, 100);
    assertHasAll(3, 0);
    CompletableFuture<StreamRead> next =
        streams(3).read(stream, StreamCursor.atOffset(published), WAITS);
    CompletableFuture<Void> stall = new CompletableFuture<>();
    try {
      cluster.member(3).shards().replicas().get(0).loop().execute(stall::join);
      publish(1, 1, 100);
      assertThat(next.get(60, SECONDS).next().offset()).isEqualTo(published);
      assertHasAll(3, 0);
    } finally {
      stall.complete(null);
    }
  }

  @Test
  void theReadersOfAReplicaThatItsLeaderCannotReachGoToAnother() throws Exception {
    start(nodes(3));
    publish(1, 5, 100);
    int leader = cluster.leader(1, 0);
    int follower = 1 + leader % 3;
    awaitCurrent(follower);
    assertHasAll(follower, 0);
    CompletableFuture<StreamRead> next =
        streams(follower).read(stream, StreamCursor.atOffset(published), WAITS);

    // Its own links stay up, so the node still knows who leads.
    cluster.member(follower).network().raft().refuse(Set.of(leader, 1 + follower % 3));
    publish(leader, 1, 100);

    assertThat(next.get(60, SECONDS).next().offset()).isEqualTo(published);
    publish(leader, 1, 100);
    assertHasAll(follower, 0);
  }

  /** Until it has a follower, it cannot apply the entry that has deleted the file. */
  @Test
  void aRestartedLeaderGetsItsLastFollowerAlthoughItsSnapshotListsADeletedFile() throws Exception {
    start(nodes(3));
    cluster.stop(3);
    publish(1, SEGMENT + 30, LARGE);
    awaitWritten(2, 1);
    awaitPurgedLogs(2);
    Path deleted = segments(2).get(0);
    long first = firstOffset(segments(2).get(1));
    streams(1).trim(stream, first, "guest", true).get(60, SECONDS);
    await(() -> !Files.exists(deleted));
    cluster.stop(1);
    cluster.stop(2);

    cluster.start(2);
    cluster.start(3);
    publish(2, 1, 100);

    awaitCurrent(3);
    await(() -> !Files.exists(directoryOf(3).resolve(deleted.getFileName())));
    assertHasAll(3, first);
    assertSameFiles(3, 2);
    await(() -> cluster.gauges("quorate.segments.damaged").stream().allMatch(left -> left == 0));
  }

  @Test
  void aDamagedBlockOfTheLeaderDoesNotKeepItsLastFollowerFromTheMajority() throws Exception {
    start(nodes(3));
    cluster.stop(3);
    publish(1, SEGMENT + 30, LARGE);
    awaitWritten(1, 1);
    awaitPurgedLogs(1);
    await(() -> cluster.gauge(1, "quorate.segments.memory.bytes") == 0);
    cluster.stop(2);
    flip(segments(1).get(0), 1 << 20);

    cluster.start(3);
    publish(1, 1, 100);
    await(() -> cluster.gauge(3, "quorate.segments.damaged") == 1);

    cluster.start(2);
    await(() -> cluster.gauges("quorate.segments.damaged").stream().allMatch(left -> left == 0));
    assertSameFiles(3, 2);
    assertSameFiles(1, 2);
  }

  /** The follower appends to the open segment, so the length of its file does not show the gap. */
  @Test
  void aFollowerFillsTheGapThatAnUrgentCopyHasLeftInTheOpenSegment() throws Exception {
    start(nodes(3));
    cluster.stop(3);
    publish(1, SEGMENT + 30, LARGE);
    awaitPurgedLogs(1);
    publish(1, 1, 100); // the follower applies this entry after the snapshot
    awaitWritten(1, 1);
    await(() -> cluster.gauge(1, "quorate.segments.memory.bytes") == 0);
    cluster.stop(2);
    Path open = segments(1).get(1);
    flip(open, 1 << 20);

    cluster.start(3);
    await(() -> cluster.counter(1, "quorate.segments.damages") > 0);
    flip(open, 1 << 20); // otherwise the leader's repair would read the gap, and so report it
    publish(1, 1, 100);

    await(() -> hasSameBytes(open, directoryOf(3).resolve(open.getFileName())));
  }

  @Test
  void damageIsNeverDeliveredAndIsRepairedFromAnyReplica() throws Exception {
    start(nodes(3));
    publish(1, SEGMENT + 30, LARGE);
    for (int node = 1; node <= 3; node++) {
      awaitWritten(node, 1);
      int written = node;
      await(() -> cluster.gauge(written, "quorate.segments.memory.bytes") == 0);
      // No replica has the whole segment.
      flip(segments(node).get(0), node * (3L << 20));
    }
    flip(segments(1).get(0), 17); // a header
    Files.delete(segments(1).get(1));

    assertHasAll(1, 0);
    await(() -> cluster.gauge(1, "quorate.segments.damaged") == 0);
    assertThat(cluster.counter(1, "quorate.segments.damages")).isGreaterThanOrEqualTo(2);

    // Nobody reads the damage of node 3.
    cluster.stop(3);
    cluster.scrubRate(256 << 20).start(3);
    await(() -> cluster.counter(3, "quorate.segments.scrubbed.bytes") >= 2 * bytes(3));
    await(() -> cluster.gauge(3, "quorate.segments.damaged") == 0);
    assertSameFiles(3, 1);

    cluster.stop(2);
    cluster.stop(3);
    assertHasAll(1, 0);
  }

  @Test
  void withoutAGoodCopyReadersWaitUntilATrim() throws Exception {
    start(nodes(1));
    publish(1, SEGMENT + 30, LARGE);
    awaitPurgedLogs(1);
    cluster.stop(1);
    flip(segments(1).get(0), 1_000);
    long second = firstOffset(segments(1).get(1));
    Path leftOver = Files.write(directoryOf(1).resolve("999999"), new byte[9]);
    Path ofNoStream = Files.createDirectories(directoryOf(1).resolveSibling("999"));
    Path ofNoReplica = Files.createDirectories(cluster.directory(1).resolve("streams/7/1"));
    cluster.start(1);
    await(() -> !Files.exists(leftOver) && !Files.exists(ofNoStream) && !Files.exists(ofNoReplica));

    CompletableFuture<StreamRead> read = streams(1).read(stream, StreamCursor.atOffset(0), WAITS);
    await(() -> cluster.gauge(1, "quorate.segments.damaged") == 1);
    assertThat(read).isNotDone();
    assertThatThrownBy(
            () ->
                BackupTest.write(
                    cluster.member(1).status().backup(ByteString.EMPTY), directory.resolve("copy")))
        .hasMessageContaining("is damaged");

    streams(1).trim(stream, second, "guest", true).get(60, SECONDS);
    assertThat(read.get(60, SECONDS).blocks().get(0).firstOffset()).isEqualTo(second);
    await(() -> cluster.gauge(1, "quorate.segments.damaged") == 0 && segments(1).size() == 1);

    // The snapshot still lists the deleted file, and the log has the trim.
    cluster.stop(1);
    cluster.start(1);
    publish(1, 1, 8);
    assertHasAll(1, second);
    assertThat(cluster.counter(1, "quorate.segments.damages")).isZero();
  }

  @Test
  void aReplicaMovesUnderLoadAndLeavesNoFiles() throws Exception {
    start(nodes(2).replication(1));
    publish(1, SEGMENT + 30, LARGE);
    Membership before = MembershipTest.membership(cluster, 1);
    int from = before.shards().get(0).get(0);
    int to = 3 - from;
    awaitPurgedLogs(from);
    await(() -> MembershipTest.membership(cluster, 1).founding().isEmpty());
    Membership now = MembershipTest.membership(cluster, 1);
    // Swapped in one step, so that the planner has no objection.
    Membership swapped =
        new Membership(
            now.version() + 1,
            now.level(),
            now.nodes(),
            now.with(0, List.of(to)).with(1, List.of(from)).shards(),
            now.founding(),
            now.clusterId());
    cluster.broker(1).changeCatalog(new CatalogChange.PutMembership(swapped)).get(60, SECONDS);
    await(
        () -> {
          publish(from, 1, 100);
          return !cluster.member(from).self().groups().containsKey(0);
        });
    await(() -> !Files.exists(cluster.directory(from).resolve("streams/0")));
    assertHasAll(from, 0);
    assertThat(cluster.counter(to, "quorate.segments.damages")).isZero();
  }

  @Test
  void theLastOfThreeNodesKeepsItsStreamAndGivesItToANewOne() throws Exception {
    start(nodes(3));
    publish(1, SEGMENT + 30, LARGE);
    awaitWritten(1, 1);
    awaitPurgedLogs(1);
    List.of(1, 2, 3).forEach(cluster::stop);
    cluster.lose(2, 3);
    cluster.start(1);
    cluster.awaitReady();
    publish(1, 10, 100);
    assertHasAll(1, 0);

    cluster.lose();
    int joined = cluster.join();
    awaitCurrent(joined);
    assertSameFiles(joined, 1);
  }

  @Test
  void aStandbyCopiesTheStreamAndHasItAfterItsPromotion() throws Exception {
    start(nodes(1).encrypted());
    publish(1, SEGMENT + 10, LARGE);
    awaitPurgedLogs(1);
    int standby = cluster.joinAsStandby("127.0.0.1", FreePort.reserve());
    assertSameFiles(standby, 1);
    publish(1, 10, 100);
    assertSameFiles(standby, 1);
    MembershipTest.awaitRest(cluster, 1);
    await(
        () ->
            cluster.member(standby).self().groups().size() == 3
                && cluster.member(standby).self().groups().values().stream()
                    .allMatch(group -> group.listeners().contains(standby)));

    List.of(1, standby).forEach(cluster::stop);
    cluster.lose(1);
    cluster.start(standby);
    assertHasAll(standby, 0);
  }

  @Test
  void aBackupHasTheRecordsUpToItsSnapshotAlthoughTheyAreTrimmedMeanwhile() throws Exception {
    start(nodes(4));
    publish(1, SEGMENT + 10, LARGE);
    long saved = published;
    Path target = directory.resolve("backup");
    var backup = cluster.member(nodeWithoutReplica()).status().backup(ByteString.EMPTY);
    BackupTest.writeFirstData(backup, target);
    publish(1, 10, LARGE);
    streams(1).trim(stream, published, "guest", true).get(60, SECONDS);
    cluster
        .member(1)
        .peers()
        .members()
        .replicas(0)
        .forEach(node -> await(() -> segments(node).isEmpty()));
    BackupTest.write(backup, target);
    List.of(1, 2, 3, 4).forEach(cluster::stop);

    int restored = cluster.restore(target);
    cluster.awaitReady();
    published = saved; // later offsets are given again
    publish(restored, 10, 100);
    assertHasAll(restored, 0);
    awaitWritten(restored, restored);
  }

  @Test
  void aNodeStopsIfItCannotWriteAndHasAllAfterItsRestart() throws Exception {
    start(nodes(1));
    Path obstacle = Files.createDirectories(directoryOf(1).resolve("0"));
    publish(1, 1, 100);
    assertThatThrownBy(() -> cluster.member(1).failed().get(60, SECONDS))
        .hasMessageContaining("cannot write the streams");
    cluster.stop(1);
    Files.delete(obstacle);
    cluster.start(1);
    assertHasAll(1, 0);
  }
}
