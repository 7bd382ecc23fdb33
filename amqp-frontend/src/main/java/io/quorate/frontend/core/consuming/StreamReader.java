package io.quorate.frontend.core.consuming;

import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.socket.EventQueue;
import io.quorate.frontend.message.StreamRecords;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamRead;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the records of a stream for one consumer. It holds the blocks of one read, or waits for
 * one read. For the connection's thread.
 */
final class StreamReader {

  private static final Executor AFTER_A_PAUSE =
      CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS, Runnable::run);

  /** The node counts what a read has returned against its memory for three seconds. */
  private static final Executor AFTER_HOLDING =
      CompletableFuture.delayedExecutor(1_400, TimeUnit.MILLISECONDS, Runnable::run);

  private final Streams streams;
  private final EventQueue events;
  private final QueueDefinition stream;
  private final StreamFilter filter;
  private final Runnable onRead;
  private final ArrayDeque<Block> blocks = new ArrayDeque<>();
  private @Nullable StreamRecords records;
  private @Nullable CompletableFuture<StreamRead> pending;

  /** Behind the blocks. */
  private StreamCursor cursor = StreamCursor.atOffset(0);

  /** Of the stream: a block can begin with records that were trimmed. */
  private long firstOffset;

  /** The first offset in the blocks that {@link #next} has not returned. */
  private long heldOffset;

  private boolean isAtEnd;
  private boolean isWatched;

  StreamReader(
      Streams streams,
      EventQueue events,
      QueueDefinition stream,
      StreamFilter filter,
      Runnable onRead) {
    this.streams = streams;
    this.events = events;
    this.stream = stream;
    this.filter = filter;
    this.onRead = onRead;
  }

  /** Forgets what was read. */
  void seek(StreamCursor to) {
    cancelRead();
    blocks.clear();
    records = null;
    cursor = to;
  }

  /** The next read finds out anew whether the stream has more. */
  void cancelRead() {
    CompletableFuture<StreamRead> cancelled = pending;
    pending = null;
    isAtEnd = false;
    if (cancelled != null) {
      cancelled.cancel(false);
    }
  }

  /** Stands at the next record with at least this offset; null if that has to be read first. */
  @Nullable StreamRecords next(long offset) {
    while (true) {
      if (records != null) {
        records.skipTo(Math.max(offset, firstOffset));
        if (records.next()) {
          heldOffset = records.offset() + 1;
          return records;
        }
      }
      Block block = blocks.poll();
      records = block == null ? null : new StreamRecords(block, stream.name());
      if (records == null) {
        return null;
      }
    }
  }

  /** Whether {@link #next} has passed all that the last read found in the stream. */
  boolean isAtEnd() {
    return isAtEnd && !isHolding();
  }

  private boolean isHolding() {
    return records != null || !blocks.isEmpty();
  }

  /** The first offset that no read has passed yet. */
  long readOffset() {
    return cursor.offset();
  }

  /** Reads on, unless it has records or is reading. */
  void read(long offset, int maxBytes, boolean waits) {
    if (pending != null || isHolding()) {
      return;
    }
    CompletableFuture<StreamRead> read =
        streams.read(
            stream.ref(),
            offset > cursor.offset() ? StreamCursor.atOffset(offset) : cursor,
            new StreamRead.Options(maxBytes, filter, waits));
    pending = read;
    events.post(read, (result, error) -> onAnswer(read, result, error));
  }

  private void onAnswer(
      CompletableFuture<StreamRead> read, @Nullable StreamRead result, @Nullable Throwable error) {
    if (read != pending) {
      return;
    }
    if (result == null) {
      Refusals.of(error); // no replica answers; of a deletion the consumer is told
      AFTER_A_PAUSE.execute(() -> events.post(() -> finish(read)));
      return;
    }
    blocks.addAll(result.blocks());
    heldOffset = blocks.isEmpty() ? 0 : blocks.element().firstOffset();
    cursor = result.next();
    firstOffset = result.firstOffset();
    isAtEnd = result.isAtEnd();
    finish(read);
    watch();
  }

  /** A slow consumer lets go of its blocks, and reads them again when it has room. */
  private void watch() {
    if (isWatched || !isHolding()) {
      return;
    }
    isWatched = true;
    long behindBlocks = cursor.offset();
    Runnable check =
        () -> {
          isWatched = false;
          if (isHolding() && cursor.offset() == behindBlocks) {
            seek(StreamCursor.atOffset(heldOffset));
          }
          watch();
        };
    AFTER_HOLDING.execute(() -> events.post(check));
  }

  private void finish(CompletableFuture<StreamRead> read) {
    if (read == pending) {
      pending = null;
      onRead.run();
    }
  }
}
