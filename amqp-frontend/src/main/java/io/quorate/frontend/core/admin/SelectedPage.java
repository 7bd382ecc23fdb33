package io.quorate.frontend.core.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Fills one page with the messages of a {@link Selection}. It reads one page of the queue at a
 * time, and ends early if that takes long, so that its caller sees progress and can stop. A search
 * in whole bodies ends after the first page, which has as many messages as were asked for.
 */
final class SelectedPage {

  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int READ_MESSAGES = 1_000;

  /** Of a result, whose last message may exceed it. */
  private static final long MAX_BYTES = 1 << 20;

  private final Function<PeekOptions, CompletableFuture<PeekResult>> pages;
  private final Selection selection;
  private final PeekOptions options;
  private final long endNanos = System.nanoTime() + MAX_NANOS;

  private final List<PeekedMessage> found = new ArrayList<>();
  private long bytes;
  private int searched;

  SelectedPage(
      Function<PeekOptions, CompletableFuture<PeekResult>> pages,
      Selection selection,
      PeekOptions options) {
    this.pages = pages;
    this.selection = selection;
    this.options = options;
  }

  CompletableFuture<PeekResult> run() {
    return readFrom(options.position());
  }

  private CompletableFuture<PeekResult> readFrom(long position) {
    PeekOptions from = options.withPosition(position);
    return pages
        .apply(selection.needsBody() ? from.withWholeBodies() : from.withMaxMessages(READ_MESSAGES))
        .thenComposeAsync(this::take);
  }

  private CompletableFuture<PeekResult> take(PeekResult page) {
    for (PeekedMessage peeked : page.messages()) {
      if (isFull()) {
        return endBefore(peeked.getDelivery().getPosition());
      }
      searched++;
      if (selection.has(peeked)) {
        PeekedMessage kept = withOwnBytes(selection.needsBody() ? cut(peeked) : peeked);
        found.add(kept);
        bytes += MessageSize.inFlight(kept.getDelivery().getMessage());
      }
    }
    return page.next() == 0
            || isFull()
            || selection.needsBody()
            || System.nanoTime() - endNanos >= 0
        ? endBefore(page.next())
        : readFrom(page.next());
  }

  private PeekedMessage cut(PeekedMessage peeked) {
    ByteString body = peeked.getDelivery().getMessage().getBody();
    PeekedMessage.Builder shorter = peeked.toBuilder();
    shorter
        .getDeliveryBuilder()
        .getMessageBuilder()
        .setBody(body.substring(0, Math.min(body.size(), options.maxBodyBytes())));
    return shorter.build();
  }

  /** A body can be a view of a whole reply or block, which one match must not keep in memory. */
  private static PeekedMessage withOwnBytes(PeekedMessage peeked) {
    try {
      return PeekedMessage.parseFrom(peeked.toByteArray());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  private boolean isFull() {
    return found.size() >= Math.min(READ_MESSAGES, options.maxMessages()) || bytes >= MAX_BYTES;
  }

  private CompletableFuture<PeekResult> endBefore(long next) {
    return completedFuture(new PeekResult(found, next, searched));
  }
}
