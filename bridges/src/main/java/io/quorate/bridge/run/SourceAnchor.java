package io.quorate.bridge.run;

import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.amqp091.RemoteSource;
import io.quorate.bridge.amqp10.BriefConsumer;
import io.quorate.bridge.amqp10.QueueAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A consumer without credit that keeps an auto-delete source in another broker from ending with its
 * shovel's consumer. It outlasts the {@link Run}, also if the next one is on another node. For the
 * loop.
 */
final class SourceAnchor {
  private final Context context;
  private final From source;
  private @Nullable BriefConsumer consumer;

  /** For the shovel's present consumer. The next one may find another queue of the same name. */
  private boolean hasAsked;

  private boolean isClosed;

  SourceAnchor(Context context, From source) {
    this.context = context;
    this.source = source;
  }

  boolean isAt(From other) {
    return source.isSameQueue(other);
  }

  /**
   * It begins only beside the shovel's consumer, since its own end would delete an unused queue.
   *
   * @param consumed the source with its present credentials; null while the shovel has no consumer
   */
  void step(@Nullable From consumed) {
    if (consumed == null) {
      hasAsked = false;
    } else if (!hasAsked && consumer == null && !context.connections().isHalfUsed()) {
      hasAsked = true;
      QueueAddress queue = QueueAddress.of(context, consumed);
      if (queue != null) {
        ask(queue);
      }
    }
  }

  /** It asks among the publishers, since the socket of a source is not read while that is full. */
  private void ask(QueueAddress queue) {
    context.then(
        context
            .connections()
            .call(queue.amqp091(), true, opened -> RemoteSource.needsAnchor(opened, queue.name())),
        isNeeded -> {
          if (isNeeded && consumer == null && !isClosed) {
            consumer = new BriefConsumer(context, queue);
            renew(false);
          }
        },
        reason -> {}); // the shovel works without it
  }

  /** A broker that has refused the first link is not asked again and again. */
  private void renew(boolean wasAttached) {
    if (consumer != null) {
      context.then(
          consumer.replace(),
          done -> context.loop().schedule(() -> renew(true), 1, TimeUnit.SECONDS),
          reason -> {
            disconnect();
            hasAsked &= !wasAttached;
          });
    }
  }

  private void disconnect() {
    if (consumer != null) {
      consumer.close();
      consumer = null;
    }
  }

  void close() {
    isClosed = true;
    disconnect();
  }
}
