package io.quorate.bridge.transit;

import io.quorate.raftqueue.api.catalog.TransitQueue;
import io.quorate.raftqueue.api.message.PublishOptions;
import org.jspecify.annotations.Nullable;

/**
 * The numbers that one run gives to the messages of a transit queue. A number is stored with its
 * message, so it survives every failure that the message survives. Each run is a new producer with
 * a random name: no restore and no lost log can make a number stand for two messages.
 */
public final class Numbering {

  /**
   * The messages take turns among so many producers. Each then spans less than 2,000 numbers, so a
   * queue that gets every second one has room for its ranges.
   */
  private static final int LANES = 5;

  /** A destination that takes nothing draws only so many messages from their queue. */
  private static final int FIRST_WINDOW = 2_000;

  private final String producer;
  private long next = LANES;

  /** All messages below it have left the transit queue, so the destination may forget them. */
  private long floor = LANES;

  /** All messages below it are in the transit queue, have left it, or will never be there. */
  private long settled = LANES;

  public Numbering(String producer) {
    this.producer = producer;
  }

  /** How many numbers it can give now. */
  public long room() {
    return Math.min(TransitQueue.WINDOW, FIRST_WINDOW + floor - LANES) - outstanding();
  }

  /** Numbers whose messages may still be in the queue. */
  long outstanding() {
    return next - floor;
  }

  public PublishOptions.Number next() {
    long number = next++;
    return new PublishOptions.Number(producer + number % LANES, 0, number / LANES, floor / LANES);
  }

  /** No commit is under way. */
  public void onSettled() {
    settled = next;
  }

  /** To be read before the queue is asked for its oldest message. */
  public long settled() {
    return settled;
  }

  /**
   * @param isEmpty whether the queue had no message
   * @param oldest the number of its oldest message; null if that has none
   */
  public void onOldest(
      long settledBefore, boolean isEmpty, PublishOptions.@Nullable Number oldest) {
    if (isEmpty) {
      floor = Math.max(floor, settledBefore);
    } else if (oldest != null && oldest.producer().startsWith(producer)) {
      floor = Math.max(floor, oldest.sequence() * LANES); // at most its number
    }
  }
}
