package io.quorate.bridge.amqp10;

import io.quorate.bridge.Context;
import io.quorate.frontend.message.Addresses;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.qpid.protonj2.engine.Receiver;
import org.apache.qpid.protonj2.engine.Session;
import org.apache.qpid.protonj2.types.Symbol;
import org.apache.qpid.protonj2.types.messaging.Source;
import org.apache.qpid.protonj2.types.messaging.Target;
import org.jspecify.annotations.Nullable;

/**
 * Uses a quorum queue of RabbitMQ without taking a delivery: only AMQP 1.0 has consumers without
 * credit. It leaves at once, or it could stay the single active consumer. For the loop.
 */
public final class BriefConsumer {
  private static final int ANSWER_SECONDS = 30;

  /** It must not displace a single active consumer. */
  private static final Map<Symbol, Object> LOWEST_PRIORITY =
      Map.of(Symbol.valueOf("rabbitmq:priority"), Integer.MIN_VALUE);

  private final String address;
  private final Peer peer;
  private @Nullable Receiver link;
  private CompletableFuture<Boolean> detached = new CompletableFuture<>();

  public BriefConsumer(Context context, QueueAddress queue) {
    this.address = Addresses.ofQueue(queue.name());
    this.peer =
        new Peer(
            context,
            queue.amqp10(),
            (condition, reason) -> detached.completeExceptionally(new IOException(reason)));
  }

  /** One call at a time. After a failure, all further calls fail too. */
  public CompletableFuture<?> attachAndDetach() {
    CompletableFuture<Boolean> result = detached;
    Receiver earlier = link;
    if (earlier == null) {
      peer.open(this::newLink, this::detach);
    } else {
      peer.attempt(() -> peer.attach(newLink(earlier.getSession()), this::detach));
    }
    return result.orTimeout(ANSWER_SECONDS, TimeUnit.SECONDS);
  }

  private Receiver newLink(Session session) {
    link = newLink(session, "renewal-", address);
    return link;
  }

  /** A consumer that gets no delivery. */
  static Receiver newLink(Session session, String namePrefix, String address) {
    return session
        .receiver(namePrefix + UUID.randomUUID())
        .setSource(new Source().setAddress(address))
        .setTarget(new Target())
        .setProperties(LOWEST_PRIORITY);
  }

  private void detach() {
    Objects.requireNonNull(link).closeHandler(closed -> onDetached()).close();
  }

  private void onDetached() {
    detached.complete(true);
    detached = new CompletableFuture<>();
  }

  public void close() {
    peer.close();
  }
}
