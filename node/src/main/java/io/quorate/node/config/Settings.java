package io.quorate.node.config;

import io.quorate.admin.http.HttpSettings;
import io.quorate.admin.service.AdminSettings;
import io.quorate.bridge.BridgeSettings;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.LoginSettings;
import io.quorate.frontend.core.MonitoringSettings;
import io.quorate.frontend.server.ProxySettings;
import io.quorate.logins.BackendSettings;
import io.quorate.logins.LdapSettings;
import io.quorate.logins.TokenSettings;
import io.quorate.mqtt.MqttSettings;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.limits.LimitSettings;
import io.quorate.raftqueue.link.LinkSettings;
import io.quorate.raftqueue.queue.storage.PagingSettings;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.shard.ShardSettings;
import io.quorate.stomp.StompSettings;
import io.quorate.streams.StreamClientSettings;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** All settings of a node, in the order of the reference. Each area declares its own settings. */
public final class Settings {

  /** The settings of one area under its title. */
  public record Area(String title, List<Setting<?>> settings) {}

  private static final List<Area> AREAS =
      List.of(
          new Area("Node", NodeSettings.all()),
          new Area("Cluster", ClusterSettings.all()),
          new Area("AMQP clients", AmqpSettings.all()),
          new Area("MQTT clients", MqttSettings.all()),
          new Area("Stream clients", StreamClientSettings.all()),
          new Area("STOMP clients", StompSettings.all()),
          new Area("Logins", LoginSettings.all()),
          new Area("Proxies", ProxySettings.all()),
          new Area("Events and traces", MonitoringSettings.all()),
          new Area("Flow control and alarms", LimitSettings.all()),
          new Area("Backends of logins", BackendSettings.all()),
          new Area("Tokens", TokenSettings.all()),
          new Area("LDAP", LdapSettings.all()),
          new Area("Bridges", BridgeSettings.all()),
          new Area("Administration", AdminSettings.all()),
          new Area("HTTP API", HttpSettings.all()),
          new Area("Shards", ShardSettings.all()),
          new Area("Paging", PagingSettings.all()),
          new Area("Links between nodes", LinkSettings.all()));

  private static final List<Setting<?>> ALL =
      AREAS.stream().<Setting<?>>flatMap(area -> area.settings().stream()).toList();

  private static final List<Setting<?>> LIVE =
      List.of(
          NodeSettings.LOG_LEVEL,
          LimitSettings.DISK_FREE_LIMIT,
          LimitSettings.MEMORY_ALARM_BYTES,
          BridgeSettings.ALLOW);

  private static final Pattern OF_ONE_NODE =
      Pattern.compile(
          "node\\..*|.*[.-](host|port|address)|cluster\\.(nodes|join|restore|lost)|default\\..*");

  private Settings() {}

  /** The settings that can change while a node runs. */
  public static List<Setting<?>> live() {
    return LIVE;
  }

  /**
   * Whether nodes usually differ in a setting: it names a node or a file, or is for a first start.
   */
  public static boolean isOfOneNode(Setting<?> setting) {
    return Configuration.isPath(setting) || OF_ONE_NODE.matcher(setting.name()).matches();
  }

  public static List<Area> areas() {
    return AREAS;
  }

  public static List<Setting<?>> all() {
    return ALL;
  }

  /** The setting that has this name, or null. */
  public static @Nullable Setting<?> named(String name) {
    return ALL.stream().filter(setting -> setting.name().equals(name)).findFirst().orElse(null);
  }
}
