package io.quorate.raftqueue.shard;

import io.quorate.raftqueue.queue.storage.PagingSettings;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/** Maximum bytes of messages that the replicas of a node keep in memory. Thread-safe. */
public final class PageBudget {

  private static final long MIN_HUGE_BYTES = 2 << 20;
  private static final long HUGE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A node keeps so many bytes without asking whether anybody uses them. */
  private static final long UNSWEPT_BYTES = 8 << 20;

  private final long readAheadBytes;
  private final long readingBytes;
  private final long writingBytes;
  private final long maxBytes;
  private final IntSupplier replicas;
  private final AtomicLong loaded = new AtomicLong();
  private volatile long lastHugeNanos;
  private volatile boolean hasHugeMessages;

  /**
   * @param replicas supplies the number of replicas that share the budget, at least 1
   */
  public PageBudget(SettingValues settings, IntSupplier replicas) {
    this.readAheadBytes = settings.get(PagingSettings.READ_AHEAD_BYTES);
    this.readingBytes = settings.get(PagingSettings.READING_BYTES);
    this.writingBytes = settings.get(PagingSettings.WRITING_BYTES);
    this.maxBytes = PagingSettings.pageOutBytes(settings);
    this.replicas = replicas;
  }

  /** All messages stay in memory. */
  public static PageBudget unlimited() {
    return new PageBudget(
        SettingValues.DEFAULTS.with(PagingSettings.PAGE_OUT_BYTES, Long.MAX_VALUE), () -> 1);
  }

  /** Counts loaded bytes of a replica; negative for bytes that left memory. */
  void add(long bytes) {
    loaded.addAndGet(bytes);
  }

  /**
   * Notes the largest message of a burst. One that is huge for this node needs room for its copies
   * on links and in the log, in one piece each. So the queues keep only an eighth for a while.
   */
  void onLargest(long bytes, LongSupplier nanoClock) {
    if (bytes > Math.max(MIN_HUGE_BYTES, maxBytes / 16)) {
      lastHugeNanos = nanoClock.getAsLong();
      hasHugeMessages = true;
    } else if (hasHugeMessages && nanoClock.getAsLong() - lastHugeNanos > HUGE_NANOS) {
      hasHugeMessages = false;
    }
  }

  private long limit() {
    return hasHugeMessages ? maxBytes / 8 : maxBytes;
  }

  boolean isExceeded() {
    return loaded.get() > limit();
  }

  /**
   * Whether the node would exceed its budget by more than {@link #writingBytes} with so many more.
   */
  boolean isFarExceededWith(long bytes) {
    return loaded.get() + bytes - writingBytes > limit();
  }

  /** Whether the node exceeds its budget, and a replica with {@code bytes} exceeds its share. */
  boolean isExceededBy(long bytes) {
    return bytes > limit() / replicas.getAsInt() && isExceeded();
  }

  /** Whether a replica with {@code bytes} in memory should page out the messages that only wait. */
  boolean isWorthSweeping(long bytes) {
    return maxBytes < Long.MAX_VALUE && bytes > UNSWEPT_BYTES / replicas.getAsInt();
  }

  /** Bytes at the head of each queue that are read ahead, and paged out last. */
  long readAheadBytes() {
    return Math.min(readAheadBytes, maxBytes / replicas.getAsInt() / 4);
  }

  /** Maximum bytes being read from pages for each replica. */
  long readingBytes() {
    return readingBytes;
  }

  /** Maximum bytes being written to pages for each replica. */
  long writingBytes() {
    return writingBytes;
  }
}
