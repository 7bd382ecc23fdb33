package io.quorate.raftqueue.api.stream;

import java.util.List;

/**
 * The result of {@code Streams.read}.
 *
 * @param blocks checked, in order. The first may begin before the cursor. There may be none
 *     although the read was to wait: a filter has passed over many
 * @param next for the next read
 * @param firstOffset of the stream at the replica that was read: its oldest record
 * @param endOffset there: the offset of the next record that it is going to get
 */
public record StreamRead(List<Block> blocks, StreamCursor next, long firstOffset, long endOffset) {
  /**
   * What a read asks for.
   *
   * @param maxBytes of all blocks; a first block may exceed it. The broker may return less
   * @param waits whether a read at the end waits for a block; else it returns none
   */
  public record Options(int maxBytes, StreamFilter filter, boolean waits) {}

  /** Whether the replica had nothing more. */
  public boolean isAtEnd() {
    return next.offset() >= endOffset;
  }
}
