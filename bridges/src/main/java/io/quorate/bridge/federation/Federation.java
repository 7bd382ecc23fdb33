package io.quorate.bridge.federation;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.Keys;
import io.quorate.bridge.Planner;
import io.quorate.bridge.local.LocalEnd;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Plans a link for each upstream of each federated exchange and queue. */
public final class Federation implements Planner {

  /** The default of the setting {@code cluster.name}. */
  private static final String DEFAULT_NAME = "quorate";

  static final String NEEDS_NAME =
      "federation needs a cluster name of its own, since clusters with the same name would share"
          + " one queue upstream: set cluster.display-name on all nodes";

  final Demand demand = new Demand();
  final LocalBindings bindings = new LocalBindings();
  private final FederatedQueues queues = new FederatedQueues();

  /** The links of the exchanges in the latest plan, by the name of their queue upstream. */
  private Map<String, List<ExchangeLink>> byQueue = Map.of();

  /** Whether a parameter is the note of a link, which users neither set nor see. */
  public static boolean isNote(ParameterDefinition parameter) {
    return parameter.vhost().isEmpty() && parameter.component().equals(LinkNote.COMPONENT);
  }

  static boolean lacksName(Broker broker, Upstream upstream) {
    return !upstream.isLocal() && broker.clusterName().equals(DEFAULT_NAME);
  }

  @Override
  public Set<String> components() {
    return Set.of(Upstreams.UPSTREAM, Upstreams.SET);
  }

  @Override
  public void check(Broker broker, ParameterDefinition parameter, @Nullable UserDefinition user) {
    if (parameter.component().equals(Upstreams.SET)) {
      Upstreams.checkSet(parameter);
      if (user != null && !user.tags().contains(UserDefinition.ADMINISTRATOR)) {
        Upstreams.checkRights(broker.catalog(), parameter, user.name());
      }
      return;
    }
    Upstream upstream = Upstream.of(parameter, Map.of());
    // An import goes on: its links then tell what is wrong.
    if (user != null && lacksName(broker, upstream)) {
      throw new Keys(parameter).invalid(NEEDS_NAME);
    }
    if (upstream.isLocal()) {
      upstream.uris().forEach(uri -> LocalEnd.check(broker, uri, user));
    }
  }

  @Override
  public List<BridgeSpec> plan(Broker broker) {
    Catalog catalog = broker.catalog();
    Map<String, Upstreams> all = Upstreams.of(catalog);
    List<ExchangeLink> links = new ArrayList<>();
    all.forEach(
        (vhost, upstreams) -> {
          for (ExchangeDefinition exchange : catalog.exchanges(vhost)) {
            if (!exchange.internal() && !exchange.name().isEmpty()) {
              for (Upstream upstream : upstreams.of(catalog.policy(exchange))) {
                links.add(new ExchangeLink(this, upstream, exchange, broker.clusterName()));
              }
            }
          }
        });
    byQueue = links.stream().collect(Collectors.groupingBy(ExchangeLink::bufferName));
    List<BridgeSpec> specs = new ArrayList<>();
    links.forEach(link -> specs.add(link.toSpec()));
    specs.addAll(planRemoved(catalog, links));
    for (QueueDefinition queue : all.isEmpty() ? List.<QueueDefinition>of() : queues.of(catalog)) {
      Upstreams upstreams = all.get(queue.vhost());
      if (upstreams != null && canBeFederated(queue)) {
        for (Upstream upstream : upstreams.of(catalog.policy(queue, false))) {
          specs.add(new QueueLink(this, upstream, queue).toSpec());
        }
      }
    }
    return specs;
  }

  private List<BridgeSpec> planRemoved(Catalog catalog, List<ExchangeLink> links) {
    Set<String> inUse = links.stream().map(LinkNote::name).collect(Collectors.toSet());
    Set<BridgeSpec.Key> taken =
        links.stream().map(ExchangeLink::key).collect(Collectors.toCollection(HashSet::new));
    List<BridgeSpec> specs = new ArrayList<>();
    for (ParameterDefinition parameter : catalog.parameters()) {
      if (isNote(parameter) && !inUse.contains(parameter.name())) {
        LinkNote note = new LinkNote(parameter);
        BridgeSpec spec = new RemovedLink(note.toLink(this, catalog), note).toSpec(taken);
        taken.add(spec.key());
        specs.add(spec);
      }
    }
    return specs;
  }

  /** For the loop. It leaves out the removed links. */
  List<ExchangeLink> linksWithQueue(String name) {
    return byQueue.getOrDefault(name, List.of());
  }

  /** No upstream has a queue with a server's name, and the readers of a stream take nothing. */
  private static boolean canBeFederated(QueueDefinition queue) {
    return !queue.arguments().containsKey(Upstream.PURPOSE)
        && !queue.name().startsWith("amq.")
        && !queue.type().equals("stream");
  }

  /**
   * @param type {@code exchange} or {@code queue}
   */
  static BridgeSpec.Key key(
      String type, String vhost, String name, Upstream upstream, String upstreamName) {
    return new BridgeSpec.Key(
        Bridges.FEDERATION,
        vhost,
        "%s %s from %s of %s".formatted(type, name, upstreamName, upstream.name()));
  }

  /** The fields of RabbitMQ's status that do not change. */
  static Map<String, String> details(
      String type, String vhost, String name, Upstream upstream, String upstreamName) {
    Map<String, String> details = new HashMap<>();
    details.put("type", type);
    details.put(type, name);
    details.put("upstream_" + type, upstreamName);
    details.put("upstream", upstream.name());
    BridgeUri uri = upstream.givenUris().get(0);
    details.put("uri", uri.toString());
    if (uri.isLocal()) {
      details.put("upstream_vhost", uri.vhost());
    }
    int id = (vhost + "/" + key(type, vhost, name, upstream, upstreamName).name()).hashCode();
    details.put("id", "%08x".formatted(id));
    return details;
  }

  static List<BridgeUri> here(String vhost) {
    return List.of(BridgeUri.local(vhost));
  }

  @Override
  public void tick(Context context) {
    demand.refresh(context);
  }
}
