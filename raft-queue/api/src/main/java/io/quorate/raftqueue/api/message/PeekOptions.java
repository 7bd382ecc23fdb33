package io.quorate.raftqueue.api.message;

import java.util.List;

/**
 * Which messages {@code Broker.peek} reads.
 *
 * @param position the first one: at this position or, if there is none, next to it
 * @param backwards towards the front of the queue
 * @param maxMessages at least 1; {@code peek.messages} limits it too
 * @param maxBodyBytes longer bodies are cut
 * @param onlyPositions ascending, and not with {@code backwards}; empty for all messages. A leader
 *     of an earlier release returns the messages between them too
 */
public record PeekOptions(
    long position, boolean backwards, int maxMessages, int maxBodyBytes, List<Long> onlyPositions) {

  /** Position of the oldest message. */
  public static final long FRONT = 0;

  /** Position of the newest message, to read backwards. */
  public static final long END = Long.MAX_VALUE;

  public PeekOptions(long position, boolean backwards, int maxMessages, int maxBodyBytes) {
    this(position, backwards, maxMessages, maxBodyBytes, List.of());
  }

  public PeekOptions withPosition(long other) {
    return new PeekOptions(other, backwards, maxMessages, maxBodyBytes, onlyPositions);
  }

  public PeekOptions withWholeBodies() {
    return new PeekOptions(position, backwards, maxMessages, Integer.MAX_VALUE, onlyPositions);
  }

  public PeekOptions withMaxMessages(int other) {
    return new PeekOptions(position, backwards, other, maxBodyBytes, onlyPositions);
  }
}
