package io.quorate.admin.cli.queue;

import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.v1.MessageSelector;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options by which peek, delete, move and retry choose messages. All given ones must hold. */
final class SelectorOptions {

  @Option(
      names = "--header",
      paramLabel = "NAME=VALUE",
      description = "Only messages whose header has this value.")
  private @Nullable String header;

  @Option(
      names = "--routing-key",
      paramLabel = "KEY",
      description = "Only messages with this routing key.")
  private @Nullable String routingKey;

  @Option(
      names = "--source",
      paramLabel = "QUEUE",
      description = "Only dead letters that have come from this queue.")
  private @Nullable String source;

  static AdminException unknownToNode() {
    return AdminException.failed(
        "this node runs an earlier release, which cannot choose messages by --header,"
            + " --routing-key or --source; ask an upgraded node");
  }

  boolean isGiven() {
    return header != null || routingKey != null || source != null;
  }

  MessageSelector toSelector(CommandGroup command) {
    MessageSelector.Builder selector = MessageSelector.newBuilder();
    if (header != null) {
      int sign = header.indexOf('=');
      if (sign < 1) {
        throw command.invalid("invalid --header: expected NAME=VALUE, got '" + header + "'");
      }
      selector.setHeader(header.substring(0, sign)).setHeaderValue(header.substring(sign + 1));
    }
    if (routingKey != null) {
      selector.setRoutingKey(routingKey);
    }
    if (source != null) {
      selector.setSource(source);
    }
    return selector.build();
  }

  /** Words that follow "messages"; empty without an option. */
  String describe() {
    List<String> conditions = new ArrayList<>();
    if (header != null) {
      conditions.add("header " + header);
    }
    if (routingKey != null) {
      conditions.add("routing key '" + routingKey + "'");
    }
    if (source != null) {
      conditions.add("source " + source);
    }
    return conditions.isEmpty() ? "" : " with " + String.join(" and ", conditions);
  }
}
