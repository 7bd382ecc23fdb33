package io.quorate.chaos.cluster;

import java.util.Optional;

/** What tests need of the machine. Without it a test fails, and says what to install. */
public final class Requirements {

  private Requirements() {}

  /**
   * Fails unless something can be done on this machine.
   *
   * @param obstacle what is missing and how to get it; empty if nothing is
   */
  public static void check(Optional<String> obstacle) {
    check(obstacle.isEmpty(), obstacle.orElse(""));
  }

  /** As {@link #check(Optional)}, with an obstacle that counts unless {@code met}. */
  public static void check(boolean met, String obstacle) {
    if (!met) {
      throw new AssertionError("required here: " + obstacle);
    }
  }
}
