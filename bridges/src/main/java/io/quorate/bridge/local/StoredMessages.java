package io.quorate.bridge.local;

import io.quorate.frontend.message.StreamRecords;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamRead;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reads a message of a queue or a stream without a delivery. */
final class StoredMessages {
  private static final StreamRead.Options ONE_BLOCK =
      new StreamRead.Options(1, StreamFilter.ALL, false);

  private StoredMessages() {}

  /** Completes on any thread; empty if the message is gone. */
  static CompletableFuture<Optional<Message>> read(
      Broker broker, QueueDefinition queue, long position) {
    if (queue.isStream()) {
      return readRecord(broker, queue, StreamCursor.atOffset(position), position);
    }
    return broker
        .peek(queue.ref(), new PeekOptions(position, false, 1, Integer.MAX_VALUE))
        .thenApply(
            page ->
                page.messages().stream()
                    .filter(one -> one.getDelivery().getPosition() == position)
                    .map(one -> one.getDelivery().getMessage())
                    .findFirst());
  }

  private static CompletableFuture<Optional<Message>> readRecord(
      Broker broker, QueueDefinition stream, StreamCursor cursor, long offset) {
    return broker
        .streams()
        .read(stream.ref(), cursor, ONE_BLOCK)
        .thenComposeAsync(
            read -> {
              for (Block block : read.blocks()) {
                StreamRecords records = new StreamRecords(block, stream.name());
                records.skipTo(offset);
                if (records.next() && records.offset() == offset) {
                  return CompletableFuture.completedFuture(Optional.of(records.message()));
                }
              }
              return read.isAtEnd() || read.next().offset() > offset
                  ? CompletableFuture.completedFuture(Optional.empty())
                  : readRecord(broker, stream, read.next(), offset);
            });
  }
}
