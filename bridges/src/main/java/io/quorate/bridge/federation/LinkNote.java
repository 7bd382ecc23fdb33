package io.quorate.bridge.federation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.stats.Client;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * The definition of an {@link ExchangeLink} that has a queue upstream, as a parameter of the
 * cluster that users do not see. It outlasts the policy and the upstream, so any node can still
 * empty that queue.
 */
record LinkNote(ParameterDefinition stored) {

  static final String COMPONENT = "federation-link";

  private static final String VHOST = "vhost";
  private static final String VHOST_ID = "vhost-id";
  private static final String EXCHANGE = "exchange";
  private static final String CLUSTER = "cluster-name";
  private static final String UPSTREAM = "upstream";
  private static final String KEYS = "keys";
  private static final String USER = "user";

  /** A link whose address changes has two notes, since it can have a queue at each address. */
  static String name(ExchangeLink link) {
    String whose =
        String.join(
            "\n",
            link.exchange().vhost(),
            link.key().name(),
            link.cluster(),
            link.upstream().uris().toString());
    return UUID.nameUUIDFromBytes(whose.getBytes(UTF_8)).toString();
  }

  static boolean exists(Catalog catalog, ExchangeLink link) {
    return catalog.parameter("", COMPONENT, name(link)) != null;
  }

  /** Brings the note of a link up to date. A link that leaves its queue behind has none. */
  static CompletableFuture<?> write(Broker broker, ExchangeLink link) {
    Upstream upstream = link.upstream();
    ParameterDefinition before = broker.catalog().parameter("", COMPONENT, name(link));
    VhostDefinition vhost = broker.catalog().vhost(link.exchange().vhost());
    if (vhost == null) {
      return completedFuture(null);
    } else if (!upstream.cleansUp()) {
      return before == null ? completedFuture(null) : new LinkNote(before).delete(broker);
    }
    Map<String, Object> fields =
        Map.of(
            VHOST, vhost.name(),
            VHOST_ID, vhost.id(),
            EXCHANGE, link.exchange().name(),
            CLUSTER, link.cluster(),
            UPSTREAM, upstream.name(),
            KEYS, upstream.keys(),
            USER, upstream.user());
    return before != null && before.value().equals(fields)
        ? completedFuture(null)
        : broker.changeCatalog(
            new CatalogChange.PutParameter(
                new ParameterDefinition(
                    "", COMPONENT, name(link), fields, "", false, ParameterDefinition.ANY)));
  }

  CompletableFuture<?> delete(Broker broker) {
    return broker.changeCatalog(
        new CatalogChange.DeleteParameter("", COMPONENT, stored.name(), stored.revision()));
  }

  /** A later virtual host of the same name can be another tenant's, and gets no messages. */
  boolean hasExchange(Catalog catalog) {
    return Client.isPresent(catalog, text(VHOST), ((Number) field(VHOST_ID)).longValue())
        && catalog.exchange(text(VHOST), text(EXCHANGE)) != null;
  }

  /** It is paused while its upstream is, and while it has no exchange to publish to. */
  ExchangeLink toLink(Federation federation, Catalog catalog) {
    String vhost = text(VHOST);
    ParameterDefinition present = catalog.parameter(vhost, Upstreams.UPSTREAM, text(UPSTREAM));
    ParameterDefinition upstream =
        new ParameterDefinition(
            vhost,
            Upstreams.UPSTREAM,
            text(UPSTREAM),
            field(KEYS),
            text(USER),
            !hasExchange(catalog) || (present != null && present.isPaused()),
            ParameterDefinition.ANY);
    // A removed link declares nothing, so only the name of its exchange matters.
    ExchangeDefinition exchange =
        new ExchangeDefinition(vhost, text(EXCHANGE), "fanout", true, false, false, Map.of());
    return new ExchangeLink(federation, Upstream.of(upstream, Map.of()), exchange, text(CLUSTER));
  }

  private Object field(String name) {
    return Objects.requireNonNull(((Map<?, ?>) stored.value()).get(name));
  }

  private String text(String name) {
    return field(name).toString();
  }
}
