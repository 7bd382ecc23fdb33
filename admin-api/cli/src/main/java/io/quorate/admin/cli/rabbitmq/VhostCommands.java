package io.quorate.admin.cli.rabbitmq;

import static io.quorate.admin.cli.rabbitmq.NodeApi.path;

import io.quorate.raftqueue.system.PlainText;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Changes of virtual hosts. */
final class VhostCommands {

  private static final String METADATA = " NAME [--description] [--tags] [--default-queue-type]";

  private VhostCommands() {}

  static void addTo(Map<String, Consumer<Invocation>> all) {
    all.put("add_vhost" + METADATA, VhostCommands::add);
    all.put("update_vhost_metadata" + METADATA, call -> change(call, metadata(call)));
    all.put(
        "set_vhost_tags NAME [TAG...]",
        call -> change(call, Map.of("tags", call.argumentsFrom(2))));
    all.put(
        "enable_vhost_protection_from_deletion NAME",
        call -> change(call, Map.of("protected_from_deletion", true)));
    all.put(
        "disable_vhost_protection_from_deletion NAME",
        call -> change(call, Map.of("protected_from_deletion", false)));
    all.put("delete_vhost NAME", VhostCommands::delete);
    all.put("trace_on [--vhost]", call -> trace(call, true));
    all.put("trace_off [--vhost]", call -> trace(call, false));
  }

  /** Tracing is off in a virtual host that does not exist, so only its start needs one. */
  private static void trace(Invocation call, boolean isOn) {
    call.announce((isOn ? "Starting" : "Stopping") + " tracing for vhost", call.vhost());
    if (isOn || call.hasVhost(call.vhost())) {
      call.api().put(path("vhosts", call.requireVhost(call.vhost())), Map.of("tracing", isOn));
    }
    if (!call.printer().isJson()) {
      String state = isOn ? "enabled" : "disabled";
      call.printer().println("Trace " + state + " for vhost " + PlainText.printable(call.vhost()));
    }
  }

  private static Map<String, String> metadata(Invocation call) {
    return Stream.of("--description", "--tags", "--default-queue-type")
        .filter(call.line()::has)
        .collect(
            Collectors.toMap(
                option -> option.substring(2).replace('-', '_'),
                option -> call.line().option(option, "")));
  }

  /** As in RabbitMQ, one that exists stays as it is. */
  private static void add(Invocation call) {
    String name = call.argument(1);
    call.announce("Adding vhost", name);
    if (!call.api().create(path("vhosts", name), metadata(call)) && !metadata(call).isEmpty()) {
      call.printer()
          .warn("the virtual host exists, and stays as it is; update_vhost_metadata changes it");
    }
  }

  private static void change(Invocation call, Map<String, ?> fields) {
    call.announce("Updating metadata of vhost", call.argument(1));
    call.api().put(path("vhosts", call.requireVhost(call.argument(1))), fields);
  }

  private static void delete(Invocation call) {
    call.announce("Deleting vhost", call.argument(1));
    call.api().delete(path("vhosts", call.requireVhost(call.argument(1))));
  }
}
