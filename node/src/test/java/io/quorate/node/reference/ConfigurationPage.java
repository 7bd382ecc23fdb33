package io.quorate.node.reference;

import io.quorate.node.config.Settings;
import io.quorate.raftqueue.settings.Setting;

/** The page of all settings. */
final class ConfigurationPage {
  private static final String INTRODUCTION =
      """
      A node reads its settings from four sources. A later source overrides an earlier one:

      1. the defaults below;
      2. the file of `--config` or `QUORATE_CONFIG` (by default `conf/quorate.conf`; for the systemd service `/etc/quorate/quorate.conf`), with lines of
         `name = value`. A `#` after a space begins a comment, unless the value is in quotes. The file must be UTF-8;
      3. environment variables: `QUORATE_` and the name in capitals, with `_` for `.` and `-`: `QUORATE_AMQP_PORT=5672`;
      4. flags: `--amqp-port 5672`, or `--set amqp.port=5672`.

      With an unknown setting or an invalid value, the node does not start: it prints the expected values and exits with code 2.
      An environment variable that begins with `QUORATE_` counts as an unknown setting only if its name is close to the name of a setting. Other such variables have no effect, and the node warns of one that begins or ends with the same word as a setting does.

      Write sizes as `65536`, `512KiB`, `64MiB` or `1GiB`, and times as `300ms`, `10s` or `5m`. `MB` and `M` mean `MiB`, and so on. A changed setting takes effect when the node restarts, and [some also without a restart](../operations/operations.md#change-a-setting).
      `quorate-node --help-config` prints this reference, and the [glossary](glossary.md) explains words such as *shard*.

      ## The settings that most clusters need

      | To | Set | Described under |
      |---|---|---|
      | give a node its number, its directory and its address | `node.id`, `data.dir`, `bind.host` | [Node](#node) |
      | start a cluster, or join one | `cluster.name`, `cluster.nodes`, `cluster.key`, `cluster.join` | [Node](#node), [Cluster](#cluster) |
      | choose how many replicas a queue has, and spread them over zones | `replication`, `node.zone` | [Cluster](#cluster) |
      | create the first user, or import definitions | `default.user`, `default.password`, `definitions.file` | [Node](#node) |
      | encrypt the connections of clients | `tls.certificate`, `tls.key`, `amqp.plain` | [Node](#node), [AMQP clients](#amqp-clients) |
      | open the usual ports of other protocols | `mqtt.port`, `stream.port`, `stomp.port` | [MQTT](#mqtt-clients), [stream](#stream-clients) and [STOMP clients](#stomp-clients) |
      | keep free space on the disk | `disk.free-limit` | [Flow control and alarms](#flow-control-and-alarms) |
      | let shovels, federation, webhooks and a migration connect | `bridge.allow` | [Bridges](#bridges) |

      The environment variable `QUORATE_HEAP` sets [the size of the heap](../operations/sizing.md#what-a-node-needs). The sections [Shards](#shards), [Paging](#paging) and [Links between nodes](#links-between-nodes) tune
      the internals of a node. Keep their defaults unless a measurement gives you a reason to change one.""";

  private ConfigurationPage() {}

  static Page write() {
    Page page =
        new Page("Configuration", "the settings that io.quorate.node.config.Settings collects")
            .block(INTRODUCTION);
    for (Settings.Area area : Settings.areas()) {
      page.block("## " + area.title()).table("Setting", "Default", "Value", "Description");
      for (Setting<?> setting : area.settings()) {
        page.row(
            Page.code(setting.name()),
            setting.defaultText().isEmpty() ? "" : Page.code(setting.defaultText()),
            withoutFormat(setting.type().description()).replace("|", "\\|"),
            setting.documentation().replace("|", "\\|"));
      }
    }
    return page;
  }

  /** The page explains the formats of numbers, sizes and times once, above its tables. */
  private static String withoutFormat(String description) {
    return description.replaceFirst("^(a whole number|(bytes|a time) such as .*? or \\w+), ", "");
  }
}
