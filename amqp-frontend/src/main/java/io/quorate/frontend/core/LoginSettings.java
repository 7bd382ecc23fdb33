package io.quorate.frontend.core;

import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.ValueType;
import io.quorate.raftqueue.settings.ValueTypes;
import java.util.List;
import java.util.Locale;

/** The ways in which clients may log in. */
public final class LoginSettings {

  private static final SettingGroup GROUP = new SettingGroup();

  private static final ValueType<List<String>> MECHANISMS =
      ValueTypes.list(
          "SASL mechanisms with commas between them",
          name ->
              ValueTypes.oneOf("plain", "amqplain", "anonymous", "external")
                  .parse(name)
                  .toUpperCase(Locale.ROOT));

  public static final Setting<List<String>> AMQP =
      GROUP.declare(
          "amqp.mechanisms",
          MECHANISMS,
          "PLAIN,AMQPLAIN,ANONYMOUS,EXTERNAL",
          "How AMQP clients may log in. EXTERNAL, by a certificate, is offered only over TLS.");

  public static final Setting<List<String>> MQTT =
      GROUP.declare(
          "mqtt.mechanisms",
          MECHANISMS,
          "PLAIN,ANONYMOUS,EXTERNAL",
          "How MQTT clients may log in: with a password, as guest, or by a certificate.");

  public static final Setting<Long> INITIAL_FRAME_MAX =
      GROUP.declare(
          "amqp.initial-frame-max",
          ValueTypes.bytes(4 << 10, 64 << 10),
          (AmqpSettings.INITIAL_FRAME_MAX_BYTES >> 10) + "KiB",
          "Maximum size of a frame before the login. A token has to fit into it.");

  private LoginSettings() {}

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
