package io.quorate.node;

import io.quorate.admin.http.HttpSettings;
import io.quorate.admin.service.AdminSettings;
import io.quorate.bridge.BridgeSettings;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.node.config.Configuration;
import io.quorate.node.config.NodeSettings;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.link.LinkSettings;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.system.FileHandles;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lowers the limits on connections until they fit into the file handles that storage and the links
 * between nodes leave, and into the heap.
 */
final class ConnectionLimits {
  private static final Logger LOG = LoggerFactory.getLogger("Node");

  /** A node with fewer could not even be administered. */
  private static final int MIN_HANDLES = 64;

  /** An idle MQTT client with its session takes about 10 KiB, and messages need the rest. */
  private static final int HEAP_OF_A_CLIENT = 24 << 10;

  /** With room for fewer clients, the operator has probably forgotten to raise the limit. */
  private static final int FEW_CLIENTS = 1_000;

  /**
   * @param handles for each connection that the setting allows
   */
  private record Use(Setting<Integer> setting, int handles) {}

  private ConnectionLimits() {}

  /** HTTP has two or three ports, and a relayed connection has two sockets. */
  private static List<Use> besideClients(SettingValues settings) {
    int httpPorts = settings.get(HttpSettings.PLAIN_PORT) == 0 ? 2 : 3;
    return List.of(
        new Use(NodeSettings.HTTP_MAX_CONNECTIONS, httpPorts),
        new Use(AdminSettings.MAX_CONNECTIONS, 1),
        new Use(BridgeSettings.MAX_CONNECTIONS, 1),
        new Use(LinkSettings.RELAY_CONNECTIONS, 2));
  }

  /** Logs the limits that it has lowered. */
  static Configuration fit(Configuration settings) {
    int clients = clientsIn(settings, Runtime.getRuntime().maxMemory());
    if (clients == settings.get(AmqpSettings.MAX_CONNECTIONS)) {
      return fitToHandles(settings);
    }
    LOG.info("the heap has room for {} connections of clients; raise it for more", clients);
    return fitToHandles(
        settings.with(Map.of(AmqpSettings.MAX_CONNECTIONS, clients), "size of the heap"));
  }

  /** An operator who has set the limit knows what the clients need. */
  static int clientsIn(Configuration settings, long heapBytes) {
    int wanted = settings.get(AmqpSettings.MAX_CONNECTIONS);
    return settings.isSet(AmqpSettings.MAX_CONNECTIONS)
        ? wanted
        : (int) Math.min(wanted, heapBytes / HEAP_OF_A_CLIENT);
  }

  private static Configuration fitToHandles(Configuration settings) {
    FileHandles handles = FileHandles.ofProcess();
    Map<Setting<Integer>, Integer> lowered =
        lower(
            settings.settings(),
            handles.forConnections(
                Runtime.getRuntime().availableProcessors(), settings.get(ClusterSettings.SHARDS)));
    if (lowered.isEmpty()) {
      return settings;
    }
    String text =
        "this process may open %d files, so the node runs with %s; raise 'ulimit -n' for more connections"
            .formatted(
                handles.limit(),
                lowered.entrySet().stream()
                    .map(one -> one.getKey().name() + " = " + one.getValue())
                    .collect(Collectors.joining(", ")));
    if (lowered.getOrDefault(AmqpSettings.MAX_CONNECTIONS, FEW_CLIENTS) < FEW_CLIENTS) {
      LOG.warn("{}", text);
    } else {
      LOG.info("{}", text);
    }
    return settings.with(lowered, "limit of open files");
  }

  /**
   * The settings that are too high for some handles, with their new values. Clients can have two
   * thirds at least.
   */
  static Map<Setting<Integer>, Integer> lower(SettingValues settings, long handles) {
    Map<Setting<Integer>, Integer> limits = new LinkedHashMap<>();
    int wantedClients = settings.get(AmqpSettings.MAX_CONNECTIONS);
    long left = Math.max(MIN_HANDLES, handles);
    long ofClients = Math.min(wantedClients, left * 2 / 3);
    List<Use> uses = besideClients(settings);
    int shares = uses.stream().mapToInt(Use::handles).sum();
    // The lowest comes first, so that the others get what it leaves of its share.
    for (Use use :
        uses.stream()
            .sorted(Comparator.comparingInt(one -> settings.get(one.setting())))
            .toList()) {
      int limit = (int) Math.min(settings.get(use.setting()), (left - ofClients) / shares);
      limits.put(use.setting(), limit);
      left -= (long) limit * use.handles();
      shares -= use.handles();
    }
    if (left < wantedClients) {
      limits.put(AmqpSettings.MAX_CONNECTIONS, (int) left);
      // Otherwise connections that never log in could take all places.
      limits.put(AmqpSettings.MAX_HANDSHAKES, (int) (left * 3 / 4));
    }
    limits.entrySet().removeIf(one -> one.getValue() >= settings.get(one.getKey()));
    return limits;
  }
}
