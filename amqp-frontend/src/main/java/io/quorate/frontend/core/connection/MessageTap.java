package io.quorate.frontend.core.connection;

import io.quorate.frontend.core.events.Firehose;
import io.quorate.frontend.core.events.Monitoring;
import io.quorate.frontend.core.metrics.MessageTracer;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Completion;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Shows the messages of one channel to what monitors them. For the connection's thread. */
public record MessageTap(ClientEndpoint endpoint, int channel) {

  /** Returns null unless the message has a span. Else the result takes the answer of its queues. */
  public @Nullable Completion onPublished(Message message, List<QueueRef> queues) {
    onRouted(message, queues);
    MessageTracer tracer = monitoring().tracer();
    return tracer == null ? null : tracer.onPublish(vhost(), message, queues.size());
  }

  public void onCommit(List<Commit.Publish> messages, CompletableFuture<?> committed) {

    MessageTracer tracer = monitoring().tracer();
    if (tracer != null) {
      tracer.onCommit(vhost(), messages, committed);
    }
  }

  public void onDelivered(QueueDefinition queue, Delivery delivery) {
    Firehose firehose = monitoring().firehose();
    if (firehose != null && firehose.wants(vhost(), delivery.getMessage())) {
      firehose.onDelivered(client(), queue, delivery);
    }
    MessageTracer tracer = monitoring().tracer();
    if (tracer != null) {
      tracer.onDelivered(queue, delivery);
    }
  }

  /** A transaction shows each of its messages here, and those with queues to {@link #onCommit}. */
  public void onRouted(Message message, List<QueueRef> queues) {
    Firehose firehose = monitoring().firehose();
    if (firehose != null && firehose.wants(vhost(), message)) {
      firehose.onPublished(client(), message, queues);
    }
  }

  private Monitoring monitoring() {
    return endpoint.context().monitoring();
  }

  private String vhost() {
    return endpoint.owner().vhost();
  }

  private Firehose.Client client() {
    return new Firehose.Client(vhost(), endpoint.name(), channel, endpoint.owner().name());
  }
}
