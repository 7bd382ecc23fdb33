package io.quorate.bridge.migration;

import static io.quorate.bridge.migration.Management.path;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Moves the bindings in RabbitMQ between a queue and its {@link Reserve}, so that each message
 * reaches exactly one of them. For a moment all bindings lead through a fanout, the junction, whose
 * alternate exchange leads to the new queue. One unbind then switches them all. The next move
 * completes one that was interrupted. Calls block.
 */
record Rebinding(RabbitSide rabbit, String vhost, String queue) {

  /** Returns whether there was a binding to move. */
  boolean toReserve() throws IOException {
    return move(queue, junction());
  }

  /** Refused with NOT_FOUND while the queue is missing. */
  void fromReserve() throws IOException {
    rabbit.find(vhost, queue);
    move(junction(), queue);
  }

  /** It has the name of the reserve, so that one rule finds the bindings of both. */
  private String junction() {
    return Topology.reserveName(queue);
  }

  private boolean move(String from, String to) throws IOException {
    List<JsonNode> direct = list("/queues/%s/%s/bindings", from);
    List<JsonNode> all = list("/exchanges/%s/%s/bindings/destination", junction());
    all.addAll(direct);
    if (all.isEmpty()) {
      return false;
    }
    String alternate = Topology.ownName(queue + ".reserve-alternate");
    rabbit.declare(vhost, Topology.Queue.reserveFor(queue));
    declare(alternate, Map.of());
    declare(junction(), Map.of(PolicyDefinition.ALTERNATE, alternate));
    rabbit.bind(link(alternate, to));
    rabbit.unbind(link(alternate, from), RabbitSide.WITHOUT_KEY);
    if (!direct.isEmpty()) {
      rabbit.bind(link(junction(), from));
    }
    for (JsonNode item : direct) {
      rabbit.bind(Topology.redirect(RabbitSide.binding(item), false, junction()));
      rabbit.unbind(RabbitSide.binding(item), item.path("properties_key").asText());
    }
    rabbit.unbind(link(junction(), from), RabbitSide.WITHOUT_KEY);
    for (JsonNode item : all) {
      rabbit.bind(Topology.redirect(RabbitSide.binding(item), true, to));
    }
    rabbit.deleteExchange(vhost, junction());
    rabbit.deleteExchange(vhost, alternate);
    return true;
  }

  private void declare(String fanout, Map<String, Object> arguments) throws IOException {
    rabbit.declare(new ExchangeDefinition(vhost, fanout, "fanout", true, false, true, arguments));
  }

  private BindingDefinition link(String fanout, String destination) {
    return new BindingDefinition(vhost, fanout, true, destination, "", Map.of());
  }

  private List<JsonNode> list(String form, String destination) throws IOException {
    List<JsonNode> items = new ArrayList<>();
    rabbit
        .api()
        .sendIfFound(HttpMethod.GET, path(form, vhost, destination))
        .ifPresent(all -> all.forEach(items::add));
    items.removeIf(item -> !RabbitSide.isOfClient(RabbitSide.binding(item)));
    return items;
  }
}
