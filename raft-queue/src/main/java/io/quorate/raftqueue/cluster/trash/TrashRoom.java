package io.quorate.raftqueue.cluster.trash;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** How much trash a node has room for. Thread-safe. */
public final class TrashRoom {

  /** What the trash may take, and why no more. */
  record Limit(long bytes, String reason) {}

  /** The trash leaves a tenth of the disk free before the alarm, but no more than this. */
  private static final long MAX_RESERVE_BYTES = 2L << 30;

  /** For so many ticks, the space of removed entries counts as about to return. */
  private static final int RETURN_TICKS = 20;

  private final int node;
  private final LongSupplier diskBytes;
  private final LongSupplier bytesUntilAlarm;
  private final LongSupplier residentBytes;
  private final LongSupplier memoryAlarmBytes;
  private final AtomicLongArray heldBytes = new AtomicLongArray(RETURN_TICKS);
  private final AtomicLong ticks = new AtomicLong();
  private final AtomicLong criticalTicks = new AtomicLong();
  private volatile long reserve = MAX_RESERVE_BYTES;

  /**
   * @param diskBytes the size of the disk; 0 if it is unknown
   * @param bytesUntilAlarm less what copies from other nodes are going to take
   * @param residentBytes what the memory alarm measures
   */
  public TrashRoom(
      int node,
      LongSupplier diskBytes,
      LongSupplier bytesUntilAlarm,
      LongSupplier residentBytes,
      LongSupplier memoryAlarmBytes) {
    this.node = node;
    this.diskBytes = diskBytes;
    this.bytesUntilAlarm = bytesUntilAlarm;
    this.residentBytes = residentBytes;
    this.memoryAlarmBytes = memoryAlarmBytes;
  }

  /** Notes what the trash takes on this node. It may ask the disk, which can grow. */
  void onTick(long held) {
    int slot = (int) (ticks.getAndIncrement() % RETURN_TICKS);
    heldBytes.set(slot, held);
    long size = slot == 0 ? diskBytes.getAsLong() : 0;
    if (size > 0) {
      reserve = Math.min(size / 10, MAX_RESERVE_BYTES);
    }
    criticalTicks.set(isCritical(lackingBytes()) ? criticalTicks.get() + 1 : 0);
  }

  boolean isDiskLow() {
    return lackingBytes() > 0;
  }

  private long lackingBytes() {
    return reserve - bytesUntilAlarm.getAsLong();
  }

  private boolean isCritical(long lacking) {
    return lacking > reserve / 2;
  }

  /**
   * Unlimited until the alarm is near, and then what the trash has had, less what is lacking. Other
   * queues can share the files of an entry, so a lack that grows or lasts takes more.
   */
  Limit disk() {
    String reason = "node " + node + " is low on disk space";
    long lacking = lackingBytes();
    if (lacking <= 0) {
      return new Limit(Long.MAX_VALUE, reason);
    } else if (criticalTicks.get() > RETURN_TICKS) {
      return new Limit(0, reason);
    }
    long held = IntStream.range(0, RETURN_TICKS).mapToLong(heldBytes::get).max().orElse(0);
    return new Limit(Math.max(0, held - (isCritical(lacking) ? 2 * lacking : lacking)), reason);
  }

  /**
   * What is left until nine tenths of the alarm. The index of the entries counts as resident too,
   * so the trash always has a sixteenth below that. Above, it keeps what would bring no relief.
   */
  Limit heap() {
    long alarm = memoryAlarmBytes.getAsLong();
    long left = alarm / 10 * 9 - residentBytes.getAsLong();
    // Whole steps keep the limit from changing with each message.
    long step = Math.max(1, alarm / 100);
    return new Limit(
        left < 0 ? alarm / 100 : Math.max(alarm / 16, left / step * step),
        "node " + node + " is low on memory");
  }
}
