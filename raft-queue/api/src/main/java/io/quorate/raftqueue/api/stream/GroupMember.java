package io.quorate.raftqueue.api.stream;

import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * A consumer of a stream that takes turns with the others of its name. It survives a change of the
 * leader. Thread-safe.
 *
 * <pre>
 *   waiting --onActivated--> active --onDeactivated--> stepping down --stepDown--> waiting
 *   active --onPaused--> paused --onResumed--> active
 *                        paused --onDeactivated--> stepping down
 * </pre>
 */
public interface GroupMember {
  /** Called by one thread at a time; must not block. */
  interface Listener {
    /**
     * It is this member's turn.
     *
     * @param storedOffset under the name of the group, with all that the last member has stored
     *     before it stepped down or left
     */
    void onActivated(OptionalLong storedOffset);

    /**
     * Its turn is over: it stops reading, stores its offset and calls {@link #stepDown}. The group
     * waits until then, so the frontend limits that time.
     */
    void onDeactivated();

    /** Its node has lost the leader, which may activate another member: it stops reading. */
    void onPaused();

    /** It has remained the active member, and reads on. */
    void onResumed();

    /** The stream is deleted: no call will follow. */
    void onStreamDeleted();
  }

  /** As {@code ConsumerHandle.id}. */
  long id();

  /** The answer to {@link Listener#onDeactivated}; without effect at other times. */
  void stepDown();

  /** Leaves the group, in any state. The next member begins after the earlier calls took effect. */
  CompletableFuture<Void> leave();
}
