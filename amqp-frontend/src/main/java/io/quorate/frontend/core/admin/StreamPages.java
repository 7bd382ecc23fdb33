package io.quorate.frontend.core.admin;

import com.google.protobuf.ByteString;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.message.StreamRecords;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamRead;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Reads a stream a page at a time, for administration. Thread-safe.
 *
 * @param executor converts records: a batch may have to be unpacked
 */
record StreamPages(Broker broker, Executor executor) {

  /**
   * @param isUnchecked whether it came by the stream protocol, whose messages no node decodes
   *     before it stores them
   */
  record Entry(long offset, long timeMs, Message message, boolean isUnchecked) {}

  /**
   * @param next the offset at which the next page begins
   * @param isLast whether the range ends with this page
   */
  record Page(List<Entry> entries, long next, boolean isLast) {}

  /** A page has at most so many bytes, or one message. */
  private static final int MAX_BYTES = 2 << 20;

  static final int MAX_MESSAGES = 1_000;

  /** This node may be behind the leader, which has named the range. */
  private static final StreamRead.Options WAITING =
      new StreamRead.Options(MAX_BYTES, StreamFilter.ALL, true);

  /** Ends the wait for a range that was trimmed meanwhile. */
  private static final int WAIT_SECONDS = 10;

  /**
   * The first messages of a range, as they are stored.
   *
   * @param before the first offset after the range; not beyond the end of the stream
   */
  CompletableFuture<Page> read(QueueDefinition stream, long from, long before, int maxMessages) {
    return from >= before
        ? CompletableFuture.completedFuture(new Page(List.of(), before, true))
        : new Reading(stream, from, before, maxMessages).readAt(StreamCursor.atOffset(from));
  }

  /** As {@link Broker#peek}. Positions begin at 1, so the position is the offset plus one. */
  CompletableFuture<PeekResult> peek(QueueDefinition stream, PeekOptions options) {
    int count = Math.min(MAX_MESSAGES, options.maxMessages());
    return broker
        .streams()
        .stats(stream.ref())
        .thenCompose(
            stats -> {
              long first = stats.firstOffset();
              if (options.backwards()) {
                long before = Math.min(options.position(), stats.nextOffset());
                return peekBefore(stream, first, before, count, options);
              }
              long from = Math.max(first, options.position() - 1);
              return read(stream, from, stats.nextOffset(), count)
                  .thenApplyAsync(
                      page ->
                          new PeekResult(
                              describe(page.entries(), options),
                              page.isLast() ? 0 : page.next() + 1),
                      executor);
            });
  }

  /** A stream is read forwards only: halves the range until one page has all of it. */
  private CompletableFuture<PeekResult> peekBefore(
      QueueDefinition stream, long first, long before, int count, PeekOptions options) {
    long from = Math.max(first, before - count);
    return read(stream, from, before, count)
        .thenComposeAsync(
            page -> {
              if (!page.isLast() && count > 1) {
                return peekBefore(stream, first, before, count / 2, options);
              }
              List<PeekedMessage> messages = describe(page.entries(), options);
              Collections.reverse(messages);
              return CompletableFuture.completedFuture(
                  new PeekResult(messages, from > first ? from : 0));
            },
            executor);
  }

  private static List<PeekedMessage> describe(List<Entry> entries, PeekOptions options) {
    List<PeekedMessage> described = new ArrayList<>();
    for (Entry entry : entries) {
      Message message = BasicFormat.convert(entry.message());
      ByteString body = message.getBody();
      ByteString shown = body.substring(0, Math.min(body.size(), options.maxBodyBytes()));
      described.add(
          PeekedMessage.newBuilder()
              .setDelivery(
                  Delivery.newBuilder()
                      .setPosition(entry.offset() + 1)
                      .setMessage(message.toBuilder().setBody(shown)))
              .setBodyBytes(body.size())
              .setOffset(entry.offset())
              .setTimeMs(entry.timeMs())
              .build());
    }
    return described;
  }

  /** A page that is being filled, by one read after the other. */
  private final class Reading {

    private final QueueDefinition stream;
    private final long before;
    private final int maxMessages;
    private final List<Entry> entries = new ArrayList<>();
    private long next;
    private long bytes;

    Reading(QueueDefinition stream, long from, long before, int maxMessages) {
      this.stream = stream;
      this.next = from;
      this.before = before;
      this.maxMessages = maxMessages;
    }

    CompletableFuture<Page> readAt(StreamCursor cursor) {
      return broker
          .streams()
          .read(stream.ref(), cursor, WAITING)
          .orTimeout(WAIT_SECONDS, TimeUnit.SECONDS)
          .thenComposeAsync(
              read -> {
                boolean isTaken = read.blocks().stream().allMatch(this::take);
                if (isTaken) {
                  next = Math.max(next, read.next().offset());
                }
                boolean isLast = next >= before;
                return isLast || !isTaken || entries.size() >= maxMessages
                    ? CompletableFuture.completedFuture(
                        new Page(entries, Math.min(next, before), isLast))
                    : readAt(read.next());
              },
              executor);
    }

    /** Returns whether the page has taken all of the block. */
    private boolean take(Block block) {
      StreamRecords records = new StreamRecords(block, stream.name());
      records.skipTo(next);
      while (records.next()) {
        next = records.offset();
        if (next >= before || entries.size() >= maxMessages) {
          return false;
        }
        Message message = records.message();
        bytes += MessageSize.inFlight(message);
        if (bytes > MAX_BYTES && !entries.isEmpty()) {
          return false;
        }
        entries.add(new Entry(next++, block.timeMs(), message, !block.hasMessages()));
      }
      return true;
    }
  }
}
