package io.quorate.raftqueue.queue;

import io.quorate.log.v1.ArrivalsRecord;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.Arrays;

/**
 * When the messages of one queue have entered it. A <em>mark</em> has a position and a time, and
 * stands for all messages up to the next mark: so a message costs no memory here, and nothing in
 * the log. Old marks are merged, and a backlog of a year has about a thousand.
 *
 * <p>Invariant: a time is at most {@link #STEP_MS} too early, or a 32nd of the message's age. The
 * marks are replicated, but not in the digest: they decide nothing.
 */
public final class Arrivals {
  static final long STEP_MS = 50;
  static final int PRECISION = 32;

  private static final int MIN_THIN_AT = 4;
  private static final long[] NONE = {};

  private long[] positions = NONE;
  private long[] times = NONE;
  private int count;
  private long lastMs;

  /** With so many marks, those that are not needed are removed. */
  private int thinAt;

  Arrivals(ArrivalsRecord record) {
    thinAt = record.getThinAt();
    for (int i = 0; i < Math.min(record.getPositionsCount(), record.getTimesMsCount()); i++) {
      append(record.getPositions(i), record.getTimesMs(i));
    }
  }

  ArrivalsRecord toRecord() {
    ArrivalsRecord.Builder record = ArrivalsRecord.newBuilder().setThinAt(thinAt);
    for (int i = 0; i < count; i++) {
      record.addPositions(positions[i]).addTimesMs(times[i]);
    }
    return record.build();
  }

  boolean isEmpty() {
    return count == 0;
  }

  /**
   * A message was appended.
   *
   * @param timeMs of its entry: 0 below level 2, and the next leader's clock can be behind
   */
  void onArrived(QueueMessages messages, long position, long timeMs) {
    if (Math.abs(timeMs - lastMs) >= STEP_MS && timeMs != 0) {
      if (messages.count() == 1) {
        count = 0;
        thinAt = 0;
      }
      append(position, timeMs);
      if (count >= Math.max(MIN_THIN_AT, thinAt)) {
        thin(messages);
      }
    }
  }

  private void append(long position, long timeMs) {
    if (count == positions.length) {
      positions = Arrays.copyOf(positions, Math.max(2, 2 * count));
      times = Arrays.copyOf(times, positions.length);
    }
    positions[count] = position;
    times[count++] = timeMs;
    lastMs = timeMs;
  }

  private void thin(QueueMessages messages) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      if (i == count - 1 || isNeeded(messages, i, kept - 1)) {
        positions[kept] = positions[i];
        times[kept++] = times[i];
      }
    }
    count = kept;
    thinAt = 2 * kept;
  }

  /** Whether a mark has messages, for which an earlier mark is not precise enough. */
  private boolean isNeeded(QueueMessages messages, int mark, int earlier) {
    long endMs = times[mark + 1];
    return messages.firstFrom(positions[mark]) < positions[mark + 1]
        && (earlier < 0 || Math.abs(endMs - times[earlier]) > (lastMs - endMs) / PRECISION);
  }

  /**
   * When a message has come, in milliseconds since 1970; 0 if that is not known. A message from
   * before level 2 has the time of the first later one.
   */
  public long timeMs(long position) {
    return count == 0 ? 0 : times[markOf(position)];
  }

  /** The first later position that has another time so far; {@code Long.MAX_VALUE} if none has. */
  public long endOf(long position) {
    int next = markOf(position) + 1;
    return next < count ? positions[next] : Long.MAX_VALUE;
  }

  private int markOf(long position) {
    int found = Arrays.binarySearch(positions, 0, count, position);
    return found >= 0 ? found : Math.max(0, -found - 2);
  }
}
