package io.quorate.streams;

import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.api.stream.StreamStart;
import io.quorate.raftqueue.api.stream.StreamStats;
import io.quorate.streams.protocol.Code;
import io.quorate.streams.protocol.FieldReader;
import io.quorate.streams.protocol.FrameException;
import io.quorate.streams.protocol.FrameWriter;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The offsets that consumers store, and those that a stream has. */
final class Offsets {

  /** The type of an offset specification that is a number. */
  static final int BY_NUMBER = 4;

  private final StreamConnection connection;
  private boolean hasLoggedRefusal;

  Offsets(StreamConnection connection) {
    this.connection = connection;
  }

  static StreamStart readStart(FieldReader in) {
    return readStart(in.uint16(), in);
  }

  /** Reads the rest of an offset specification. */
  static StreamStart readStart(int type, FieldReader in) {
    return switch (type) {
      case 1 -> StreamStart.FIRST;
      case 2 -> StreamStart.LAST;
      case 3 -> StreamStart.NEXT;
      case BY_NUMBER -> {
        long unsigned = in.int64();
        yield StreamStart.atOffset(unsigned < 0 ? Long.MAX_VALUE : unsigned);
      }
      case 5 -> StreamStart.atTime(Math.max(0, in.int64()));
      default -> throw FrameException.unknown("type of offset: expected 1 to 5, got %d", type);
    };
  }

  /** Unlike in AMQP, a reader beyond the end begins with the next message, as in RabbitMQ. */
  static CompletableFuture<StreamCursor> findStart(
      Streams streams, QueueRef stream, StreamStart start) {
    if (start.kind() != StreamStart.Kind.OFFSET) {
      return streams.resolve(stream, start);
    }
    return streams
        .resolve(stream, StreamStart.NEXT)
        .thenApply(end -> StreamCursor.atOffset(Math.min(start.value(), end.offset())));
  }

  /** Has no response, so only the log tells of a refusal. */
  void store(String name, String streamName, long offset) {
    try {
      StreamConnection.requireName(name);
      CompletableFuture<Optional<QueueDefinition>> target =
          connection
              .readableStream(streamName)
              .thenCompose(
                  stream ->
                      connection
                          .rewinds()
                          .allowsStoring(stream.ref(), name, offset)
                          .thenApply(isAllowed -> Optional.of(stream).filter(any -> isAllowed)));
      Consumer<QueueDefinition> store =
          stream -> connection.traffic().storeOffset(stream, name, offset);
      if (target.isDone() && !target.isCompletedExceptionally()) {
        target.join().ifPresent(store);
        return;
      }
      connection
          .endpoint()
          .awaitOutcome(
              target,
              (stream, error) -> {
                if (stream == null) {
                  logRefusal("stream '" + streamName + "' was not found, or did not answer");
                } else {
                  stream.ifPresent(store);
                }
              });
    } catch (RefusedException e) {
      if (!Failures.isOfRequest(e)) {
        throw e;
      }
      logRefusal(String.valueOf(e.getMessage()));
    }
  }

  private void logRefusal(String cause) {
    if (!hasLoggedRefusal) {
      hasLoggedRefusal = true;
      connection.log("an offset was not stored, and further ones are not logged: " + cause);
    }
  }

  void query(Request request, String name, String streamName) {
    Streams streams = connection.streams();
    request.await(
        connection
            .readableStream(streamName)
            .thenCompose(stream -> streams.storedOffset(stream.ref(), name)),
        stored -> {
          if (stored.isEmpty() || connection.rewinds().isHidden(stored)) {
            request.answer(Code.NO_OFFSET);
          } else {
            request.accept().int64(stored.getAsLong()).end();
          }
        });
  }

  void stats(Request request, String streamName) {
    Streams streams = connection.streams();
    request.await(
        connection.readableStream(streamName).thenCompose(stream -> streams.stats(stream.ref())),
        stats -> writeStats(request.accept(), stats));
  }

  /** The id of a chunk is its first offset. An empty stream has -1 for all. */
  private static void writeStats(FrameWriter out, StreamStats stats) {
    boolean isEmpty = stats.records() == 0;
    long lastChunk = isEmpty ? -1 : Math.max(stats.firstOffset(), stats.lastBlockOffset());
    out.int32(4);
    out.text("first_chunk_id").int64(isEmpty ? -1 : stats.firstOffset());
    out.text("last_chunk_id").int64(lastChunk);
    out.text("committed_chunk_id").int64(lastChunk);
    out.text("committed_offset").int64(isEmpty ? -1 : stats.nextOffset() - 1);
    out.end();
  }

  /** Answers with the offset at which a subscription would begin now. */
  void resolve(Request request, String streamName, StreamStart start) {
    Streams streams = connection.streams();
    request.await(
        connection
            .readableStream(streamName)
            .thenCompose(stream -> findOffset(streams, stream.ref(), start)),
        offset -> request.accept().uint16(BY_NUMBER).int64(offset).end());
  }

  private static CompletableFuture<Long> findOffset(
      Streams streams, QueueRef stream, StreamStart start) {
    CompletableFuture<StreamCursor> resolved = streams.resolve(stream, start);
    if (start.equals(StreamStart.NEXT) || start.equals(StreamStart.LAST)) {
      return resolved.thenApply(StreamCursor::offset);
    }
    return resolved.thenCompose(cursor -> findRecord(streams, stream, cursor));
  }

  /** The first one that a reader gets, or else the end. */
  private static CompletableFuture<Long> findRecord(
      Streams streams, QueueRef stream, StreamCursor from) {
    return streams
        .read(stream, from, new StreamRead.Options(1, StreamFilter.ALL, false))
        .thenCompose(
            read -> {
              if (!read.blocks().isEmpty()) {
                long first = Math.max(read.firstOffset(), read.blocks().get(0).firstOffset());
                return CompletableFuture.completedFuture(Math.max(from.offset(), first));
              }
              return read.isAtEnd()
                  ? CompletableFuture.completedFuture(read.endOffset())
                  : findRecord(streams, stream, read.next());
            });
  }
}
