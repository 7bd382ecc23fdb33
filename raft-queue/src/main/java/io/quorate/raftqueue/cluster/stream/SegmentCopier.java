package io.quorate.raftqueue.cluster.stream;

import io.quorate.link.v1.BlocksQuery.Purpose;
import io.quorate.link.v1.CopyReply;
import io.quorate.link.v1.CopyRequest;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.shard.ReplicaStreams.Applied;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.disk.SegmentFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gets the blocks that a replica's files lack from other replicas: for the list that a leader sends
 * before a snapshot, and after damage. A block has the same bytes and the same place everywhere, so
 * it writes in place, also beside apply, and what a crash leaves is good as far as it goes.
 * Thread-safe; one task at a time works on the files.
 */
final class SegmentCopier {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentCopier.class);

  private static final long REPAIR_RETRY_NANOS = TimeUnit.SECONDS.toNanos(3);

  private record Name(long streamId, long segment) {}

  /** The work for one list of a leader, or one round of repairs. */
  private static final class Job extends PacedCopy {
    final long id;
    volatile boolean isEnded;
    volatile long totalBytes;
    volatile long doneBytes;

    Job(long id) {
      this.id = id;
    }

    @Override
    protected CopyReply.Builder progress() {
      return CopyReply.newBuilder().setCopiedBytes(doneBytes).setTotalBytes(totalBytes);
    }
  }

  private final ShardStreams shard;
  private final StreamReplicas node;

  /** The parts of files that need no check, until the next audit. */
  private final Map<Name, Segment> known = new ConcurrentHashMap<>();

  private final Set<Name> damaged = ConcurrentHashMap.newKeySet();
  private final Set<Name> reported = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean isRepairing = new AtomicBoolean();
  private final Object working = new Object();
  private volatile @Nullable Job copy;
  private volatile boolean awaitsSnapshot;
  private volatile long repairNanos = System.nanoTime();

  /** Of the latest list. Event loop only. */
  private long listIndex = -1;

  SegmentCopier(ShardStreams shard, StreamReplicas node) {
    this.shard = shard;
    this.node = node;
  }

  /**
   * Whether the state lists all that was copied and is still needed: then other files may be
   * deleted, and nothing is known about them any more. On the event loop.
   */
  boolean settle(Applied applied) {
    Job current = copy;
    if (applied.index() < listIndex || (current != null && !current.done.isDone())) {
      return false;
    }
    known.clear();
    return true;
  }

  /** Whether the state is older than a leader's list, although its group may not say so yet. */
  boolean awaitsSnapshot() {
    return awaitsSnapshot;
  }

  /** On the event loop, from time to time. */
  void onApplied(long index) {
    awaitsSnapshot = index < listIndex;
  }

  // ---- before a snapshot

  CompletableFuture<CopyReply.Builder> onRequest(CopyRequest request) {
    Job job = request.hasList() ? begin(request) : copy;
    if (job == null || job.id != request.getCopy()) {
      return CompletableFuture.failedFuture(new IOException("the node has no such copy"));
    }
    return job.report(request.getIsUrgent());
  }

  void endCopy() {
    Job current = copy;
    if (current != null) {
      current.isEnded = true;
    }
  }

  private Job begin(CopyRequest request) {
    Job job = new Job(request.getCopy());
    copy = job;
    long index = request.getList().getIndex();
    Map<Long, List<Segment>> list = StreamMessages.decode(request.getList());
    shard
        .ask(applied -> prepare(applied, index, list))
        .thenAcceptAsync(wanted -> copy(job, index, wanted), node.workers())
        .whenComplete(
            (done, failure) -> {
              if (failure == null) {
                job.done.complete(null);
              } else {
                job.done.completeExceptionally(failure);
              }
            });
    return job;
  }

  /** Takes the list of an entry that this replica has not applied. On the event loop. */
  void keepOnly(Applied applied, long index, Map<Long, List<Segment>> list) {
    shard.onCopied();
    if (index >= listIndex) {
      // Committed entries have deleted the others, and the copy may need their space.
      listIndex = index;
      awaitsSnapshot = true;
      Map<Long, List<Segment>> kept = new HashMap<>(list);
      kept.replaceAll(applied.state().segments()::withSourcesOf);
      shard.files().keepOnly(kept, kept);
    }
  }

  /** Returns the segments to copy. On the event loop. */
  private Map<Long, List<Segment>> prepare(
      Applied applied, long index, Map<Long, List<Segment>> list) {
    if (applied.index() >= index) {
      return Map.of();
    }
    keepOnly(applied, index, list);
    for (Map.Entry<Long, List<Segment>> stream : applied.state().segments().list().entrySet()) {
      for (Segment own : stream.getValue()) {
        known.merge(
            new Name(stream.getKey(), own.firstOffset()),
            own,
            (one, other) -> one.bytes() >= other.bytes() ? one : other);
      }
    }
    return list;
  }

  private void copy(Job job, long index, Map<Long, List<Segment>> list) {
    synchronized (working) {
      try {
        shard.files().flush();
        list.forEach(
            (id, segments) ->
                segments.forEach(
                    one -> job.totalBytes += Math.max(0, one.bytes() - start(id, one).bytes())));
        for (Map.Entry<Long, List<Segment>> stream : list.entrySet()) {
          for (Segment wanted : stream.getValue()) {
            if (copy != job || job.isAbandoned()) {
              throw new IOException("the leader has given up the copy");
            }
            Segment start = start(stream.getKey(), wanted);
            if (start.bytes() < wanted.bytes()) {
              mend(job, index, stream.getKey(), start, wanted);
              known.put(new Name(stream.getKey(), wanted.firstOffset()), wanted);
              job.doneBytes += wanted.bytes() - start.bytes();
            }
          }
        }
        shard.files().force();
      } catch (IOException e) {
        throw new CompletionException(e);
      }
    }
  }

  private Segment start(long streamId, Segment wanted) {
    Segment part = known.get(new Name(streamId, wanted.firstOffset()));
    return part != null && shard.files().isLongEnough(streamId, part)
        ? part
        : Segment.empty(wanted.firstOffset());
  }

  // ---- repair

  void repair(long streamId, long segment, String finding) {
    if (damaged.add(new Name(streamId, segment))) {
      node.onDamage();
      LOG.warn(
          "{} is damaged, and is repaired from another replica: {}",
          shard.files().path(streamId, segment),
          finding);
      repairNanos = System.nanoTime();
      tick();
    }
  }

  int damagedSegments() {
    return damaged.size();
  }

  void tick() {
    if (!damaged.isEmpty()
        && System.nanoTime() - repairNanos >= 0
        && isRepairing.compareAndSet(false, true)) {
      node.workers().execute(this::repairAll);
    }
  }

  private void repairAll() {
    try {
      Job job = new Job(0);
      for (Name name : List.copyOf(damaged)) {
        repair(job, name);
      }
    } finally {
      isRepairing.set(false);
    }
  }

  private void repair(Job job, Name name) {
    record Listed(long index, @Nullable Segment segment) {}
    Segment wanted = null;
    try {
      Listed listed =
          shard
              .ask(
                  now ->
                      new Listed(
                          now.index(), ShardStreams.segment(now, name.streamId(), name.segment())))
              .join();
      wanted = listed.segment();
      if (wanted != null) {
        synchronized (working) {
          shard.files().flush();
          mend(job, listed.index(), name.streamId(), Segment.empty(name.segment()), wanted);
          shard.files().force();
        }
        shard.onCopied(); // it may have been deleted meanwhile
        LOG.info("{} is repaired", shard.files().path(name.streamId(), name.segment()));
      }
      damaged.remove(name);
      reported.remove(name);
    } catch (IOException | CompletionException e) {
      repairNanos = System.nanoTime() + REPAIR_RETRY_NANOS;
      if (wanted != null && !shard.isClosed() && reported.add(name)) {
        LOG.error(
            "{} is not repaired, trying again: {}. If no replica has it, its readers wait until"
                + " the stream is trimmed to offset {} with --forever. If the trash has the file,"
                + " drop its entry",
            shard.files().path(name.streamId(), name.segment()),
            e.getMessage(),
            wanted.nextOffset());
      }
    }
  }

  // ---- one file

  /** Makes a file have a segment, unless a later entry has deleted it. */
  private void mend(Job job, long index, long streamId, Segment start, Segment wanted)
      throws IOException {
    if (shard.isClosed()) {
      throw new IOException("the replica has stopped");
    }
    SegmentFile opened;
    try {
      opened = SegmentFile.forWriting(shard.files().path(streamId, wanted.firstOffset()));
    } catch (IOException e) {
      throw node.store().fail(e);
    }
    try (SegmentFile file = opened) {
      Target target = new Target(job, index, streamId, wanted, file);
      // Blocks that are good in themselves can be those of another history of the shard.
      if (!target.fill(start, true) && !target.fill(Segment.empty(wanted.firstOffset()), false)) {
        throw new IOException("the other replica has other blocks in " + wanted);
      }
    } finally {
      shard.files().onWritten(streamId, wanted.firstOffset(), true);
    }
  }

  private final class Target {
    private final Job job;
    private final long index;
    private final long streamId;
    private final Segment wanted;
    private final SegmentFile file;

    Target(Job job, long index, long streamId, Segment wanted, SegmentFile file) {
      this.job = job;
      this.index = index;
      this.streamId = streamId;
      this.wanted = wanted;
      this.file = file;
    }

    /** Returns false if the result has another checksum. */
    boolean fill(Segment start, boolean keepsGoodBlocks) throws IOException {
      Segment part = keepsGoodBlocks ? file.verify(start, wanted.bytes()) : start;
      while (part.bytes() < wanted.bytes()) {
        if (job.isEnded) {
          throw new IOException("the node has ended the copy");
        }
        List<Block> blocks = fetch(part);
        if (blocks.isEmpty()) {
          return true;
        }
        long position = part.bytes();
        List<Block> fitting = new ArrayList<>();
        for (Block block : blocks) {
          if (block.firstOffset() != part.nextOffset()) {
            return false;
          }
          fitting.add(block);
          part = part.with(block.header());
          if (part.bytes() >= wanted.bytes()) {
            break;
          }
        }
        write(position, fitting, part.bytes());
        part = keepsGoodBlocks ? file.verify(part, wanted.bytes()) : part;
      }
      return part.equals(wanted);
    }

    /** The blocks after a part; none if the segment is deleted, or left to its repair. */
    private List<Block> fetch(Segment part) throws IOException {
      StreamCursor cursor = new StreamCursor(part.nextOffset(), 0, part.bytes());
      Query query =
          new Query(streamId, cursor, Query.MAX_BYTES, StreamFilter.ALL, Purpose.COPY, index);
      List<String> problems = new ArrayList<>();
      for (int other : node.otherReplicas(shard.number())) {
        try {
          StreamRead read = node.readAt(other, shard.number(), query).join();
          if (read.blocks().isEmpty()
              && read.firstOffset() > part.nextOffset()
              && read.firstOffset() < wanted.nextOffset()) {
            throw new IOException(
                "retention has shortened " + wanted); // the next list has its rest
          }
          return read.blocks();
        } catch (CompletionException e) {
          problems.add("node " + other + ": " + RefusedException.cause(e).getMessage());
        }
      }
      String problem =
          "no other replica has offset %d of stream %d%s"
              .formatted(part.nextOffset(), streamId, problems.isEmpty() ? "" : " " + problems);
      if (job.isUrgent()
          && problems.stream().anyMatch(one -> one.contains(ReplicaReads.UNREADABLE))) {
        // The leader needs this replica: without it not even a trim could be committed. A new
        // leader is not asked first, since it announces itself only after its first commit.
        repair(streamId, wanted.firstOffset(), problem);
        return List.of();
      }
      throw new IOException(problem);
    }

    private void write(long position, List<Block> blocks, long end) throws IOException {
      try {
        file.write(position, blocks);
        if (end / PacedCopy.FORCE_BYTES > position / PacedCopy.FORCE_BYTES) {
          file.force();
        }
      } catch (IOException e) {
        throw node.store().fail(e);
      }
      job.pace(end - position, node.copyRate());
    }
  }
}
