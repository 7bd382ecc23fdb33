package io.quorate.streams.protocol;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Cuts a Publish frame that exceeds the agreed size into smaller ones while it arrives. Some
 * clients put all their waiting messages into one frame. It holds one incomplete entry and one
 * piece of input at most, so flow control works within the frame.
 */
final class PublishCutter {

  /** The key, the version, the publisher and the number of entries. */
  private static final int HEAD_BYTES = 9;

  private static final int COUNT_POSITION = 5;
  private static final int PIECE_BYTES = 256 << 10;

  private final int frameBytes;
  private final int maxFrameBytes;
  private final int maxEntryBytes;

  /** The head, and then the entries that were not passed on, up to its position. */
  private ByteBuffer held = ByteBuffer.allocate(0);

  private int missingBytes;
  private int passedEntries;

  PublishCutter(int frameBytes, int maxFrameBytes, int maxEntryBytes) {
    this.frameBytes = frameBytes;
    this.maxFrameBytes = maxFrameBytes;
    this.maxEntryBytes = maxEntryBytes;
    this.missingBytes = frameBytes;
  }

  boolean isComplete() {
    return missingBytes == 0;
  }

  int heldBytes() {
    return held.position();
  }

  /**
   * Consumes a piece of the input. Returns a frame with the entries that are complete now, or null
   * if there is none.
   *
   * @throws FrameException if it is another command, is malformed, or has too large an entry
   */
  @Nullable ByteBuffer take(ByteBuffer in) {
    append(in);
    if (held.position() < Integer.BYTES) {
      return null;
    }
    if (held.getShort(0) != Command.PUBLISH.key()) {
      throw FrameException.tooLarge("frame", maxFrameBytes, frameBytes);
    }
    int end = HEAD_BYTES;
    int entries = 0;
    for (int next = findEntryEnd(end); next >= 0; next = findEntryEnd(end)) {
      end = next;
      entries++;
    }
    passedEntries += entries;
    if (entries == 0 && !isComplete()) {
      return null;
    }
    int announced = held.getInt(COUNT_POSITION);
    if (passedEntries > announced
        || (isComplete() && (passedEntries < announced || end < held.position()))) {
      throw FrameException.unknown("expected %d entries that fill the frame", announced);
    }
    ByteBuffer part = held;
    int rest = part.position() - end;
    held =
        ByteBuffer.allocate(HEAD_BYTES + rest)
            .put(part.slice(0, HEAD_BYTES))
            .put(part.slice(end, rest));
    return part.slice(0, end).putInt(COUNT_POSITION, entries);
  }

  private void append(ByteBuffer in) {
    int taken = Math.min(Math.min(missingBytes, PIECE_BYTES), in.remaining());
    if (held.remaining() < taken) {
      int room = Math.min(missingBytes, Math.max(taken, held.position() / 2));
      held = ByteBuffer.allocate(held.position() + room).put(held.flip());
    }
    held.put(in.slice(in.position(), taken));
    in.position(in.position() + taken);
    missingBytes -= taken;
  }

  /** Returns -1 if the entry that begins here is incomplete. */
  private int findEntryEnd(int start) {
    int at = start + Long.BYTES;
    if (held.getShort(Short.BYTES) > 1) { // from version 2 on, a filter value follows the id
      if (at + Short.BYTES > held.position()) {
        return -1;
      }
      at += Short.BYTES + Math.max(0, held.getShort(at));
    }
    if (at >= held.position()) {
      return -1;
    }
    at += held.get(at) < 0 ? FieldReader.SUB_BATCH_HEADER : Integer.BYTES;
    if (at > held.position()) {
      return -1;
    }
    int size = held.getInt(at - Integer.BYTES);
    if (size < 0 || size > maxEntryBytes) {
      throw FrameException.tooLarge("message", maxEntryBytes, size);
    }
    return at + size <= held.position() ? at + size : -1;
  }
}
