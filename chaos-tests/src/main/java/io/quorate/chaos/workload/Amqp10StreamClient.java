package io.quorate.chaos.workload;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.qpid.protonj2.client.Connection;
import org.apache.qpid.protonj2.client.ConnectionOptions;
import org.apache.qpid.protonj2.client.Delivery;
import org.apache.qpid.protonj2.client.Receiver;
import org.apache.qpid.protonj2.client.ReceiverOptions;
import org.apache.qpid.protonj2.client.Sender;
import org.apache.qpid.protonj2.client.exceptions.ClientException;
import org.jspecify.annotations.Nullable;

/** Publishes to a stream, one message at a time, and reads it, over AMQP 1.0. */
final class Amqp10StreamClient extends Client {

  private static final int BODY_BYTES = 200;
  private static final int CREDIT = 200;
  private static final long TIMEOUT_MS = 10_000;

  private final String stream;
  private final long pauseMs;
  private final StreamPosition position = new StreamPosition(random);
  private volatile @Nullable Connection current;

  Amqp10StreamClient(Identity identity, String stream, double ratePerSecond) {
    super(identity);
    this.stream = stream;
    this.pauseMs = (long) (1000 / ratePerSecond);
  }

  @Override
  void visit(int node) throws IOException, InterruptedException {
    Visit visit = Visit.of(identity(), node);
    try (var container = org.apache.qpid.protonj2.client.Client.create()) {
      Connection connection =
          visit.call(visit.begin(Kind.OPEN, null), () -> connect(container, node));
      long from = position.begin();
      Receiver receiver =
          visit.call(
              visit.begin(Kind.SUBSCRIBE, stream).count(from), () -> subscribe(connection, from));
      Sender sender = connection.openSender("/queues/" + stream);
      int publisher = history().nextPublisher();
      for (int counter = 0; !isStopping() && position.isStaying(); counter++) {
        Message message = new Message(publisher, counter);
        byte[] body = Body.of(message, BODY_BYTES);
        visit.call(
            visit.beginPublish(stream, message, body),
            () ->
                sender
                    .send(org.apache.qpid.protonj2.client.Message.create(body).durable(true))
                    .awaitAccepted(TIMEOUT_MS, TimeUnit.MILLISECONDS));
        Thread.sleep(pauseMs);
        for (Delivery next; (next = receiver.tryReceive()) != null; ) {
          read(visit, next.message());
        }
      }
    } catch (ClientException e) {
      throw new IOException(e);
    }
  }

  private Connection connect(org.apache.qpid.protonj2.client.Client container, int node)
      throws Exception {
    ConnectionOptions options =
        new ConnectionOptions()
            .user("guest")
            .password("guest")
            .openTimeout(TIMEOUT_MS)
            .sendTimeout(TIMEOUT_MS)
            .closeTimeout(1_000);
    Connection connection =
        container.connect(
            identity().cluster().host(node), identity().cluster().amqpPort(node), options);
    current = connection;
    return connection.openFuture().get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  private Receiver subscribe(Connection connection, long from) throws Exception {
    ReceiverOptions options = new ReceiverOptions().creditWindow(CREDIT);
    options
        .sourceOptions()
        .filters(Map.of("rabbitmq:stream-offset-spec", from == Event.NEXT_OFFSET ? "next" : from));
    return connection
        .openReceiver("/queues/" + stream, options)
        .openFuture()
        .get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  private void read(Visit visit, org.apache.qpid.protonj2.client.Message<Object> message)
      throws ClientException {
    long offset =
        message.annotation("x-stream-offset") instanceof Number given ? given.longValue() : -1;
    visit.recordRead(stream, offset, message.body() instanceof byte[] body ? body : new byte[0]);
    position.onRead(offset);
  }

  @Override
  void abortConnection() {
    Connection connection = current;
    if (connection != null) {
      var unused = connection.closeAsync();
    }
  }
}
