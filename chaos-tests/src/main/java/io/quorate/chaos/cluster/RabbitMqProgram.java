package io.quorate.chaos.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * RabbitMQ as the program of a cluster's nodes, for comparison. Its settings are the defaults, but
 * for addresses and directories. Each node needs a network namespace, for its own port mapper.
 */
final class RabbitMqProgram implements ProcessNodes.Program {

  /** The port mapper ends with the node, which takes the place of the shell. */
  private static final String SCRIPT =
      "setpriv --pdeathsig KILL epmd & exec rabbitmq-server -noinput -extra \"$@\"";

  private final Subnet subnet;
  private final int nodes;

  RabbitMqProgram(Subnet subnet, int nodes) {
    if (!subnet.isPrivate()) {
      throw new IllegalArgumentException("RabbitMQ needs Capability.NETWORK");
    }
    this.subnet = subnet;
    this.nodes = nodes;
  }

  /** RabbitMQ opens its port for clients last. */
  static boolean isReady(String host, int amqpPort) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, amqpPort), 1000);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public List<String> command(int node) {
    return List.of("sh", "-c", SCRIPT, "rabbitmq");
  }

  @Override
  public Map<String, String> environment(int node, Nodes.Launch launch) {
    Path home = launch.directory();
    StringBuilder settings =
        new StringBuilder(
            """
            listeners.tcp.default = %d
            loopback_users = none
            log.console = true
            log.file = false
            cluster_formation.peer_discovery_backend = classic_config
            """
                .formatted(Cluster.AMQP_PORT + node));
    for (int each = 1; each <= nodes; each++) {
      settings.append(
          "cluster_formation.classic_config.nodes.%d = %s%n".formatted(each, name(each)));
    }
    try {
      Files.writeString(home.resolve("rabbitmq.conf"), settings);
      Files.writeString(home.resolve("plugins"), "[].\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Map.ofEntries(
        Map.entry("HOME", home.toString()),
        Map.entry("RABBITMQ_ALLOW_INPUT", "1"), // the script then leaves no shell behind
        Map.entry("RABBITMQ_CONF_ENV_FILE", home.resolve("none").toString()),
        Map.entry("RABBITMQ_CONFIG_FILE", home.resolve("rabbitmq.conf").toString()),
        Map.entry("RABBITMQ_ENABLED_PLUGINS_FILE", home.resolve("plugins").toString()),
        Map.entry("RABBITMQ_MNESIA_BASE", launch.data().toString()),
        Map.entry("RABBITMQ_LOG_BASE", home.toString()),
        Map.entry("RABBITMQ_USE_LONGNAME", "true"),
        Map.entry("RABBITMQ_NODENAME", name(node)),
        Map.entry("RABBITMQ_DIST_PORT", "" + (Cluster.RAFT_PORT + node)),
        Map.entry("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "-start_epmd false -setcookie chaos"));
  }

  private String name(int node) {
    return "rabbit@" + subnet.host(node);
  }
}
