package io.quorate.bridge.migration;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.Parcel;
import io.quorate.bridge.To;
import io.quorate.bridge.migration.Lane.Direction;
import io.quorate.bridge.migration.Lane.Kind;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.frontend.core.Purpose;
import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.admin.Migrations;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The bridge between a queue of this cluster and one of RabbitMQ. Consumers and dead-lettering
 * depend on the routing key, so a message keeps it. A pulled message keeps its exchange too.
 *
 * @param remote the name of RabbitMQ's queue
 */
record Crossing(
    Rabbit rabbit,
    String vhost,
    String local,
    String remote,
    Kind kind,
    Direction direction,
    Lane lane)
    implements Hooks.Factory {

  static final String CONSUMER_TAG = "quorate-migration";

  /** The exchange of a pushed message, until it is pulled back. */
  private static final String EXCHANGE_HEADER = "x-migrated-exchange";

  private static final int PREFETCH = 1_000;

  /** For a queue with a limit of bytes, which says nothing about the number of messages. */
  private static final int SMALL_PREFETCH = 10;

  BridgeSpec toSpec(QueueSettings settings) {
    // What a full destination does not take goes back, and counts towards the delivery limit.
    long most = settings.maxBytes() == QueueSettings.UNLIMITED ? PREFETCH : SMALL_PREFETCH;
    int prefetch = (int) Math.max(1, Math.min(most, settings.maxLength()));
    BridgeSpec.Options options =
        BridgeSpec.Options.of(prefetch, Duration.ofMillis(200), false)
            .withMaxReconnectDelay(Duration.ofSeconds(1));
    BridgeSpec.Key key = new BridgeSpec.Key(Migrations.COMPONENT, vhost, local);
    List<BridgeUri> here = List.of(BridgeUri.local(vhost));
    List<BridgeUri> there = rabbit.urisOf(vhost);
    // A single active consumer is to be a client's.
    Map<String, Object> arguments = kind == Kind.ORDERED ? Map.of("x-priority", -1) : Map.of();
    return direction == Direction.PULL
        ? new BridgeSpec(
            key,
            From.queue(there, remote, arguments, CONSUMER_TAG),
            To.queue(here, local, Purpose.MIGRATE),
            options,
            this,
            Map.of())
        : new BridgeSpec(
            key,
            From.queue(here, local, arguments, CONSUMER_TAG),
            To.routed(there),
            options,
            this,
            Map.of());
  }

  @Override
  public Hooks create(Context context, BridgeSpec spec) {
    return direction == Direction.PULL ? new Pull() : new Push(context.broker().catalog());
  }

  private final class Pull implements Hooks {
    @Override
    public boolean isWanted() {
      return lane.hasRoom();
    }

    @Override
    public boolean rewrite(Parcel parcel) {
      lane.moved.incrementAndGet();
      if (parcel.message().getExchange().startsWith(Topology.OWN_PREFIX)) {
        Map<String, @Nullable Object> headers = parcel.properties().headers();
        if (headers != null && headers.get(EXCHANGE_HEADER) instanceof String exchange) {
          parcel.editHeaders(all -> all.remove(EXCHANGE_HEADER));
          parcel.setRoute(exchange, parcel.message().getRoutingKey());
        } else {
          parcel.setRoute("", local);
        }
      }
      return true;
    }
  }

  /** RabbitMQ has no way to publish to one queue with another key, so each gets an exchange. */
  private final class Push implements Hooks {
    private final Catalog catalog;
    private final String exchange = Topology.ownName(remote);

    Push(Catalog catalog) {
      this.catalog = catalog;
    }

    @Override
    public void prepare(Connection connection) throws IOException {
      if (kind != Kind.TWIN) {
        Channel channel = Probes.open(connection);
        try {
          channel.exchangeDeclare(exchange, "fanout", true, true, null);
          channel.queueBind(remote, exchange, "");
        } finally {
          channel.abort();
        }
      }
    }

    @Override
    public boolean isWanted() {
      return lane.hasRoom();
    }

    @Override
    public boolean rewrite(Parcel parcel) {
      lane.moved.incrementAndGet();
      BasicProperties properties = parcel.properties();
      String user = properties.userId();
      if (user != null && !user.equals(rabbit.user()) && !rabbit.mayImpersonate()) {
        parcel.removeUserId();
      }
      String original = parcel.message().getExchange();
      String key = parcel.message().getRoutingKey();
      Map<String, @Nullable Object> headers = properties.headers();
      boolean hasCopies = headers != null && headers.containsKey("CC");
      if (kind == Kind.TWIN) {
        routeToTemporary(parcel, key);
      } else if (!original.isEmpty() || !key.equals(remote) || hasCopies) {
        parcel.editHeaders(all -> all.put(EXCHANGE_HEADER, original));
        parcel.setRoute(exchange, key);
      }
      return true;
    }

    /**
     * Only its own connection can bind an exclusive queue. But the default exchange also routes by
     * the header BCC, which RabbitMQ removes; the key then must not name another queue.
     */
    private void routeToTemporary(Parcel parcel, String key) {
      boolean namesQueue =
          catalog.queue(vhost, key) != null || catalog.queue(vhost, Topology.ownName(key)) != null;
      parcel.editHeaders(
          all -> {
            all.remove("CC");
            all.put("BCC", List.of(remote));
          });
      parcel.setRoute("", namesQueue ? remote : key);
    }
  }
}
