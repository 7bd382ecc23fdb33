package org.apache.ratis.server.raftlog.segmented;

import java.lang.reflect.Field;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AutoCloseableLock;

/**
 * The segments of a log as Ratis keeps them in memory. This class is in Ratis's package because
 * they are not public. Thread-safe.
 *
 * <p>Ratis caches whole segments, and the open one always. Here single entries leave the cache, and
 * their segment reads one from its file whenever somebody asks for it.
 */
public final class CachedSegments {
  private final SegmentedRaftLog log;
  private final Field loader;
  private final Field maxBytes;
  private final Field worker;
  private final long usualMaxBytes;

  public CachedSegments(RaftLog log) {
    this.log = (SegmentedRaftLog) log;
    try {
      loader = LogSegment.class.getDeclaredField("cacheLoader");
      loader.setAccessible(true);
      maxBytes = SegmentedRaftLog.class.getDeclaredField("segmentMaxSize");
      maxBytes.setAccessible(true);
      worker = SegmentedRaftLog.class.getDeclaredField("fileLogWorker");
      worker.setAccessible(true);
      usualMaxBytes = maxBytes.getLong(log);
    } catch (ReflectiveOperationException e) {
      throw unsupported(e);
    }
  }

  /**
   * Removes entries from the cache, as far as they are forced. Both indexes are inclusive.
   *
   * @param minEntryBytes a segment whose entries are smaller on average is left alone
   */
  public void evict(long first, long last, long minEntryBytes) {
    long end = Math.min(last, log.getFlushIndex());
    long next = first;
    while (next <= end) {
      LogSegment segment;
      try (AutoCloseableLock unused = log.readLock()) {
        next = Math.max(next, log.getStartIndex());
        segment = log.getRaftLogCache().getSegment(next);
      }
      if (segment == null || !segment.containsIndex(next)) {
        return;
      }
      if (segment.getTotalFileSize() < minEntryBytes * segment.numOfEntries()) {
        next = Math.max(next, segment.getEndIndex()) + 1;
        continue;
      }
      loadSingleEntries(segment);
      for (; next <= end && segment.containsIndex(next); next++) {
        LogSegment.LogRecord record = segment.getLogRecord(next);
        if (record != null) {
          segment.removeEntryCache(record.getTermIndex(), LogSegment.Op.REMOVE_CACHE);
        }
      }
    }
  }

  private void loadSingleEntries(LogSegment segment) {
    try {
      if (!(loader.get(segment) instanceof SingleEntryLoader)) {
        synchronized (segment) { // Ratis uses the loader under this lock
          loader.set(segment, new SingleEntryLoader(segment));
        }
      }
    } catch (IllegalAccessException e) {
      throw unsupported(e);
    }
  }

  /**
   * Has the next append begin a new segment if the open one has so many entries.
   *
   * @return whether it has. Then later segments end at its size too, until the next call
   */
  public boolean endOpenSegmentAt(long entries) {
    try (AutoCloseableLock unused = log.writeLock()) {
      LogSegment open = log.getRaftLogCache().getOpenSegment();
      long bytes =
          open != null && open.numOfEntries() >= entries ? open.getTotalFileSize() : usualMaxBytes;
      maxBytes.setLong(log, Math.min(bytes, usualMaxBytes));
      return bytes < usualMaxBytes;
    } catch (IllegalAccessException e) {
      throw unsupported(e);
    }
  }

  /**
   * Closes the open segment now, which also cuts off what its file had before. The next append
   * begins a new one.
   *
   * @return the last index of the log
   */
  public long closeOpenSegment() {
    try (AutoCloseableLock unused = log.writeLock()) {
      LogSegment open = log.getRaftLogCache().getOpenSegment();
      if (open != null && open.hasEntries()) {
        ((SegmentedRaftLogWorker) worker.get(log)).closeLogSegment(open);
        log.getRaftLogCache().rollOpenSegment(false);
      }
      return log.getNextIndex() - 1;
    } catch (IllegalAccessException e) {
      throw unsupported(e);
    }
  }

  /**
   * Deletes the closed segments up to an index that the snapshot covers. Ratis's own call does
   * nothing for an index that it was given before, even if that segment was still open then.
   */
  public CompletableFuture<Long> purge(long index) {
    return log.purgeImpl(index);
  }

  private static IllegalStateException unsupported(Exception cause) {
    return new IllegalStateException("unsupported version of Ratis: " + cause, cause);
  }
}
