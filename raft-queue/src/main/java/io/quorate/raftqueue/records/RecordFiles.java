package io.quorate.raftqueue.records;

import io.quorate.raftqueue.api.records.Coverage.Cause;
import io.quorate.raftqueue.records.IndexEntry.Type;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segments of a node, of which a new one pushes the oldest out. For one thread, but for {@link
 * #bytes} and {@link #isOutOfStep}.
 *
 * <p>Invariant: a record that is not written leaves a trace. Its segment stays without an end, or
 * names the times of the dropped records.
 */
final class RecordFiles {

  /**
   * What a search reads.
   *
   * @param segments the oldest first
   * @param halt why no segment is being written; null if the last one is
   */
  record View(List<Segment> segments, @Nullable Cause halt) {}

  private record Closed(Segment segment, long bytes) {}

  private static final Logger LOG = LoggerFactory.getLogger(RecordFiles.class);

  private static final long MAX_SEGMENT_BYTES = 8 << 20;

  /** The trash yields at a tenth of the disk or 2 GiB before the alarm, and the records earlier. */
  private static final long MAX_RESERVE_BYTES = 5L << 29;

  private static final long RETRY_MS = 10_000;

  private final Path directory;
  private final long maxBytes;
  private final Recorder.Disk disk;
  private final LongSupplier clockMs;
  private final List<Closed> closed = new ArrayList<>();
  private final BlockIndexer indexer = new BlockIndexer();
  private final byte[] entryBuffer = new byte[IndexEntry.MAX_BYTES];
  private @Nullable SegmentWriter current;
  private boolean isLoaded;
  private long lastNumber;
  private long closedBytes;
  private long retryAtMs;
  private int removedNodes;

  /** Later records may still be in memory, also when a new segment begins. */
  private long completeMs;

  /** Why there is no current segment, or why the one before it has no end. */
  private volatile Cause halt = Cause.CRASH;

  private volatile boolean isWriting;
  private volatile long bytes;
  private volatile long diskBytes = Long.MAX_VALUE;

  RecordFiles(Path directory, long maxBytes, Recorder.Disk disk, LongSupplier clockMs) {
    this.directory = directory;
    this.maxBytes = maxBytes;
    this.disk = disk;
    this.clockMs = clockMs;
  }

  /** What the files take. */
  long bytes() {
    return bytes;
  }

  private long limit() {
    return Math.min(maxBytes, diskBytes / 10);
  }

  private long segmentBytes() {
    return Math.max(Block.BYTES, Math.min(MAX_SEGMENT_BYTES, limit() / 8));
  }

  /** Each start begins a segment, and a node that keeps restarting must not make endless files. */
  private long maxSegments() {
    return 1_000 + limit() / MAX_SEGMENT_BYTES;
  }

  private long reserve() {
    return Math.min(MAX_RESERVE_BYTES, diskBytes / 8);
  }

  /** Whether {@link #tend} has work, if the disk has this room before its alarm. */
  boolean isOutOfStep(long roomBytes) {
    return isWriting
        ? roomBytes < reserve()
        : halt == Cause.DISK_LOW && roomBytes >= reserve() + 2 * segmentBytes();
  }

  /** Keeps the files within their room, and begins a segment if none is open or it is full. */
  void tend() {
    attempt(
        () -> {
          load();
          SegmentWriter full = current;
          if (full != null && full.bytes() >= segmentBytes()) {
            end(full);
          }
          boolean hasRoom = makeRoom();
          if (!hasRoom) {
            abandon(Cause.DISK_LOW, "the disk is low on space");
            deleteWhile(Long.MAX_VALUE);
          } else if (current == null && clockMs.getAsLong() >= retryAtMs) {
            begin();
          }
        });
  }

  private void load() throws IOException {
    if (!isLoaded) {
      Segment.settleDrafts(directory);
      for (Segment segment : Segment.list(directory)) {
        addClosed(segment, segment.bytes());
        lastNumber = segment.number();
      }
      isLoaded = true;
    }
  }

  private void addClosed(Segment segment, long size) {
    closed.add(new Closed(segment, size));
    closedBytes += size;
  }

  /** Deletes the oldest segments, and returns whether one more has room then. */
  private boolean makeRoom() throws IOException {
    long size = disk.totalBytes();
    diskBytes = size > 0 ? size : Long.MAX_VALUE;
    if (maxBytes == 0) {
      return false;
    }
    // A new start needs more room than going on, so that a disk at the limit does not flap.
    long wanted = reserve() + (isWriting ? 0 : segmentBytes());
    long lacking = wanted - disk.bytesUntilAlarm();
    long excess = closedBytes + segmentBytes() + Block.BYTES + IndexEntry.MAX_BYTES - limit();
    return deleteWhile(Math.max(lacking, excess)) >= lacking;
  }

  /** Deletes the oldest segments until so many bytes are free, and returns how many are. */
  private long deleteWhile(long wantedBytes) throws IOException {
    long freed = 0;
    while (!closed.isEmpty() && (freed < wantedBytes || closed.size() > maxSegments())) {
      Closed oldest = closed.get(0);
      oldest.segment().delete();
      closed.remove(0);
      closedBytes -= oldest.bytes();
      freed += oldest.bytes();
    }
    return freed;
  }

  @SuppressWarnings("EnumOrdinal") // the format has it
  private void begin() throws IOException {
    Files.createDirectories(directory);
    Segment segment = new Segment(directory, ++lastNumber);
    try {
      current = new SegmentWriter(segment, entryBuffer);
    } catch (IOException e) {
      segment.delete();
      throw e;
    }
    long nowMs = clockMs.getAsLong();
    completeMs = isWriting ? completeMs : nowMs;
    current.add(IndexEntry.of(Type.BEGIN, nowMs, completeMs, (byte) halt.ordinal()));
    if (removedNodes > 0) {
      current.add(removalsBy(nowMs));
    }
    if (!isWriting && halt != Cause.CRASH) {
      LOG.info("this node records its messages again");
    }
    isWriting = true;
    halt = Cause.CRASH;
  }

  private void end(SegmentWriter writer) throws IOException {
    writer.add(IndexEntry.of(Type.END, completeMs, completeMs));
    writer.force();
    release(writer);
  }

  private void release(SegmentWriter writer) {
    current = null;
    addClosed(writer.segment(), writer.bytes());
    try {
      writer.close();
    } catch (IOException e) {
      LOG.debug("cannot close {}: {}", writer.segment().index(), e.toString());
    }
  }

  private void abandon(Cause cause, String reason) {
    if (current != null) {
      release(current);
    }
    if (halt != cause && maxBytes > 0) {
      LOG.warn("this node records no messages for 'quorate message find': {}", reason);
    }
    halt = cause;
    isWriting = false;
  }

  void add(Block block) {
    if (current == null || current.bytes() >= segmentBytes()) {
      tend();
    }
    SegmentWriter writer = current;
    if (writer != null) {
      attempt(() -> writer.add(block, indexer));
    }
  }

  /** The files have all records up to a time, but for the dropped ones. */
  void noteComplete(long timeMs, Lanes.@Nullable Dropped dropped) {
    if (dropped != null) {
      note(Type.DROPPED, dropped.fromMs(), dropped.toMs());
    }
    completeMs = timeMs;
    note(Type.COMPLETE, timeMs, timeMs);
  }

  /** Each later segment repeats the count, so it is not lost if none is open now. */
  void noteRemovedNodes(int count) {
    SegmentWriter writer = current;
    boolean hasRisen = count > removedNodes;
    removedNodes = count;
    if (hasRisen && writer != null) {
      attempt(() -> writer.add(removalsBy(clockMs.getAsLong())));
    }
  }

  private IndexEntry removalsBy(long timeMs) {
    ByteBuffer count = ByteBuffer.allocate(Integer.BYTES).putInt(removedNodes).flip();
    return new IndexEntry(Type.REMOVED_NODES, timeMs, timeMs, count);
  }

  private void note(Type type, long fromMs, long toMs) {
    SegmentWriter writer = current;
    if (writer != null) {
      attempt(() -> writer.add(IndexEntry.of(type, fromMs, toMs)));
    }
  }

  /**
   * Writes a segment again if it has publications that are to be redacted. One that cannot be
   * written again is deleted, as on a full disk.
   */
  void redact(Segment segment, Redaction redaction) throws IOException {
    SegmentWriter open = current;
    boolean isOpen = open != null && open.segment().equals(segment);
    int at = closed.stream().map(Closed::segment).toList().indexOf(segment);
    if ((!isOpen && at < 0) || segment.bytes() == 0) {
      return; // it is deleted
    }
    try {
      SegmentWriter copy = redaction.concerns(segment) ? rewrite(segment, redaction) : null;
      if (copy != null && open != null && isOpen) {
        current = copy;
        open.close();
      } else if (copy != null) {
        closedBytes += copy.bytes() - closed.set(at, new Closed(segment, copy.bytes())).bytes();
        copy.close();
      }
    } catch (IOException e) {
      LOG.warn(
          "{} is deleted, since ids cannot be erased from it: {}", segment.blocks(), e.toString());
      if (isOpen) {
        abandon(Cause.WRITE_FAILED, e.toString());
      }
      segment.draft().delete();
      segment.delete(); // it stays in the list, so that searches name the gap
    }
    bytes = closedBytes + (current == null ? 0 : current.bytes());
    Segment.settleDrafts(directory);
  }

  private SegmentWriter rewrite(Segment segment, Redaction redaction) throws IOException {
    Files.createDirectories(segment.draft().directory());
    SegmentWriter copy = new SegmentWriter(segment, segment.draft(), entryBuffer);
    try {
      redaction.copy(segment, copy, indexer);
      copy.force();
      segment.replaceByDraft();
      return copy;
    } catch (IOException e) {
      copy.close();
      throw e;
    }
  }

  View view() {
    List<Segment> segments = new ArrayList<>();
    closed.forEach(one -> segments.add(one.segment()));
    if (current != null) {
      segments.add(current.segment());
    }
    return new View(segments, current == null ? halt : null);
  }

  void close() {
    SegmentWriter writer = current;
    if (writer != null) {
      attempt(() -> end(writer));
    }
    retryAtMs = Long.MAX_VALUE;
  }

  private interface Work {
    void run() throws IOException;
  }

  /** A failure of these files must not stop the node, whose queues may be well. */
  private void attempt(Work work) {
    try {
      work.run();
    } catch (IOException | UncheckedIOException e) {
      abandon(Cause.WRITE_FAILED, e.toString());
      retryAtMs = clockMs.getAsLong() + RETRY_MS;
    }
    bytes = closedBytes + (current == null ? 0 : current.bytes());
  }
}
