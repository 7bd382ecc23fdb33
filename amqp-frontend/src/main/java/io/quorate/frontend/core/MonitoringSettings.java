package io.quorate.frontend.core;

import io.quorate.frontend.message.ArrivalTimes;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.settings.ValueTypes;
import java.util.List;
import java.util.Locale;

/** What a node tells of its clients and their messages. All of it is off by default. */
public final class MonitoringSettings {
  private static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<String> EVENTS_VHOST =
      GROUP.declare(
          "events.vhost",
          ValueTypes.text("a virtual host, or nothing", ".{0,255}"),
          "",
          "Virtual host whose exchange amq.rabbitmq.event gets the events of this node. Set it on"
              + " every node.");

  public static final Setting<Integer> EVENTS_MAX_WAITING =
      GROUP.declare(
          "events.max-waiting",
          ValueTypes.integer(1, 1_000_000, "events"),
          "10000",
          "Maximum number of events that wait for their queues. Further ones are dropped. The firehose has the same bound, with one message for each 4 KiB.");

  private static final Setting<String> TIMESTAMPS =
      GROUP.declare(
          "amqp.timestamps",
          ValueTypes.oneOf("off", "keep", "overwrite"),
          "off",
          "Whether messages get their time of arrival, and what becomes of a time that their"
              + " publisher has set.");

  public static final Setting<String> OTEL_ENDPOINT =
      GROUP.declare(
          "otel.endpoint",
          ValueTypes.text(
              "a URL such as http://collector:4318, or nothing",
              "|https?://([A-Za-z0-9][A-Za-z0-9.-]*|\\[[0-9A-Fa-f:]+])(:[0-9]{1,5})?(/[\\w./~-]*)?"),
          "",
          "OpenTelemetry collector that gets the spans of sampled messages, by OTLP over HTTP."
              + " The path /v1/traces is added if it is missing.");

  public static final Setting<String> OTEL_HEADERS =
      GROUP.declare(
          new Setting<>(
              "otel.headers",
              ValueTypes.text(
                  "NAME=VALUE with commas between them, or nothing",
                  "|[\\w-]+=[ -~&&[^,]]*(, *[\\w-]+=[ -~&&[^,]]*)*"),
              "",
              "HTTP headers for otel.endpoint, such as its key.",
              true));

  public static final Setting<Integer> OTEL_MAX_SPANS =
      GROUP.declare(
          "otel.max-spans",
          ValueTypes.integer(1, 100_000, "spans"),
          "1000",
          "Maximum number of spans that this node makes in a second.");

  private MonitoringSettings() {}

  public static ArrivalTimes arrivalTimes(SettingValues settings) {
    return ArrivalTimes.valueOf(settings.get(TIMESTAMPS).toUpperCase(Locale.ROOT));
  }

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
