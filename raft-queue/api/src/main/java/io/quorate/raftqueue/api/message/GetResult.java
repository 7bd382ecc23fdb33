package io.quorate.raftqueue.api.message;

import io.quorate.message.v1.Delivery;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The result of a get.
 *
 * @param delivery null if the queue had no ready message
 * @param consumer to be named when the message is acked or requeued
 * @param remaining ready messages after this one
 * @param timeout completes with the consumer timeout in milliseconds if the message stays
 *     unacknowledged for longer, and is requeued; otherwise never
 */
public record GetResult(
    @Nullable Delivery delivery, long consumer, long remaining, CompletableFuture<Long> timeout) {
  /** The bytes of the body and the properties. */
  public long payload() {
    return delivery == null ? 0 : MessageSize.payload(delivery.getMessage());
  }
}
