package io.quorate.node.config;

import io.quorate.frontend.core.AmqpSettings;
import io.quorate.mqtt.MqttSettings;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.stomp.StompSettings;
import io.quorate.streams.StreamClientSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks that need several settings, or more than their type. */
final class Consistency {

  private Consistency() {}

  static List<String> problems(Configuration configuration) {
    List<String> problems = new ArrayList<>();
    checkNodes(configuration, problems);
    if (problems.isEmpty()) {
      checkPorts(configuration, problems);
    }
    if (configuration.get(NodeSettings.TLS_CERTIFICATE).isEmpty()
        != configuration.get(NodeSettings.TLS_KEY).isEmpty()) {
      problems.add("tls.certificate and tls.key belong together: expected both or none");
    }
    if (configuration.get(NodeSettings.TLS_REQUIRE_CLIENT_CERTIFICATE).equals("true")
        && configuration.get(NodeSettings.TLS_CLIENT_CA).isEmpty()) {
      problems.add(
          "tls.require-client-certificate needs tls.client-ca: expected the file of the authority"
              + " that issues the certificates of clients");
    }
    if (!AmqpSettings.allowsPlain(configuration.settings())
        && configuration.get(NodeSettings.TLS_CERTIFICATE).isEmpty()
        && configuration.get(MqttSettings.PORT) == 0
        && configuration.get(StreamClientSettings.PORT) == 0
        && configuration.get(StompSettings.PORT) == 0
        && configuration.get(StompSettings.WEBSOCKET_PORT) == 0
        && configuration.get(MqttSettings.WEBSOCKET_PORT) == 0) {
      problems.add(
          "amqp.plain = false (listeners.tcp = none) leaves no port for clients: expected"
              + " tls.certificate (listeners.ssl.default) or mqtt.port");
    }
    if (configuration.get(NodeSettings.TLS_VERSIONS).isEmpty()) {
      problems.add("tls.versions is empty: expected TLSv1.3, TLSv1.2 or both");
    }
    if (configuration.get(ClusterSettings.KEY).isEmpty()
        && !configuration.isRaftLocal()
        && configuration.get(NodeSettings.CLUSTER_INSECURE).equals("false")) {
      problems.add(
          "cluster.key is not set, but other machines reach the Raft port: expected the file of"
              + " 'quorate cluster key cluster.pem', the same on every node, and"
              + " QUORATE_CLUSTER_KEY=/path/to/cluster.pem or that setting. An Erlang cookie"
              + " does not replace it");
    }
    if (configuration.joins() && !configuration.get(ClusterSettings.RESTORE).isEmpty()) {
      problems.add(
          "cluster.join and cluster.restore contradict each other: a node joins a cluster, or"
              + " founds one from a backup");
    }
    if (configuration.get(ClusterSettings.RESTORE_AT).isPresent()
        && configuration.get(ClusterSettings.RESTORE).isEmpty()) {
      problems.add("cluster.restore-at chooses a backup: expected their place in cluster.restore");
    }
    var min = configuration.get(ClusterSettings.ELECTION_TIMEOUT_MIN);
    var max = configuration.get(ClusterSettings.ELECTION_TIMEOUT_MAX);
    if (max.compareTo(min) <= 0) {
      problems.add(
          "raft.election-timeout-max (%d ms) must be greater than raft.election-timeout-min (%d ms)"
              .formatted(max.toMillis(), min.toMillis()));
    }
    if (configuration.get(AmqpSettings.HEARTBEAT).toMillis() % 1000 != 0) {
      problems.add(
          "amqp.heartbeat must be in whole seconds, since AMQP has no fractions of a second");
    }
    if (configuration.get(ClusterSettings.REPLICATION) % 2 == 0) {
      problems.add(
          "replication must be odd: an even number tolerates no more failures than one replica"
              + " less");
    }
    return problems;
  }

  private static void checkNodes(Configuration configuration, List<String> problems) {
    List<NodeAddress> nodes = configuration.clusterNodes();
    Set<Integer> ids = new HashSet<>();
    Set<String> addresses = new HashSet<>();
    for (NodeAddress node : nodes) {
      if (!ids.add(node.id())) {
        problems.add("cluster.nodes: duplicate node " + node.id());
      }
      if (!addresses.add(node.host() + ":" + node.raftPort())) {
        problems.add(
            "cluster.nodes: duplicate address %s:%d".formatted(node.host(), node.raftPort()));
      }
    }
    int id = configuration.get(NodeSettings.NODE_ID);
    if (Boolean.parseBoolean(configuration.get(ClusterSettings.STANDBY))
        && !configuration.joins()) {
      problems.add(
          "node.standby is set: expected cluster.join too, since a standby founds no cluster");
    }
    if (configuration.joins() && !configuration.get(NodeSettings.CLUSTER_NODES).isEmpty()) {
      problems.add(
          "cluster.join and cluster.nodes are both set: expected one, since a node that joins"
              + " learns the others");
    } else if (configuration.joins()
        && List.of("0.0.0.0", "::", "*").contains(configuration.thisNode().host())) {
      problems.add(
          "cluster.address is not set: expected host:port where the other nodes reach this one,"
              + " since bind.host is "
              + configuration.thisNode().host());
    } else if (!configuration.joins() && !ids.contains(id)) {
      problems.add(
          "cluster.nodes does not have this node: expected node.id = %d in %s"
              .formatted(id, nodes));
    } else if (configuration.isSet(NodeSettings.RAFT_PORT)
        && configuration.get(NodeSettings.RAFT_PORT) != configuration.thisNode().raftPort()) {
      problems.add(
          "raft.port = %d contradicts %s in cluster.nodes; remove raft.port"
              .formatted(configuration.get(NodeSettings.RAFT_PORT), configuration.thisNode()));
    }
  }

  private static void checkPorts(Configuration configuration, List<String> problems) {
    Map<Integer, String> settings = new HashMap<>();
    for (Port port : Port.all(configuration)) {
      String other =
          port.number() == 0 ? null : settings.putIfAbsent(port.number(), port.setting());
      if (other != null) {
        problems.add(
            "%s and %s have the same port %d: expected different ports"
                .formatted(other, port.setting(), port.number()));
      }
    }
  }
}
