package io.quorate.raftqueue.api.message;

import io.quorate.raftqueue.api.catalog.QueueDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Tells the node where a consumer of a stream waits for its client: for an ack, for credit, or for
 * room in the socket. For the consumer's thread.
 */
public final class ReaderHalt {
  /** The offset of a consumer that waits for the broker, is not active, or has ended. */
  public static final long NONE = -1;

  private final Streams streams;
  private final QueueDefinition stream;
  private final @Nullable String name;
  private long reported = NONE;

  public ReaderHalt(Streams streams, QueueDefinition stream, @Nullable String name) {
    this.streams = streams;
    this.stream = stream;
    this.name = name;
  }

  /** Sets the first offset that the client has not taken. The last call must give {@link #NONE}. */
  public void set(long offset) {
    if (offset != reported) {
      reported = offset;
      streams.reportHalt(this, offset);
    }
  }

  public QueueDefinition stream() {
    return stream;
  }

  public @Nullable String name() {
    return name;
  }
}
