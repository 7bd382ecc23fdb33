package io.quorate.raftqueue.api.message;

import io.quorate.message.v1.LargeBody;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.List;

/**
 * Writes and reads the bodies that are too large for a Raft entry. Such a body is stored once, in
 * parts. Its message has a {@link LargeBody}, and only the beginning in {@link Message#getBody}.
 *
 * <p>That message can be published, committed and kept in the trash like any other, in any queues
 * but streams. The broker frees a body some seconds after the last message that refers to it has
 * gone, unless an upload or a download is still open. So whoever has such a message that no queue
 * has any more opens a download at once. Thread-safe.
 */
public interface LargeBodies {
  /** The largest body that a message contains itself. */
  int MAX_INLINE_BYTES = 16 << 20;

  int MAX_BYTES = 512 << 20;

  /** The size of each part but the last. */
  int PART_BYTES = 256 << 10;

  /** What a message contains of its large body. */
  int BEGINNING_BYTES = 4 << 10;

  /** What a download holds in memory at most. */
  int READ_AHEAD_BYTES = 4 * PART_BYTES;

  /**
   * Begins a body. It counts against the quota of the virtual host from now on.
   *
   * @param bytes the size of the whole body, from 1 to {@link #MAX_BYTES}
   * @param queues those that its message is going to enter, as far as they are known
   * @throws RefusedException if one of them is a stream, or if the cluster is below feature level 5
   */
  BodyUpload upload(String vhost, int bytes, List<QueueRef> queues);

  /**
   * @throws RefusedException if one of the queues is a stream
   */
  void requireTakers(long bytes, List<QueueRef> queues);

  /** Keeps a body from being freed until the result is closed. It reads nothing yet. */
  BodyDownload download(LargeBody body);

  /**
   * The refusal of a large body by something that takes only inline ones.
   *
   * @param taker such as "a transaction"
   */
  static RefusedException tooLargeFor(String taker, long bytes) {
    return new RefusedException(
        RefusedException.Reason.PRECONDITION_FAILED,
        "the body is too large for %s: expected at most %d bytes, got %d"
            .formatted(taker, MAX_INLINE_BYTES, bytes));
  }
}
