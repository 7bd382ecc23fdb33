package io.quorate.bridge.remote;

import io.quorate.bridge.remote.RemoteQueue.AutoDelete;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a remote source has a consumer. A broker deletes an auto-delete queue with its last
 * consumer, and with its unacknowledged messages. So a bridge is never the first consumer of such a
 * queue, and as the last one it leaves only an empty queue.
 *
 * <p>It does no I/O: its caller reports wishes, counts and the time, and carries out each action
 * before it asks for the next.
 */
public final class SourceKeeper {

  /** How the source is attached to its queue. */
  public enum State {
    /** It has no consumer. */
    POLLING,
    /** It has a consumer, or is starting one. */
    JOINED,
    /** It counts the consumers in order to cancel its own, or is cancelling it. */
    LEAVING,
    /** It is closed, and a consumer without credit keeps the queue for its successor. */
    STOOD_IN
  }

  /** What the caller does next. */
  public enum Action {
    NONE,
    /** It fetches one message without a consumer. */
    POLL,
    /** It counts the messages and consumers of the queue, and reports them. */
    COUNT,
    /** It starts a consumer, or keeps the one that it has. */
    CONSUME,
    /** It ends its consumer, and reports that. */
    CANCEL,
    /**
     * It counts again, and cancels in the same request unless its consumer is the last by then. The
     * request can wait behind those of other bridges.
     */
    CANCEL_UNLESS_LAST,
    /**
     * It closes the source, since only a stand-in keeps the queue and its bindings for a successor.
     */
    CLOSE
  }

  /** What the bridge wants of its source. */
  public enum Wish {
    /** It wants messages, and has room for them. */
    READ,
    /** As {@link #READ}, but it must not start a consumer. */
    POLL,
    /** It wants messages, but has no room now. */
    WAIT,
    /** It wants no messages, but takes a backlog that would be deleted otherwise. */
    LEAVE,
    /** As {@link #LEAVE}, and it will close the source within seconds. */
    END,
    /** It wants no messages, whatever becomes of the queue. */
    ABANDON
  }

  private static final long COUNT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * Counts take at most this part of the time of a connection's thread, which bridges can share.
   */
  private static final int COUNT_SHARE = 10;

  /** A single count can still include the consumer that a stand-in has just replaced. */
  private static final int SIGHTINGS = 2;

  private final AutoDelete autoDelete;
  private State state = State.POLLING;
  private long countAtNanos;
  private int sightings;

  /** A queue of which nobody knows whether it is auto-delete is polled, which deletes no queue. */
  public SourceKeeper(AutoDelete autoDelete, long nowNanos) {
    this.autoDelete = autoDelete;
    this.countAtNanos = nowNanos;
  }

  /** How the source is attached now. */
  public State state() {
    return state;
  }

  /** Whether the end of the source's channel could delete the queue. */
  public boolean holdsQueue() {
    return autoDelete == AutoDelete.YES && state != State.POLLING;
  }

  /**
   * The action for a source that awaits no answer.
   *
   * @param canCount whether the answer to a count would be read
   * @param canTrustCount whether each consumer that the broker counts will stay: none of them is a
   *     stand-in of this bridge, or is leaving
   */
  public Action next(Wish wish, boolean canCount, boolean canTrustCount, long nowNanos) {
    boolean mayCount = autoDelete == AutoDelete.YES && canCount && nowNanos - countAtNanos >= 0;
    Action action =
        switch (state) {
          case POLLING -> withoutConsumer(wish, mayCount);
          case JOINED -> withConsumer(wish, mayCount && canTrustCount);
          case LEAVING, STOOD_IN -> Action.NONE;
        };
    if (action == Action.COUNT) {
      countAtNanos = nowNanos;
    }
    return action;
  }

  private Action withoutConsumer(Wish wish, boolean mayCount) {
    if (wish != Wish.READ) {
      return wish == Wish.POLL ? Action.POLL : Action.NONE;
    } else if (autoDelete == AutoDelete.NO) {
      return enter(State.JOINED, Action.CONSUME);
    }
    return mayCount ? Action.COUNT : Action.POLL;
  }

  private Action withConsumer(Wish wish, boolean mayCount) {
    if (wish == Wish.READ || wish == Wish.POLL || wish == Wish.WAIT) {
      return Action.CONSUME;
    } else if (wish == Wish.ABANDON || autoDelete == AutoDelete.NO) {
      return enter(State.LEAVING, Action.CANCEL);
    }
    return mayCount ? enter(State.LEAVING, Action.COUNT) : Action.NONE;
  }

  private Action enter(State next, Action action) {
    state = next;
    return action;
  }

  /**
   * The action after a count.
   *
   * @param consumers of the queue, including that of the source
   * @param messages that are ready in the queue, or that the source has not acknowledged
   */
  public Action onCounted(Wish wish, long consumers, long messages, long nowNanos) {
    if (state == State.POLLING && consumers > 0 && (wish == Wish.READ || wish == Wish.WAIT)) {
      return enter(State.JOINED, Action.CONSUME); // so that the queue outlasts the other consumer
    } else if (state == State.LEAVING && consumers > 1) {
      return Action.CANCEL_UNLESS_LAST;
    } else if (state == State.LEAVING && messages == 0) {
      return wish == Wish.END ? enter(State.JOINED, Action.CLOSE) : Action.CANCEL;
    }
    onNotCounted(nowNanos);
    return Action.NONE;
  }

  /** A count has failed or changes nothing, so the source stays as it is until the next. */
  public void onNotCounted(long nowNanos) {
    state = state == State.LEAVING ? State.JOINED : state;
    countAtNanos += Math.max(COUNT_NANOS, COUNT_SHARE * (nowNanos - countAtNanos));
  }

  /** The consumer has ended, by a cancellation of the source or of the broker. */
  public void onCancelled() {
    state = state == State.STOOD_IN ? state : State.POLLING;
  }

  /** The source closes. Returns whether a stand-in has to attach first. */
  public boolean close() {
    state = holdsQueue() ? State.STOOD_IN : State.POLLING;
    return state == State.STOOD_IN;
  }

  /** Returns whether the stand-in may leave, given how many other consumers it has counted. */
  public boolean mayStandInLeave(long others) {
    sightings = others > 0 ? sightings + 1 : 0;
    return sightings >= SIGHTINGS;
  }
}
