package io.quorate.raftqueue.queue;

import static io.quorate.raftqueue.api.catalog.QueueSettings.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Append;
import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.DeleteQueue;
import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.Run;
import io.quorate.log.v1.SegmentRecord;
import io.quorate.log.v1.SetLimits;
import io.quorate.log.v1.SetTrashLabel;
import io.quorate.log.v1.StoredQueue;
import io.quorate.log.v1.TrashChange;
import io.quorate.log.v1.TrashLabel;
import io.quorate.log.v1.TrashRestore;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.SavedPart;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockEntries;
import io.quorate.raftqueue.operation.LimitCodec;
import io.quorate.raftqueue.queue.saved.SavedParts;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.shard.ShardSnapshot;
import io.quorate.raftqueue.stream.MemorySegments;
import io.quorate.raftqueue.stream.StreamState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares the trash of a stream with a model that decides for each record. One replica runs on,
 * and the other restarts from snapshots. The body of a record is its offset.
 */
class StreamTrashPropertyTest {
  private static final long ID = 1;
  private static final TrashLabel LABEL =
      TrashLabel.newBuilder().setQueue(StoredQueue.newBuilder().setId(ID)).build();

  /** An entry of the model. */
  private static final class Entry {
    final TreeSet<Long> offsets = new TreeSet<>();
    final Disposal.Cause cause;
    final long openedMs;
    DropLimits removing = DropLimits.NONE;

    Entry(Disposal.Cause cause, long openedMs) {
      this.cause = cause;
      this.openedMs = openedMs;
    }
  }

  private final MemorySegments steadyFiles = new MemorySegments();
  private final MemorySegments restartedFiles = new MemorySegments();
  private final ShardState steady = new ShardState(new NoPages(), steadyFiles);
  private ShardState restarted = new ShardState(new NoPages(), restartedFiles);

  private final StreamModel stream = new StreamModel();
  private final List<DropLimits> cameUnder = new ArrayList<>();
  private final NavigableMap<Long, Entry> entries = new TreeMap<>();
  private final Map<DropLimits, Entry> open = new HashMap<>();

  /** The first offset of each segment that there ever was. */
  private final TreeSet<Long> segments = new TreeSet<>();

