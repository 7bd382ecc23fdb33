package io.quorate.bridge;

import io.quorate.raftqueue.api.admin.Bridges.State;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** What a {@link Run} drives and reports. For the loop. */
public interface Work {

  /** Why it ends. */
  enum End {
    STOPPED,
    /** It has reached its limit or its lifetime. */
    FINISHED,
    FAILED
  }

  /** Does what is due. Called when it has asked for that, and several times a second. */
  void step();

  /** In milliseconds, if a step is due that no event will ask for; else -1. */
  long pauseLeftMs();

  /** Forwards what it has, and ends. */
  void stop();

  /** Completes on any thread, when the source has all that was not forwarded. */
  CompletableFuture<End> ended();

  State state();

  /** Why it is blocked or has failed; else empty. */
  String reason();

  /** Names the latest message that it has left at its source; else empty. */
  default String notice() {
    return "";
  }

  /** Whether it has a consumer at its source, which keeps that queue from expiring. */
  default boolean isConsuming() {
    return false;
  }

  /** See {@link Source#holdsQueue}. */
  default boolean holdsSource() {
    return false;
  }

  /** Whether it ends its consumer as soon as that loses nothing. */
  default void setLeaving(boolean isLeaving) {}

  long forwarded();

  /** The messages that have left the source although the destination had no queue for them. */
  default long unroutable() {
    return 0;
  }

  /** Names the route of the latest such message, until that is known to lead to a queue. */
  default @Nullable String noRoute() {
    return null;
  }

  /** The deliveries that it has not acked. */
  int held();

  /** How many more messages it forwards at most; -1 without a limit. */
  long remaining();

  long idleMs();

  boolean isExactlyOnce();
}
