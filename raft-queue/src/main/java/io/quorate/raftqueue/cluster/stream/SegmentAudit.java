package io.quorate.raftqueue.cluster.stream;

import io.quorate.raftqueue.shard.ReplicaStreams.Applied;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.SegmentHolders;
import io.quorate.raftqueue.stream.StreamState;
import io.quorate.raftqueue.stream.disk.DiskSegments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Compares the files of a replica with its state. After a start, a snapshot of the leader or a copy
 * it deletes those that are left over and finds those that are missing. It also reads all segments,
 * slowly and again and again, to find damage while other replicas are still good. It waits until
 * the replica is current: before that, its files may be ahead of its state. Thread-safe.
 */
final class SegmentAudit {
  /** What opening a file counts as. */
  private static final long FILE_BYTES = 16 << 10;

  /** What the end of a pass counts as, so that small streams are not read all the time. */
  private static final long PASS_BYTES = 16 << 20;

  private record Listed(long streamId, Segment segment) {}

  private final ShardStreams shard;
  private final Executor workers;
  private final AtomicBoolean isRequested = new AtomicBoolean();
  private final AtomicBoolean isRunning = new AtomicBoolean();
  private final AtomicLong scrubbedBytes = new AtomicLong();

  /** The segments that are read before the pass goes on. */
  private final Set<Listed> doubted = ConcurrentHashMap.newKeySet();

  /** Bytes that may be read now; a segment is read as a whole, and paid for afterwards. */
  private final AtomicLong credit = new AtomicLong();

  // Where the pass goes on. Event loop only.
  private long nextStream;
  private long nextOffset;

  SegmentAudit(ShardStreams shard, Executor workers) {
    this.shard = shard;
    this.workers = workers;
  }

  void request() {
    isRequested.set(true);
  }

  /** Reads a segment soon, and has it repaired if it is damaged and still listed. */
  void verify(long streamId, Segment segment) {
    doubted.add(new Listed(streamId, segment));
  }

  long scrubbedBytes() {
    return scrubbedBytes.get();
  }

  void tick(long scrubBytes) {
    boolean scrubs = credit.updateAndGet(left -> Math.min(left, 0) + scrubBytes) > 0;
    if (isRequested.get()) {
      check(this::sweep, one -> shard.files().isLongEnough(one.streamId(), one.segment()));
    } else if (!doubted.isEmpty()) {
      check(applied -> takeDoubted(), this::scrub);
    } else if (scrubs) {
      check(this::nextToScrub, this::scrub);
    }
  }

  private void check(Function<Applied, List<Listed>> choose, Function<Listed, Boolean> isGood) {
    if (!shard.isCurrent() || !isRunning.compareAndSet(false, true)) {
      return;
    }
    shard
        .ask(choose)
        .thenAccept(
            chosen -> {
              if (chosen.isEmpty()) {
                isRunning.set(false);
              } else {
                workers.execute(() -> check(chosen, isGood));
              }
            })
        .exceptionally(
            stopped -> {
              isRunning.set(false);
              return null;
            });
  }

  private void check(List<Listed> chosen, Function<Listed, Boolean> isGood) {
    try {
      shard.files().flush();
      for (Listed one : chosen) {
        long first = one.segment().firstOffset();
        if (!isGood.apply(one)
            && shard.ask(now -> ShardStreams.segment(now, one.streamId(), first) != null).join()) {
          shard.onDamaged(one.streamId(), first, "it does not have the blocks that were written");
        }
      }
    } catch (IOException | CompletionException e) {
      request(); // of no use unless the replica lives on
    } finally {
      isRunning.set(false);
    }
  }

  /** Deletes the files that the state does not list. Returns those that it does. */
  private List<Listed> sweep(Applied applied) {
    List<Listed> all = new ArrayList<>();
    if (!shard.copier().settle(applied)) {
      return all;
    }
    isRequested.set(false);
    Map<Long, List<Segment>> kept = applied.state().segments().list();
    kept.forEach((id, segments) -> segments.forEach(one -> all.add(new Listed(id, one))));
    Map<Long, List<Segment>> shortenable = new HashMap<>();
    for (StreamState stream : applied.state().index().streams()) {
      shortenable.put(stream.id(), List.copyOf(stream.segments()));
    }
    if (!shard.files().keepOnly(kept, shortenable)) {
      request();
    }
    return all;
  }

  private List<Listed> takeDoubted() {
    List<Listed> taken = List.copyOf(doubted);
    taken.forEach(doubted::remove);
    return taken;
  }

  private List<Listed> nextToScrub(Applied applied) {
    SegmentHolders held = applied.state().segments();
    List<Listed> chosen = new ArrayList<>();
    for (long id : held.streamIdsFrom(nextStream)) {
      nextOffset = id == nextStream ? nextOffset : 0;
      nextStream = id;
      for (Segment next = held.segmentStartingFrom(id, nextOffset);
          next != null;
          next = held.segmentStartingFrom(id, nextOffset)) {
        if (credit.get() <= 0) {
          return chosen;
        }
        credit.addAndGet(-next.bytes() - FILE_BYTES);
        chosen.add(new Listed(id, next));
        nextOffset = next.firstOffset() + 1;
      }
    }
    credit.addAndGet(-PASS_BYTES);
    nextStream = 0;
    nextOffset = 0;
    return chosen;
  }

  private boolean scrub(Listed one) {
    Segment segment = one.segment();
    scrubbedBytes.addAndGet(segment.bytes());
    return DiskSegments.isIntact(
        shard.files().path(one.streamId(), segment.firstOffset()), segment);
  }
}