  private DropLimits own;
  private DropLimits limits;
  private int changesOfLimits;
  private boolean isTrashOn;
  private long lastEntry;
  private long timeMs = 1;
  private int level;
  private Random random;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("quorate.simulation.seeds", 60));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void keepsExactlyTheRecordsThatLeaveEarlyAndTheirFiles(long seed) throws IOException {
    random = new Random(seed);
    level = seed % 10 == 0 ? 4 : 5;
    own = anyLimits();
    limits = own;
    apply(op().setCreateQueue(CreateQueue.newBuilder().setQueueId(ID).setStream(true)));
    cut(Retain.newBuilder().setSegmentBytes(400));
    setTrash(true);
    for (int step = 0; step < 200; step++) {
      switch (random.nextInt(24)) {
        case 0 -> changeLimits();
        case 1, 2, 3, 4 -> retain();
        case 5 -> trim();
        case 6, 7 -> changeEntry();
        case 8 -> restart();
        case 9 -> setTrash(random.nextInt(5) > 0);
        case 10, 11 -> timeMs += random.nextLong(ShardTrash.PERIOD_MS / 4);
        default -> publish();
      }
      compare();
    }

    deleteStream();
    restart();
    while (!entries.isEmpty()) {
      compare();
      changeEntry();
    }
    assertThat(steadyFiles.files()).isEmpty();
    assertThat(restartedFiles.files()).isEmpty();
    assertThat(restarted.digest()).isEqualTo(new ShardState().digest());
  }

  private static Operation.Builder op() {
    return Operation.newBuilder();
  }

  private void apply(Operation.Builder... operations) {
    Run.Builder run = Run.newBuilder();
    List.of(operations).forEach(run::addOperations);
    Batch batch = Batch.newBuilder().setLevel(level).setTimeMs(timeMs).addRuns(run).build();
    steady.apply(batch, ApplyListener.NONE);
    restarted.apply(batch, ApplyListener.NONE);
  }

  private DropLimits anyLimits() {
    return new DropLimits(
        UNLIMITED,
        UNLIMITED,
        random.nextBoolean() ? UNLIMITED : 500L << random.nextInt(4),
        random.nextBoolean() ? UNLIMITED : ShardTrash.PERIOD_MS / 8 << random.nextInt(4));
  }

  /** With more changes the history would join periods, and the trash take more than it must. */
  private void changeLimits() {
    if (level >= 5 && ++changesOfLimits < LimitHistory.MAX_PERIODS) {
      limits = anyLimits();
      SetLimits.Builder set =
          SetLimits.newBuilder().setQueueId(ID).setEarlier(LimitCodec.encode(own));
      apply(op().setSetLimits(set.setLimits(LimitCodec.encode(limits))));
    }
  }

  private void setTrash(boolean isOn) {
    if (level >= 5) {
      isTrashOn = isOn;
      ByteString label = isOn ? LABEL.toByteString() : ByteString.EMPTY;
      apply(op().setSetTrashLabel(SetTrashLabel.newBuilder().setQueueId(ID).setLabel(label)));
    }
  }

  /** One entry of the log brings messages, or entries of the stream protocol. */
  private void publish() {
    Operation.Builder[] operations = new Operation.Builder[1 + random.nextInt(5)];
    boolean areMessages = random.nextBoolean();
    for (int i = 0; i < operations.length; i++) {
      ByteString body = ByteString.copyFromUtf8(Long.toString(stream.next));
      cameUnder.add(limits);
      if (areMessages) {
        Message message = Message.newBuilder().setBody(body).build();
        stream.append(message, timeMs);
        operations[i] = op().setEnqueue(Enqueue.newBuilder().addQueueIds(ID).setMessage(message));
      } else {
        ByteString entry = ByteString.copyFrom(new byte[] {0, 0, 0, (byte) body.size()});
        Append.Builder append = Append.newBuilder().setQueueId(ID).setEntries(entry.concat(body));
        stream.append(append.setEntryCount(1).setRecordCount(1).build(), timeMs);
        operations[i] = op().setAppend(append);
      }
    }
    stream.endBlock();
    apply(operations);
    segments.addAll(stream.files().keySet());
  }

  private long firstKeptBy(DropLimits some) {
    List<SegmentRecord> left = new ArrayList<>(stream.toRecord().getSegmentsList());
    long first = stream.first;
    while (!left.isEmpty()) {
      SegmentRecord oldest = left.remove(0);
      if (timeMs - oldest.getLastTimeMs() < some.maxAgeMs()
          && left.stream().mapToLong(SegmentRecord::getBytes).sum() < some.maxBytes()) {
        break;
      }
      first = oldest.getNextOffset();
    }
    return first;
  }

  private void retain() {
    long before = firstKeptBy(limits);
    for (long offset = stream.first; offset < before; offset++) {
      DropLimits former = cameUnder.get((int) offset);
      if (isTrashOn && offset >= firstKeptBy(former.loosenedBy(limits))) {
        collect(offset, limits.lowerThan(former));
      }
    }
    cut(Retain.newBuilder().setFirstOffset(before).setIsByLimits(true));
  }

  private void collect(long offset, DropLimits lowered) {
    Entry entry = open.get(limits);
    if (entry == null
        || timeMs - entry.openedMs >= ShardTrash.PERIOD_MS
        || (!entry.offsets.isEmpty() && entry.offsets.last() + 1 != offset)) {
      entry = new Entry(Disposal.Cause.NEW_LIMIT, timeMs);
      entries.put(++lastEntry, entry);
      open.put(limits, entry);
    }
    entry.offsets.add(offset);
    List<SegmentRecord> all = stream.toRecord().getSegmentsList();
    boolean isTooLarge = all.stream().mapToLong(SegmentRecord::getBytes).sum() > lowered.maxBytes();
    boolean isTooOld =
        all.stream()
            .anyMatch(
                one ->
                    one.getNextOffset() > offset
                        && timeMs - one.getFirstTimeMs() >= lowered.maxAgeMs());
    entry.removing =
        new DropLimits(
            UNLIMITED,
            UNLIMITED,
            isTooLarge ? lowered.maxBytes() : entry.removing.maxBytes(),
            isTooOld ? lowered.maxAgeMs() : entry.removing.maxAgeMs());
  }

  private void trim() {
    long before = Math.min(stream.next, stream.first + random.nextInt(30));
    Retain.Builder trim = Retain.newBuilder().setFirstOffset(before);
    if (random.nextInt(4) > 0) {
      trim.setLabel(labelOf(Disposal.Cause.PURGED));
      if (level >= 5 && stream.first < before) {
        keep(Disposal.Cause.PURGED, before);
        // The segment that the trash shares with the stream is closed.
        stream.retain(Retain.newBuilder().setClose(before > segments.last()).build());
      }
    }
    cut(trim);
  }

  private void deleteStream() {
    DeleteQueue.Builder delete = DeleteQueue.newBuilder().setQueueId(ID);
    if (random.nextBoolean()) {
      delete.setLabel(labelOf(Disposal.Cause.DELETED));
      if (stream.first < stream.next) {
        keep(Disposal.Cause.DELETED, stream.next);
      }
    }
    stream.retain(Retain.newBuilder().setFirstOffset(stream.next).build());
    apply(op().setDeleteQueue(delete));
  }

  private TrashLabel.Builder labelOf(Disposal.Cause cause) {
    return LABEL.toBuilder().setDisposal(Disposal.newBuilder().setCause(cause)).setTimeMs(++timeMs);
  }

  private void keep(Disposal.Cause cause, long before) {
    Entry entry = new Entry(cause, timeMs);
    LongStream.range(stream.first, before).forEach(entry.offsets::add);
    entries.put(++lastEntry, entry);
  }

  private void cut(Retain.Builder retain) {
    stream.retain(retain.setQueueId(ID).build());
    apply(op().setRetain(retain));
    apply(op().setRetain(retain)); // as the next leader may
  }

  private void changeEntry() {
    if (entries.isEmpty()) {
      return;
    }
    long number = List.copyOf(entries.keySet()).get(random.nextInt(entries.size()));
    Entry entry = entries.get(number);
    TrashChange.Builder change = TrashChange.newBuilder().addNumbers(number);
    switch (entry.offsets.isEmpty() ? 0 : random.nextInt(4)) {
      case 0 -> {
        change.setDrop(true);
        open.values().remove(entries.remove(number));
      }
      case 1 -> {
        change.setYield("no room");
        entry.offsets.clear();
      }
      default -> {
        open.values().remove(entry);
        apply(op().setTrash(change.clone().setRestore(TrashRestore.newBuilder().setTargetId(2))));
        change.setRestoredUpTo(entry.offsets.first() + 1 + random.nextInt(entry.offsets.size()));
        entry.offsets.headSet(change.getRestoredUpTo()).clear();
      }
    }
    apply(op().setTrash(change));
  }

  private void restart() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (ShardSnapshot snapshot = ShardSnapshot.capture(restarted, 1)) {
      snapshot.write(out);
    }
    restarted =
        ShardSnapshot.read(
            new ByteArrayInputStream(out.toByteArray()), new NoPages(), restartedFiles, any -> {});
  }

  private void compare() throws IOException {
    assertThat(restarted.digest()).isEqualTo(steady.digest());
    assertThat(restartedFiles.files()).isEqualTo(steadyFiles.files());
    assertThat(restarted.messageCount())
        .isEqualTo(restarted.ledger().balance())
        .isEqualTo(stream.next - stream.first);
    if (restarted.queue(ID) != null) {
      assertThat(restarted.queue(ID).stream().toRecord()).isEqualTo(stream.toRecord());
    }
    assertThat(restarted.trash().entries())
        .map(entry -> entry.record().getNumber())
        .containsExactlyElementsOf(entries.keySet());
    Set<Long> needed = new TreeSet<>(stream.files().keySet());
    for (TrashedQueue entry : restarted.trash().entries()) {
      Entry expected = entries.get(entry.record().getNumber());
      TrashLabel label = entry.record().getLabel();
      assertThat(label.getDisposal().getCause()).isEqualTo(expected.cause);
      assertThat(LimitCodec.decode(entry.record().getGrowth().getNewLimits()))
          .isEqualTo(expected.removing);
      assertThat(entry.summary().getRemaining()).isEqualTo(expected.offsets.size());
      assertThat(read(entry.stream())).isEqualTo(List.copyOf(expected.offsets));
      expected.offsets.forEach(offset -> needed.add(segments.floor(offset)));
    }
    assertThat(restartedFiles.files().keySet())
        .map(MemorySegments.Name::segment)
        .containsExactlyInAnyOrderElementsOf(needed);
    assertThat(restarted.segments().bytes())
        .isEqualTo(restartedFiles.files().values().stream().mapToLong(ByteString::size).sum());
  }

  /** What a restore would send. */
  private List<Long> read(StreamState part) throws IOException {
    List<Long> bodies = new ArrayList<>();
    while (part != null && bodies.size() < part.records()) {
      long offset = part.firstOffset() + bodies.size();
      List<Block> blocks = restartedFiles.blocks(ID, restarted.segments().segmentFrom(ID, offset));
      SavedPart saved = SavedParts.ofBlocks(blocks, offset, part.nextOffset());
      assertThat(saved.getMessagesCount() + saved.getBlocksCount()).isPositive();
      saved.getMessagesList().forEach(one -> bodies.add(parse(one.getMessage().getBody())));
      for (Block block : Block.readAll(ByteString.copyFrom(saved.getBlocksList()))) {
        for (BlockEntries one = new BlockEntries(block.data(), block.firstOffset()); one.next(); ) {
          if (one.offset() >= saved.getFirstOffset()) {
            bodies.add(parse(one.content()));
          }
        }
      }
    }
    return bodies;
  }

  private static long parse(ByteString body) {
    return Long.parseLong(body.toStringUtf8());
  }
}
