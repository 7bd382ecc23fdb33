package io.quorate.raftqueue.limits;

import java.util.function.LongPredicate;

/**
 * A switch with different thresholds for on and off, so that it does not flap. One thread updates
 * it.
 */
final class Hysteresis {

  /** The effect of a new value. */
  enum Change {
    NONE,
    ON,
    OFF
  }

  private final LongPredicate turnsOn;
  private final LongPredicate turnsOff;
  private volatile boolean on;

  /**
   * @param turnsOn values that turn it on
   * @param turnsOff values that turn it off
   */
  Hysteresis(LongPredicate turnsOn, LongPredicate turnsOff) {
    this.turnsOn = turnsOn;
    this.turnsOff = turnsOff;
  }

  boolean isOn() {
    return on;
  }

  Change update(long value) {
    if (!on && turnsOn.test(value)) {
      on = true;
      return Change.ON;
    }
    if (on && turnsOff.test(value)) {
      on = false;
      return Change.OFF;
    }
    return Change.NONE;
  }
}
