package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.stream.StreamState;

/** Where a stream is to begin. A cut that removes records needs a {@link CatalogProof}. */
final class StreamCut {
  static final StreamCut NONE = new StreamCut(0);

  private final long firstOffset;

  private StreamCut(long firstOffset) {
    this.firstOffset = firstOffset;
  }

  static StreamCut keepingAll(StreamState stream) {
    return new StreamCut(stream.firstOffset());
  }

  static StreamCut byLimits(
      StreamLeader leader, StreamState stream, CatalogProof current, long now) {
    return new StreamCut(Retention.firstKept(stream, leader.settings(current), now));
  }

  long firstOffset() {
    return firstOffset;
  }
}
