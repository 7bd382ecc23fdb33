package io.quorate.streams;

import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.ValueType;
import io.quorate.raftqueue.settings.ValueTypes;
import java.util.List;

/** Settings of the stream protocol. Those of AMQP clients hold for its clients, too. */
public final class StreamClientSettings {

  private static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<Integer> PORT =
      GROUP.declare(
          "stream.port",
          port(),
          "0",
          "Additional port for stream clients, usually 5552. They can always use amqp.port.");

  public static final Setting<Integer> TLS_PORT =
      GROUP.declare("stream.tls-port", port(), "0", "The same over TLS, usually 5551.");

  static final Setting<String> ADVERTISED_ADDRESS =
      GROUP.declare(
          "stream.advertised-address",
          address(),
          "",
          "Where stream clients are told to connect, such as a load balancer. A part that is left"
              + " out is the one that the client reached.");

  static final Setting<String> ADVERTISED_TLS_ADDRESS =
      GROUP.declare(
          "stream.advertised-tls-address",
          address(),
          "",
          "The same over TLS. The default host is that of stream.advertised-address.");

  static final Setting<Long> FRAME_MAX =
      GROUP.declare(
          "stream.frame-max",
          ValueTypes.bytes(4 << 10, 16 << 20),
          "1MiB",
          "Frame size that is offered to stream clients. Only a frame with published messages may be larger.");

  static final Setting<Long> UNCONFIRMED_BYTES =
      GROUP.declare(
          "stream.unconfirmed-bytes",
          ValueTypes.bytes(64 << 10, 1L << 32),
          "2MiB",
          "As amqp.unconfirmed-bytes. More delays the queues of the same shard.");

  private StreamClientSettings() {}

  private static ValueType<Integer> port() {
    return ValueTypes.integer(0, 65535, "(0: none)");
  }

  private static ValueType<String> address() {
    return ValueTypes.text("host, host:port or :port", Address.SYNTAX);
  }

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
