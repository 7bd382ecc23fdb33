package io.quorate.raftqueue.api.message;

import java.util.Map;

/**
 * What must hold for a queue to be deleted.
 *
 * @param ifUnused it has no consumer
 * @param ifEmpty it has no ready message; unacknowledged ones are deleted with it
 * @param ifHadConsumer it has had a consumer since it was declared last
 * @param ifArguments these of its arguments have these texts
 */
public record DeleteCondition(
    boolean ifUnused, boolean ifEmpty, boolean ifHadConsumer, Map<String, String> ifArguments) {

  /** A queue is deleted in any case, even if its shard has no leader. */
  public static final DeleteCondition NONE = new DeleteCondition(false, false, false);

  /** For an auto-delete queue that has lost a consumer. */
  public static final DeleteCondition LAST_CONSUMER_GONE = new DeleteCondition(true, false, true);

  public DeleteCondition(boolean ifUnused, boolean ifEmpty, boolean ifHadConsumer) {
    this(ifUnused, ifEmpty, ifHadConsumer, Map.of());
  }

  /** For a client's {@code queue.delete}. */
  public static DeleteCondition of(boolean ifUnused, boolean ifEmpty) {
    return new DeleteCondition(ifUnused, ifEmpty, false);
  }
}
