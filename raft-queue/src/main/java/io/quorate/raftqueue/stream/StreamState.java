package io.quorate.raftqueue.stream;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.StreamRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockBuilder;
import io.quorate.raftqueue.digest.Digest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of one stream: its offsets and the list of its segments, but no record. For
 * the thread that owns the shard's state; only apply calls the methods that change it.
 *
 * <p>Invariant between two entries: the segments follow each other without a gap, the last one ends
 * at {@link #nextOffset}, and the first one has {@link #firstOffset}. An empty stream has none.
 *
 * <p>The trash keeps a <em>part</em> of a stream in this form too. A part gets no blocks, and its
 * last segment can go on beyond its next offset.
 */
public final class StreamState {

  /** A segment of this size is closed, unless {@code Retain} has set a lower one. */
  public static final long SEGMENT_BYTES = 16 << 20;

  /** Maximum stored offsets, and maximum references of publishers. */
  public static final int MAX_NAMES = 10_000;

  /** Maximum length of such a name, in UTF-8. */
  public static final int MAX_NAME_BYTES = 255;

  /** {@code StoreOffset.expected_offset} for a name without an offset. */
  public static final long NO_OFFSET = -1;

  // What a hash in the digest is of.
  private static final int RANGE = 0;
  private static final int CLOSING = 1;
  private static final int SEGMENT = 2;
  private static final int OFFSETS = 3;
  private static final int REFERENCES = 4;

  private final long id;
  private final SegmentHolders files;
  private final Digest digest;
  private final List<Segment> segments = new ArrayList<>();
  private final NamedNumbers offsets;
  private final NamedNumbers references;
  private long firstOffset;
  private long nextOffset;
  private long lastBlockOffset;
  private long lastTimeMs;
  private long segmentBytes;
  private boolean isLastOpen;
  private long bytes;

  /** What {@link #updateDigest} has added last. */
  private long hash;

  /** The records that the entry which is being applied has added so far. */
  private @Nullable BlockBuilder block;

  /**
   * @param record the default for a new stream
   */
  public StreamState(long id, StreamRecord record, SegmentHolders files, Digest digest) {
    this.id = id;
    this.files = files;
    this.digest = digest;
    this.firstOffset = record.getFirstOffset();
    this.nextOffset = record.getNextOffset();
    this.lastBlockOffset = record.getLastBlockOffset();
    this.lastTimeMs = record.getLastTimeMs();
    this.segmentBytes = record.getSegmentBytes() == 0 ? SEGMENT_BYTES : record.getSegmentBytes();
    this.isLastOpen = record.getIsLastOpen();
    this.offsets = new NamedNumbers(id, OFFSETS, record.getOffsetsList(), digest);
    this.references = new NamedNumbers(id, REFERENCES, record.getReferencesList(), digest);
    segments(record).forEach(this::addSegment);
    updateDigest();
    files.add(this);
  }

  /** The segments that a snapshot lists. */
  public static List<Segment> segments(StreamRecord record) {
    return record.getSegmentsList().stream().map(Segment::of).toList();
  }

  /** For a snapshot. */
  public StreamRecord toRecord() {
    StreamRecord.Builder record =
        StreamRecord.newBuilder()
            .setFirstOffset(firstOffset)
            .setNextOffset(nextOffset)
            .setLastBlockOffset(lastBlockOffset)
            .setLastTimeMs(lastTimeMs)
            .setSegmentBytes(segmentBytes)
            .setIsLastOpen(isLastOpen)
            .addAllOffsets(offsets.toRecords())
            .addAllReferences(references.toRecords());
    for (Segment segment : segments) {
      record.addSegments(segment.toRecord());
    }
    return record.build();
  }

  public long id() {
    return id;
  }

  /** Of the first record that is kept. After a trim it can be in the middle of a block. */
  public long firstOffset() {
    return firstOffset;
  }

  /** The offset that the next record gets; the first one is 0. */
  public long nextOffset() {
    return nextOffset;
  }

  public long records() {
    return nextOffset - firstOffset;
  }

  /** Of all segments. */
  public long bytes() {
    return bytes;
  }

  /** Where the last block begins, also if it is gone; 0 if there was none. */
  public long lastBlockOffset() {
    return lastBlockOffset;
  }

  /** Of the last block, also if it is gone; 0 if there was none. */
  public long lastTimeMs() {
    return lastTimeMs;
  }

  /** The size at which a segment is closed. */
  public long segmentBytes() {
    return segmentBytes;
  }

  /** Whether the next block goes into the last segment. */
  public boolean isLastOpen() {
    return isLastOpen;
  }

  /** Oldest first; a view. */
  public List<Segment> segments() {
    return Collections.unmodifiableList(segments);
  }

  /** The first segment that has this offset or a later one; null if there is none. */
  public @Nullable Segment segmentFrom(long offset) {
    return find(segment -> segment.nextOffset() > offset);
  }

  /** The first segment that has a block of this time or a later one; null if there is none. */
  public @Nullable Segment segmentSince(long timeMs) {
    return find(segment -> segment.lastTimeMs() >= timeMs);
  }

  @Nullable Segment find(Predicate<Segment> isLateEnough) {
    int low = 0;
    int high = segments.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (isLateEnough.test(segments.get(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low == segments.size() ? null : segments.get(low);
  }

  /**
   * Where the stream begins under these limits. A segment goes when all its records are too old, or
   * when the later ones fill the stream.
   */
  public long firstKept(long maxBytes, long maxAgeMs, long nowMs) {
    long first = firstOffset;
    long laterBytes = bytes;
    for (Segment segment : segments) {
      laterBytes -= segment.bytes();
      if (laterBytes < Math.max(1, maxBytes)
          && Math.max(0, nowMs - segment.lastTimeMs()) < maxAgeMs) {
        break;
      }
      first = segment.nextOffset();
    }
    return first;
  }

  /** What consumers have stored, by their names, the least recent first; a view. */
  public Map<String, Long> offsets() {
    return offsets.all();
  }

  /** The highest id that each reference has published, as an unsigned number; a view. */
  public Map<String, Long> lastIds() {
    return references.all();
  }

  // ---- apply

  /** Whether {@link #endBlock} has to follow before the entry ends. */
  public boolean hasOpenBlock() {
    return block != null;
  }

  public void append(Message message, long timeMs) {
    blockFor(Block.Kind.MESSAGES, 1, 1, 1, timeMs).add(message);
    nextOffset++;
  }

  /** As {@link BlockBuilder#add(ByteString, int, int, List)}. */
  public void append(
      ByteString entries, int entryCount, int recordCount, List<Integer> hashes, long timeMs) {
    blockFor(Block.Kind.ENTRIES, entryCount, recordCount, hashes.size(), timeMs)
        .add(entries, entryCount, recordCount, hashes);
    nextOffset += recordCount;
  }

  /** An empty stream skips ahead to an offset of a backup, and forgets the time of its past. */
  public void beginAt(long offset) {
    if (records() == 0) {
      nextOffset = Math.max(nextOffset, offset);
      firstOffset = nextOffset;
      lastTimeMs = 0;
      updateDigest();
    }
  }

  /** Appends a block of a backup. It has its own time, so it shares no block with other records. */
  public void appendSaved(
      Block.Kind kind,
      ByteString entries,
      int entryCount,
      int recordCount,
      List<Integer> hashes,
      long timeMs) {
    endBlock();
    blockFor(kind, entryCount, recordCount, hashes.size(), timeMs)
        .add(entries, entryCount, recordCount, hashes);
    nextOffset += recordCount;
    endBlock();
  }

  private BlockBuilder blockFor(
      Block.Kind kind, int entries, int records, int hashes, long timeMs) {
    if (block == null || !block.hasRoom(kind, entries, records, hashes)) {
      endBlock();
      lastTimeMs = Math.max(lastTimeMs, timeMs);
      lastBlockOffset = nextOffset;
      block = new BlockBuilder(kind, nextOffset, lastTimeMs);
    }
    return block;
  }

  /** Hands the appended records to the files. */
  public void endBlock() {
    if (block == null) {
      return;
    }
    Block ended = block.build();
    block = null;
    Segment before =
        isLastOpen
            ? subtract(segments.remove(segments.size() - 1))
            : Segment.empty(ended.firstOffset());
    Segment after = before.with(ended.header());
    addSegment(after);
    isLastOpen = after.bytes() < segmentBytes;
    updateDigest();
    files.append(id, after.firstOffset(), before.bytes(), ended);
  }

  public void retain(Retain retain) {
    endBlock();
    if (retain.getSegmentBytes() > 0) {
      segmentBytes = Math.min(retain.getSegmentBytes(), SEGMENT_BYTES);
    }
    firstOffset = Math.max(firstOffset, Math.min(retain.getFirstOffset(), nextOffset));
    int removed = 0;
    while (removed < segments.size() && segments.get(removed).nextOffset() <= firstOffset) {
      subtract(segments.get(removed++));
    }
    List<Segment> released = List.copyOf(segments.subList(0, removed));
    segments.subList(0, removed).clear();
    files.release(id, released);
    isLastOpen &=
        !retain.getClose()
            && !segments.isEmpty()
            && segments.get(segments.size() - 1).bytes() < segmentBytes;
    if (retain.hasRest()) {
      shortenFirst(Segment.of(retain.getRest()));
    }
    updateDigest();
  }

  /** A part without records, which {@link #share} can fill from an offset on. */
  public StreamState newPart(long offset) {
    StreamRecord empty =
        StreamRecord.newBuilder().setFirstOffset(offset).setNextOffset(offset).build();
    return new StreamState(id, empty, files, digest);
  }

  /**
   * Extends a part by records of this stream, before {@link #retain} removes them. Both then list
   * the same files.
   *
   * @param before the part's new next offset. The segments of this stream have all records up to it
   */
  public void share(StreamState part, long before) {
    long covered =
        part.segments.isEmpty()
            ? part.nextOffset
            : part.segments.get(part.segments.size() - 1).nextOffset();
    while (covered < before) {
      Segment next = Objects.requireNonNull(segmentFrom(covered));
      part.addSegment(next);
      covered = next.nextOffset();
    }
    part.nextOffset = before;
    part.updateDigest();
    isLastOpen &= covered < nextOffset; // a shared segment must not grow
    updateDigest();
  }

  /** The oldest segment; null if there is none, or if it still grows. */
  public @Nullable Segment firstClosed() {
    return segments.size() > (isLastOpen ? 1 : 0) ? segments.get(0) : null;
  }

  private void shortenFirst(Segment rest) {
    Segment whole = firstClosed();
    if (whole != null
        && whole.nextOffset() == rest.nextOffset()
        && whole.firstOffset() < rest.firstOffset()
        && rest.firstOffset() <= firstOffset) {
      subtract(segments.set(0, rest));
      bytes += rest.bytes();
      digest.add(hash(rest));
      files.shorten(id, whole, rest);
    }
  }

  public void storeOffset(String name, long offset) {
    offsets.put(name, offset);
  }

  public void forgetOffset(String name) {
    offsets.remove(name);
  }

  public void setLastId(String reference, long lastId) {
    references.put(reference, lastId);
  }

  public void delete() {
    block = null;
    files.remove(this);
    segments.forEach(this::subtract);
    segments.clear();
    offsets.clear();
    references.clear();
    digest.add(-hash);
  }

  private void addSegment(Segment segment) {
    segments.add(segment);
    bytes += segment.bytes();
    digest.add(hash(segment));
  }

  /** Takes a segment out of the sums. */
  private Segment subtract(Segment segment) {
    bytes -= segment.bytes();
    digest.add(-hash(segment));
    return segment;
  }

  /** The checksum covers the lengths, offsets and times of its blocks. */
  private long hash(Segment segment) {
    return Digest.stream(id, SEGMENT, segment.firstOffset(), segment.checksum());
  }

  private void updateDigest() {
    digest.add(-hash);
    hash =
        Digest.stream(id, RANGE, firstOffset, nextOffset)
            + Digest.stream(id, CLOSING, lastTimeMs, isLastOpen ? segmentBytes : -segmentBytes);
    digest.add(hash);
  }
}
