package io.quorate.bridge;

import io.quorate.bridge.net.AllowList;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.ValueTypes;
import java.util.List;

/** Settings of shovels and the other bridges. */
public final class BridgeSettings {

  private static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<List<AllowList.Entry>> ALLOW =
      GROUP.declare(
          "bridge.allow",
          ValueTypes.list(
              "names or networks with a port, such as *.example.com:5671 or 10.0.0.0/8:5672, with"
                  + " commas between them",
              AllowList.Entry::parse),
          "",
          "Where bridges may connect. Loopback and private addresses need a network, not a name.");

  public static final Setting<String> FILES =
      GROUP.declare(
          "bridge.files",
          ValueTypes.text("a directory, or nothing", ".*"),
          "",
          "Directory with the certificates, keys and passwords that the URIs of bridges name.");

  public static final Setting<Integer> MAX_CONNECTIONS =
      GROUP.declare(
          "bridge.max-connections",
          ValueTypes.integer(1, 10_000, ""),
          "200",
          "Connections of this node to other brokers. Further bridges wait.");

  public static final Setting<Long> MEMORY =
      GROUP.declare(
          "bridge.memory",
          ValueTypes.bytes(1 << 20, 1L << 34),
          "64MiB",
          "Messages that this node's bridges hold. Each has an equal share, from 16 KiB to 8 MiB.");

  private BridgeSettings() {}

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
