package io.quorate.bridge.federation;

import com.rabbitmq.client.Connection;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.PlainTables;
import io.quorate.bridge.To;
import io.quorate.bridge.federation.Trail.Place;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** Brings the messages of an upstream exchange that the bindings of a federated one ask for. */
record ExchangeLink(
    Federation federation, Upstream upstream, ExchangeDefinition exchange, String cluster)
    implements Hooks.Factory {

  private static final String TYPE = "exchange";
  private static final long NOTE_SECONDS = 10;

  /** Several local bindings can need the same one upstream. */
  record Route(String key, Map<String, Object> arguments) {
    static Route of(BindingDefinition binding) {
      return new Route(binding.routingKey(), PlainTables.of(binding.arguments()));
    }
  }

  String upstreamName() {
    return Objects.requireNonNullElse(upstream.exchange(), exchange.name());
  }

  /** What is declared upstream if the exchange is missing there. */
  ExchangeDefinition upstreamExchange() {
    return new ExchangeDefinition(
        upstream.vhost(),
        upstreamName(),
        exchange.type(),
        exchange.durable(),
        exchange.autoDelete(),
        false,
        exchange.arguments());
  }

  /** The bindings from the upstream exchange to an internal one that these local ones need. */
  Map<Route, BindingDefinition> passOn(
      List<BindingDefinition> local, String upstreamCluster, String through) {
    Place there = new Place(upstreamCluster, upstream.vhost());
    Map<Route, BindingDefinition> wanted = new HashMap<>();
    for (BindingDefinition one : local) {
      Map<String, Object> arguments =
          Trail.passBinding(one.arguments(), here(), one.source(), there, upstream.maxHops());
      if (arguments != null) {
        BindingDefinition passed =
            new BindingDefinition(
                there.vhost(), upstreamName(), false, through, one.routingKey(), arguments);
        wanted.put(Route.of(passed), passed);
      }
    }
    return wanted;
  }

  Place here() {
    return new Place(cluster, exchange.vhost());
  }

  /** As RabbitMQ names it, so a cluster that takes the place of one finds its messages. */
  String bufferName() {
    String name = InternalQueues.FEDERATION + upstreamName() + " -> " + cluster;
    if (!upstream.vhost().equals(exchange.vhost())) {
      return name + ":" + exchange.vhost() + ":" + exchange.name();
    }
    return upstreamName().equals(exchange.name()) ? name : name + ":" + exchange.name();
  }

  BridgeSpec.Key key() {
    return Federation.key(TYPE, exchange.vhost(), exchange.name(), upstream, upstreamName());
  }

  From source() {
    Map<String, Object> arguments = upstream.isLocal() ? upstream.bufferArguments() : null;
    return new From(upstream.uris(), upstream.user(), bufferName(), arguments, null, Map.of(), "");
  }

  BridgeSpec toSpec() {
    String vhost = exchange.vhost();
    BridgeSpec.Options options = upstream.options();
    Map<String, Object> arguments = upstream.bufferArguments();
    return new BridgeSpec(
        key(),
        source(),
        To.exchange(Federation.here(vhost), exchange.name()),
        // A time to live does not apply to what a transit queue has taken from the buffer.
        upstream.isLocal() || arguments.containsKey("x-message-ttl") ? options : options.numbered(),
        this,
        Federation.details(TYPE, vhost, exchange.name(), upstream, upstreamName()));
  }

  @Override
  public Hooks create(Context context, BridgeSpec spec) {
    // The note follows a change of the upstream even while the link is paused or cannot connect.
    if (LinkNote.exists(context.broker().catalog(), this)
        && federation.linksWithQueue(bufferName()).contains(this)) {
      context.then(LinkNote.write(context.broker(), this), done -> {}, nextStartRepeatsIt -> {});
    }
    return new Running(context);
  }

  private final class Running extends Forwarding {
    private final Context context;
    private final Buffer buffer = new Buffer(ExchangeLink.this);
    private final LocalBuffer localBuffer;

    Running(Context context) {
      super(ExchangeLink.this);
      this.context = context;
      this.localBuffer = new LocalBuffer(context, ExchangeLink.this);
    }

    private List<BindingDefinition> bindings() {
      return federation.bindings.of(context.broker().catalog(), exchange.vhost(), exchange.name());
    }

    @Override
    public void prepare(Connection connection) throws IOException {
      if (Federation.lacksName(context.broker(), upstream)) {
        throw new IOException(Federation.NEEDS_NAME);
      }
      super.prepare(connection);
      writeNote();
      try (Declarer declarer = new Declarer(connection)) {
        declarer.declare(
            new NewQueue(
                buffer.lockName(), false, true, false, Map.of(Upstream.PURPOSE, "federation")));
        try {
          buffer.create(declarer, bindings());
        } finally {
          if (connection.isOpen()) {
            declarer.deleteQueue(buffer.lockName());
          }
        }
      }
    }

    private void writeNote() throws IOException {
      try {
        LinkNote.write(context.broker(), ExchangeLink.this)
            .orTimeout(NOTE_SECONDS, TimeUnit.SECONDS)
            .join();
      } catch (CompletionException e) {
        throw new IOException("cannot note the link in this cluster: " + Context.reason(e), e);
      }
    }

    @Override
    public boolean isWanted() {
      if (upstream.isLocal()) {
        localBuffer.follow();
      }
      return true;
    }

    @Override
    public boolean followsCatalog() {
      return true;
    }

    @Override
    public void onCatalogChanged(Connection connection) throws IOException {
      try (Declarer declarer = new Declarer(connection)) {
        buffer.update(declarer, bindings());
      }
    }

    @Override
    public void repair(Connection connection) throws IOException {
      try (Declarer declarer = new Declarer(connection)) {
        buffer.repair(declarer);
      }
    }

    @Override
    public String problem() {
      return localBuffer.problem();
    }
  }
}
