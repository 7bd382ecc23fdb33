package io.quorate.chaos.everything;

import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.Cluster;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where clients reach one node.
 *
 * @param name what the journal calls the node
 * @param api the address of the HTTP API
 * @param admin null for a node of RabbitMQ
 */
public record Endpoint(
    String name, String host, int amqpPort, String api, @Nullable AdminApi admin) {
  /** The present nodes of a cluster. */
  public static List<Endpoint> of(Cluster cluster) {
    return cluster.nodes().stream()
        .map(
            node ->
                new Endpoint(
                    "node " + node,
                    cluster.host(node),
                    cluster.amqpPort(node),
                    cluster.apiUri(node),
                    cluster.admin(node)))
        .toList();
  }

  boolean isOfRabbitMq() {
    return admin == null;
  }
}
