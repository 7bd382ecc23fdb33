package io.quorate.raftqueue.cluster.stream;

import io.quorate.link.v1.BlocksQuery.Purpose;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;

/**
 * A read at one replica.
 *
 * @param index with the purpose COPY: an entry after which the stream had the segment
 */
record Query(
    long streamId,
    StreamCursor cursor,
    int maxBytes,
    StreamFilter filter,
    Purpose purpose,
    long index) {

  static final int MAX_BYTES = 1 << 20;

  Query with(Purpose other, int limitBytes) {
    return new Query(streamId, cursor, Math.min(maxBytes, limitBytes), filter, other, index);
  }
}
