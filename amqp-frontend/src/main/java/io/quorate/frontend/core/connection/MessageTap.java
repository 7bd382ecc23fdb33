package io.quorate.frontend.core.connection;

import io.quorate.frontend.core.events.Firehose;
import io.quorate.frontend.core.events.Monitoring;
import io.quorate.frontend.core.metrics.ClientWatch;
import io.quorate.frontend.core.metrics.MessageTracer;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.stats.Client;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Shows the messages of one channel to what monitors them. For the connection's thread. */
public final class MessageTap {

  private final ClientEndpoint endpoint;
  private final int channel;

  /** Null before the first message, so that an idle channel costs nothing. */
  private @Nullable ClientWatch watch;

  private boolean isClosed;

  MessageTap(ClientEndpoint endpoint, int channel) {
    this.endpoint = endpoint;
    this.channel = channel;
  }

  /** Counts and records the messages of the channel. */
  public ClientWatch watch() {
    if (watch == null) {
      watch = ClientWatch.open(endpoint.context().broker(), client());
      if (isClosed) {
        watch.close();
      }
    }
    return watch;
  }

  void close() {
    if (watch != null && !isClosed) {
      watch.close();
    }
    isClosed = true;
  }

  /** Returns the message with its mark: see {@link ClientWatch#onRouted}. */
  public Message onRouted(Message message, List<QueueRef> queues) {
    watch().countPublished(message, queues);
    Firehose firehose = monitoring().firehose();
    if (firehose != null && firehose.wants(vhost(), message)) {
      firehose.onPublished(watch().client(), message, queues);
    }
    return watch().onRouted(message, message.getExchange(), queues, false);
  }

  /** Returns null unless the message has a span. Else the result takes the answer of its queues. */
  public @Nullable Completion beginSpan(Message message, List<QueueRef> queues) {
    MessageTracer tracer = monitoring().tracer();
    return tracer == null ? null : tracer.onPublish(vhost(), message, queues.size());
  }

  /** Follows {@link #onRouted} for the messages of a transaction that have queues. */
  public void onCommit(List<Commit.Publish> messages, CompletableFuture<?> committed) {
    if (!messages.isEmpty()) {
      watch().onCommit(messages, committed);
    }
    MessageTracer tracer = monitoring().tracer();
    if (tracer != null) {
      tracer.onCommit(vhost(), messages, committed);
    }
  }

  public void onDelivered(
      QueueDefinition queue, Delivery delivery, boolean isGet, boolean isAutoAck) {
    watch().onDelivered(queue, delivery, isGet, isAutoAck);
    Firehose firehose = monitoring().firehose();
    if (firehose != null && firehose.wants(vhost(), delivery.getMessage())) {
      firehose.onDelivered(watch().client(), queue, delivery);
    }
    MessageTracer tracer = monitoring().tracer();
    if (tracer != null) {
      tracer.onDelivered(queue, delivery);
    }
  }

  private Monitoring monitoring() {
    return endpoint.context().monitoring();
  }

  private String vhost() {
    return endpoint.owner().vhost();
  }

  private Client client() {
    Broker broker = endpoint.context().broker();
    return new Client(
        vhost(),
        Client.idOf(broker.catalog(), vhost()),
        endpoint.owner().name(),
        endpoint.owner().id(),
        endpoint.protocolName(),
        endpoint.name(),
        channel,
        endpoint.givenName());
  }
}
