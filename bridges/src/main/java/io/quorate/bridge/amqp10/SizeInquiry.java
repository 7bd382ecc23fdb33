package io.quorate.bridge.amqp10;

import io.quorate.bridge.Context;
import io.quorate.bridge.net.BridgeUri;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.qpid.protonj2.engine.Sender;
import org.apache.qpid.protonj2.engine.Session;
import org.apache.qpid.protonj2.types.UnsignedLong;
import org.apache.qpid.protonj2.types.messaging.Source;
import org.apache.qpid.protonj2.types.messaging.Target;

/** Asks RabbitMQ 4 for its {@code max_message_size}, which only a link of AMQP 1.0 shows. */
public final class SizeInquiry {
  private SizeInquiry() {}

  /**
   * The link has no address, so it needs no queue and sends nothing.
   *
   * @param uri of AMQP 0-9-1, with a virtual host that the user may enter
   * @return {@link Long#MAX_VALUE} without a limit
   */
  public static CompletableFuture<Long> ask(Context context, BridgeUri uri) {
    CompletableFuture<Long> answer = new CompletableFuture<>();
    Peer peer =
        new Peer(
            context,
            QueueAddress.ofAmqp091(uri, "").amqp10(),
            (condition, reason) -> answer.completeExceptionally(new IOException(reason)));
    context.post(() -> peer.open(session -> attach(peer, session, answer)));
    return answer;
  }

  private static void attach(Peer peer, Session session, CompletableFuture<Long> answer) {
    Sender link =
        session.sender("max-message-size").setSource(new Source()).setTarget(new Target());
    peer.attach(
        link,
        () -> {
          UnsignedLong most = link.getRemoteMaxMessageSize();
          answer.complete(
              most == null || most.longValue() <= 0 ? Long.MAX_VALUE : most.longValue());
          peer.close();
        });
  }
}
