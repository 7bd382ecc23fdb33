package io.quorate.raftqueue.raft.ratis.apply;

import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.CachedSegments;

/**
 * Bounds what the log of a replica keeps on the heap for entries that are applied: the content of
 * the latest ones, and a record for each until its segment is purged. For the updater's thread.
 */
public final class LogCache {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /** For followers that are a little behind. Others get their entries from the files. */
  static final long MAX_BYTES = HEAP_BYTES / 128;

  /** For a new stream or leader. Each garbage collection copies all that the cache has. */
  private static final long SENT_BYTES = 256 << 10;

  /** A snapshot is due after so many entries, whose records take about a sixtieth of the heap. */
  public static final long SNAPSHOT_ENTRIES = HEAP_BYTES / 16_384;

  /** The objects of a cached entry, beside its content. */
  private static final int ENTRY_BYTES = 300;

  /** A start applies smaller entries faster if it reads their whole segment. */
  private static final int SINGLY_REPLAYED_BYTES = 4 << 10;

  private static final int LOOKS_PER_SEGMENT = 8;

  private final CachedSegments segments;
  private final long maxBytes;
  private final long segmentEntries;

  // The cached entries form an older and a newer half.
  private long firstOfOlder;
  private long firstOfNewer;
  private long bytesOfNewer;
  private long nextLook;

  /**
   * @param segmentEntries after about so many a segment ends, since only whole ones are purged
   */
  public LogCache(RaftLog log, long maxBytes, long segmentEntries) {
    this.segments = new CachedSegments(log);
    this.maxBytes = maxBytes;
    this.segmentEntries = segmentEntries;
  }

  /** Evicts what the start has read, before the next replica reads its log. */
  public static LogCache afterStart(RaftLog log) {
    LogCache cache = new LogCache(log, MAX_BYTES, SNAPSHOT_ENTRIES / 2);
    cache.segments.evict(0, Long.MAX_VALUE, SINGLY_REPLAYED_BYTES);
    return cache;
  }

  /**
   * @param isUnsent whether this replica leads, and has yet to send the entry to a follower
   */
  public void onApplied(long index, int bytes, boolean isUnsent) {
    long limit = isUnsent ? maxBytes : Math.min(maxBytes, SENT_BYTES);
    bytesOfNewer += bytes + ENTRY_BYTES;
    if (bytesOfNewer > limit / 2) {
      long firstKept = bytesOfNewer > limit ? index + 1 : firstOfNewer;
      segments.evict(firstOfOlder, firstKept - 1, 0);
      firstOfOlder = firstKept;
      firstOfNewer = index + 1;
      bytesOfNewer = 0;
    }
    if (index >= nextLook && !segments.endOpenSegmentAt(segmentEntries)) {
      nextLook = index + segmentEntries / LOOKS_PER_SEGMENT;
    }
  }
}
