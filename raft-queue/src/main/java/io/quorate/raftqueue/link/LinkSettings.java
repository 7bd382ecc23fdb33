package io.quorate.raftqueue.link;

import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.ValueTypes;
import java.time.Duration;
import java.util.List;

/** Settings of the links between nodes. */
public final class LinkSettings {

  private static final SettingGroup GROUP = new SettingGroup();

  private static final long KIB = 1L << 10;
  private static final long GIB = 1L << 30;

  public static final Setting<Duration> TIMEOUT =
      GROUP.declare(
          "link.timeout",
          ValueTypes.duration(Duration.ofMillis(1_000), Duration.ofMinutes(1)),
          "2500ms",
          "How long another node may be silent before the connection to it is closed and "
              + "opened again. Use the same value on every node.");

  public static final Setting<Long> QUEUE_BYTES =
      GROUP.declare(
          "link.queue-bytes",
          ValueTypes.bytes(64 * KIB, 4 * GIB),
          "8MiB",
          "Maximum bytes queued for another node, in each direction of a link. Beyond it "
              + "publishers to that node's queues and deliveries to its consumers pause. Confirms "
              + "and replies may take four times as much; then the link is closed and opened "
              + "again.");

  public static final Setting<Duration> WRITE_TIMEOUT =
      GROUP.declare(
          "link.write-timeout",
          ValueTypes.duration(Duration.ofMillis(1_000), Duration.ofMinutes(10)),
          "10s",
          "How long another node may accept no data before the connection to it is closed "
              + "and opened again.");

  public static final Setting<Duration> DIRECT_AFTER =
      GROUP.declare(
          "link.direct-after",
          ValueTypes.duration(Duration.ofSeconds(1), Duration.ofHours(1)),
          "30s",
          "How long the direct connection to another node must work again before it replaces "
              + "the route through a third node.");

  public static final Setting<Integer> RELAY_CONNECTIONS =
      GROUP.declare(
          "link.relay-connections",
          ValueTypes.integer(0, 65_536, "connections"),
          "512",
          "Maximum connections that this node passes on between nodes that do not reach each "
              + "other. Two such nodes need four, and one for each shard that they share and "
              + "for the catalog. With 0 this node relays nothing.");

  private LinkSettings() {}

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
