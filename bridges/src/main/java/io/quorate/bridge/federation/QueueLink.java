package io.quorate.bridge.federation;

import com.rabbitmq.client.Connection;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.Parcel;
import io.quorate.bridge.To;
import io.quorate.frontend.core.routing.Purpose;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;

/** Takes messages from an upstream queue while the consumers of a federated one wait for more. */
record QueueLink(Federation federation, Upstream upstream, QueueDefinition queue)
    implements Hooks.Factory {

  private static final String TYPE = "queue";

  /** A message that has passed a link so often goes round in a circle. */
  private static final int MAX_VISITS = 10;

  /** The consumers of the upstream come first. */
  private static final Map<String, Object> CONSUMER = Map.of("x-priority", -1L);

  private String upstreamName() {
    return Objects.requireNonNullElse(upstream.queue(), queue.name());
  }

  BridgeSpec toSpec() {
    String vhost = queue.vhost();
    Map<String, String> details =
        Federation.details(TYPE, vhost, queue.name(), upstream, upstreamName());
    details.put("consumer_tag", upstream.consumerTag());
    return new BridgeSpec(
        Federation.key(TYPE, vhost, queue.name(), upstream, upstreamName()),
        new From(
            upstream.uris(),
            upstream.user(),
            upstreamName(),
            upstream.isLocal() ? queue.userArguments() : null,
            null,
            CONSUMER,
            upstream.consumerTag()),
        new To(Federation.here(vhost), "", null, null, queue.name(), null, Purpose.FORWARD, true),
        upstream.options(),
        this,
        details);
  }

  @Override
  public Hooks create(Context context, BridgeSpec spec) {
    return new Running(context);
  }

  private final class Running implements Hooks {
    private final Context context;
    private final Demand.Watch demand = federation.demand.watch(queue.ref());
    private String uri = upstream.givenUris().get(0).toString();
    private long taken;

    /** Of the latest message. */
    private long visits;

    private volatile boolean hasDeclared;

    Running(Context context) {
      this.context = context;
    }

    @Override
    public void prepare(Connection connection) throws IOException {
      try (Declarer declarer = new Declarer(connection)) {
        if (!declarer.hasQueue(upstreamName())) {
          declarer.declare(
              new NewQueue(
                  upstreamName(),
                  queue.durable(),
                  false,
                  queue.autoDelete(),
                  queue.userArguments()));
          hasDeclared = true;
        }
      }
    }

    @Override
    public Polling polling() {
      return Polling.IF_AUTO_DELETE;
    }

    /** Two queues without clients that federate each other would exchange it for ever. */
    @Override
    public boolean takesBacklog() {
      return visits < MAX_VISITS;
    }

    /** An auto-delete queue that has only been polled does not end by itself. */
    @Override
    public boolean cleansUp() {
      return hasDeclared && queue.autoDelete();
    }

    @Override
    public void onRemoved(Connection connection) throws IOException {
      try (Declarer declarer = new Declarer(connection)) {
        declarer.deleteQueueIfIdle(upstreamName());
      }
    }

    @Override
    public boolean isWanted() {
      return demand.isWanted();
    }

    @Override
    public void onOpen(String sourceUri, String destinationUri) {
      uri = upstream.shown(sourceUri);
    }

    @Override
    public Map<String, String> details() {
      return Map.of("uri", uri);
    }

    @Override
    public boolean rewrite(Parcel parcel) {
      // Within one tick a link could take thousands that a slow consumer will not need for hours.
      if (++taken % Math.max(1, upstream.options().prefetch() / 2) == 0) {
        demand.refresh(context);
      }
      if (!upstream.trustsUserId()) {
        parcel.removeUserId();
      }
      String exchange = parcel.message().getExchange();
      String key = parcel.message().getRoutingKey();
      parcel.editHeaders(
          headers ->
              visits =
                  Trail.passQueue(
                      headers, uri, queue.name(), parcel.isRedelivered(), exchange, key));
      return true;
    }

    @Override
    public void close() {
      demand.close();
    }
  }
}
