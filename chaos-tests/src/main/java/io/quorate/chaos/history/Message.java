package io.quorate.chaos.history;

/**
 * The identity of a message in a history.
 *
 * @param publisher the number of its publisher (one channel), from 0; -1 if the body names none
 * @param counter its number among the publisher's messages, from 0, in the order of publishing
 */
public record Message(int publisher, int counter) {

  /** Its group among those of its publisher, in queues with message groups. */
  public int group() {
    return counter % 5;
  }

  /** Its tenant, in queues with tenants. Of ten messages, the four tenants have 6, 2, 1 and 1. */
  public int tenant() {
    return switch (counter % 10) {
      case 2, 7 -> 1;
      case 4 -> 2;
      case 9 -> 3;
      default -> 0;
    };
  }

  @Override
  public String toString() {
    return "p" + publisher + "-" + counter;
  }
}
