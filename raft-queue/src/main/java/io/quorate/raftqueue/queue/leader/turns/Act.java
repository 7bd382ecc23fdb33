package io.quorate.raftqueue.queue.leader.turns;

import static io.quorate.raftqueue.queue.leader.turns.Phase.AWAITING_WITHDRAWAL;
import static io.quorate.raftqueue.queue.leader.turns.Phase.CLOSED;
import static io.quorate.raftqueue.queue.leader.turns.Phase.CLOSING;
import static io.quorate.raftqueue.queue.leader.turns.Phase.HALTED;
import static io.quorate.raftqueue.queue.leader.turns.Phase.PURGING;
import static io.quorate.raftqueue.queue.leader.turns.Phase.REMNANT;
import static io.quorate.raftqueue.queue.leader.turns.Phase.RETURNING;
import static io.quorate.raftqueue.queue.leader.turns.Phase.SET_ASIDE;
import static io.quorate.raftqueue.queue.leader.turns.Phase.WITHDRAWING;

import io.quorate.link.v1.Request;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What is done to a queue. Each row names the {@link Phase}s that delay the act, and then those
 * that refuse it. All other phases admit it.
 */
public enum Act {
  /** A client's message enters the queue. A closed queue leaves that decision to the apply step. */
  PUBLISH(Set.of(), Set.of(SET_ASIDE, REMNANT)),
  /** A transaction relies on the queue, as a source or a target, to take its part of the commit. */
  RESERVE(Set.of(), Set.of(CLOSED, CLOSING)),
  /** The queue has a turn, in which it drops the messages that have returned once too often. */
  DROP(
      Set.of(HALTED, PURGING, WITHDRAWING, AWAITING_WITHDRAWAL, SET_ASIDE, CLOSING),
      Set.of(REMNANT)),
  /** In that turn it also delivers messages, and follows all its rules. */
  DELIVER(
      Set.of(HALTED, PURGING, WITHDRAWING, AWAITING_WITHDRAWAL, RETURNING, SET_ASIDE, CLOSING),
      Set.of(REMNANT)),
  /** A new message is compared with its twin, which is a stored message with the same key. */
  COMPARE(Set.of(PURGING, WITHDRAWING), Set.of()),
  /** An operator takes single messages out of the queue. */
  WITHDRAW(Set.of(), Set.of(HALTED, PURGING, SET_ASIDE)),

  /** A client starts a consumer. */
  CONSUME(Set.of(HALTED, PURGING, WITHDRAWING, CLOSING), Set.of(CLOSED, SET_ASIDE, REMNANT)),
  /** A client gets a message, or asks for room. */
  USE(Set.of(HALTED, PURGING, WITHDRAWING), Set.of(CLOSED, SET_ASIDE, REMNANT)),
  /** A client purges the queue. */
  PURGE(Set.of(HALTED, PURGING, WITHDRAWING), Set.of(CLOSED, SET_ASIDE)),
  /** A client declares the queue again, or deletes it. */
  REDEFINE(Set.of(HALTED, PURGING, WITHDRAWING, CLOSING), Set.of(CLOSED, REMNANT)),
  /** A consumer takes what is ready, and gives up the rest of its credit. */
  DRAIN(Set.of(HALTED, PURGING, WITHDRAWING, RETURNING), Set.of(CLOSED)),
  /** A client makes any other request, such as for figures. */
  INSPECT(Set.of(HALTED, PURGING, WITHDRAWING), Set.of(CLOSED)),
  /** A client ends a consumer. */
  CANCEL(Set.of(HALTED, PURGING, WITHDRAWING), Set.of()),

  /** A new leader takes over the consumers of the queue, with their messages. */
  HAND_OVER(Set.of(), Set.of(SET_ASIDE)),
  /**
   * The broker works on the queue by itself: it forwards dead letters, cuts a stream, or deletes an
   * auto-delete queue.
   */
  MAINTAIN(Set.of(), Set.of(SET_ASIDE)),
  /** The queue is deleted because it was not used for its time. */
  EXPIRE(Set.of(), Set.of(SET_ASIDE, REMNANT)),
  /** The broker proposes to close the queue. */
  CLOSE(Set.of(CLOSING), Set.of(CLOSED)),
  /** A move seals the queue in this shard. */
  SEAL(Set.of(CLOSED, RETURNING, SET_ASIDE), Set.of()),
  /** An idle queue gives up its leader's memory. */
  REST(Set.of(PURGING, WITHDRAWING, AWAITING_WITHDRAWAL, RETURNING, CLOSING), Set.of());

  @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
  private final Set<Phase> delaying;

  @SuppressWarnings("ImmutableEnumChecker") // only Phase reads it, for each message
  private final Phase[] obstacles;

  Act(Set<Phase> delaying, Set<Phase> refusing) {
    this.delaying = delaying;
    this.obstacles =
        Stream.concat(delaying.stream(), refusing.stream()).sorted().toArray(Phase[]::new);
  }

  public static Act of(Request request) {
    return switch (request.getKindCase()) {
      case CONSUME -> CONSUME;
      case GET, ROOM, TENANT_ROOM -> USE;
      case PURGE -> PURGE;
      case REDECLARE, DELETE -> REDEFINE;
      case DRAIN -> DRAIN;
      case CANCEL -> CANCEL;
      default -> INSPECT;
    };
  }

  public boolean isDelayedBy(Phase phase) {
    return delaying.contains(phase);
  }

  /** The phases that do not admit it, in their order. */
  Phase[] obstacles() {
    return obstacles;
  }
}
