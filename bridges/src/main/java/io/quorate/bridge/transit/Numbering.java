package io.quorate.bridge.transit;

import io.quorate.raftqueue.api.PublishOptions;
import io.quorate.raftqueue.api.TransitQueue;
import org.jspecify.annotations.Nullable;

/**
 * The numbers that one run gives to the messages of a transit queue. A number is stored with its
 * message, so it survives every failure that the message survives. Each run is a new producer with
 * a random name: no restore and no lost log can make a number stand for two messages.
 */
public final class Numbering {

  private final String producer;
  private long next = 1;

  /** All messages below it have left the transit queue, so the destination may forget them. */
  private long floor = 1;

  /** All messages below it are in the transit queue, have left it, or will never be there. */
  private long settled = 1;

  public Numbering(String producer) {
    this.producer = producer;
  }

  /** How many numbers it can give now. */
  public long room() {
    return floor + TransitQueue.WINDOW - next;
  }

  public PublishOptions.Number next() {
    return new PublishOptions.Number(producer, 0, next++, floor);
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
    } else if (oldest != null && oldest.producer().equals(producer)) {
      floor = Math.max(floor, oldest.sequence());
    }
  }
}
