package io.quorate.raftqueue.cluster.stream;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.BlocksQuery;
import io.quorate.link.v1.BlocksReply;
import io.quorate.link.v1.Cursor;
import io.quorate.link.v1.SegmentList;
import io.quorate.log.v1.StreamRecord;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.StreamState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;

/** Reads and lists of segments as messages between nodes. */
final class StreamMessages {
  private StreamMessages() {}

  static BlocksQuery.Builder encode(int shard, Query query) {
    return BlocksQuery.newBuilder()
        .setShard(shard)
        .setStreamId(query.streamId())
        .setCursor(encode(query.cursor()))
        .setMaxBytes(query.maxBytes())
        .addAllFilterHashes(query.filter().hashes())
        .setPurpose(query.purpose())
        .setIndex(query.index());
  }

  static Query decode(BlocksQuery query) {
    return new Query(
        query.getStreamId(),
        decode(query.getCursor()),
        Math.min(query.getMaxBytes(), Query.MAX_BYTES),
        new StreamFilter(new HashSet<>(query.getFilterHashesList())),
        query.getPurpose(),
        query.getIndex());
  }

  static BlocksReply.Builder encode(StreamRead read) {
    BlocksReply.Builder reply =
        BlocksReply.newBuilder()
            .setNext(encode(read.next()))
            .setFirstOffset(read.firstOffset())
            .setEndOffset(read.endOffset());
    read.blocks().forEach(block -> reply.addBlocks(block.bytes()));
    return reply;
  }

  static StreamRead decode(BlocksReply reply) {
    List<Block> blocks = new ArrayList<>();
    try {
      for (ByteString bytes : reply.getBlocksList()) {
        blocks.add(Block.read(bytes));
      }
    } catch (IOException e) {
      throw new CompletionException(e);
    }
    return new StreamRead(
        blocks, decode(reply.getNext()), reply.getFirstOffset(), reply.getEndOffset());
  }

  private static Cursor.Builder encode(StreamCursor cursor) {
    return Cursor.newBuilder()
        .setOffset(cursor.offset())
        .setTimeMs(cursor.timeMs())
        .setHint(cursor.hint());
  }

  private static StreamCursor decode(Cursor cursor) {
    return new StreamCursor(cursor.getOffset(), cursor.getTimeMs(), cursor.getHint());
  }

  static SegmentList encode(long index, Map<Long, List<Segment>> streams) {
    SegmentList.Builder list = SegmentList.newBuilder().setIndex(index);
    streams.forEach(
        (id, segments) -> {
          StreamRecord.Builder stream = StreamRecord.newBuilder();
          segments.forEach(segment -> stream.addSegments(segment.toRecord()));
          list.putStreams(id, stream.build());
        });
    return list.build();
  }

  static Map<Long, List<Segment>> decode(SegmentList list) {
    Map<Long, List<Segment>> segments = new TreeMap<>();
    list.getStreamsMap().forEach((id, stream) -> segments.put(id, StreamState.segments(stream)));
    return segments;
  }
}
