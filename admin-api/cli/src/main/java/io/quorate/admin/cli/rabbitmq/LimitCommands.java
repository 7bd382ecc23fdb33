package io.quorate.admin.cli.rabbitmq;

import static io.quorate.admin.cli.rabbitmq.NodeApi.path;

import com.google.gson.JsonObject;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The limits of users and of virtual hosts. */
final class LimitCommands {

  private static final List<String> OF_USERS = List.of("max-channels", "max-connections");
  private static final List<String> OF_VHOSTS = List.of("max-connections", "max-queues");

  private LimitCommands() {}

  static void addTo(Map<String, Consumer<Invocation>> all) {
    all.put("set_user_limits NAME JSON", LimitCommands::setOfUser);
    all.put("clear_user_limits NAME LIMIT", LimitCommands::clearOfUser);
    all.put(
        "list_user_limits [--user] [--global]",
        call -> list(call, "user", LimitCommands::listOfUser));
    all.put(
        "set_vhost_limits JSON [--vhost]", call -> setOfVhost(call, "Setting", limits(call, 1)));
    all.put("clear_vhost_limits [--vhost]", call -> setOfVhost(call, "Clearing", new JsonObject()));
    all.put(
        "list_vhost_limits [--global] [--vhost]",
        call -> list(call, "vhost", LimitCommands::listOfVhost));
  }

  private static JsonObject limits(Invocation call, int argument) {
    if (call.json(argument) instanceof JsonObject limits
        && limits.asMap().values().stream()
            .allMatch(value -> value.toString().matches("-?\\d{1,18}"))) {
      return limits;
    }
    throw new CommandFailure(
        CommandFailure.REFUSED, "invalid limits: expected an object with whole numbers");
  }

  private static JsonObject read(Invocation call, String path) {
    return call.api().list(path).stream()
        .map(one -> one.getAsJsonObject("value"))
        .findFirst()
        .orElseGet(JsonObject::new);
  }

  private static void requireOfUsers(Collection<String> names) {
    if (!OF_USERS.containsAll(names)) {
      throw new CommandFailure(
          CommandFailure.REFUSED, "unknown limit: expected %s, got %s".formatted(OF_USERS, names));
    }
  }

  /** The limits that are not named stay. */
  private static void setOfUser(Invocation call) {
    String user = call.user();
    call.announce("Setting limits for user", user);
    JsonObject limits = limits(call, 2);
    requireOfUsers(limits.keySet());
    limits
        .asMap()
        .forEach(
            (name, value) ->
                call.api().put(path("user-limits", user, name), Map.of("value", value)));
  }

  private static void clearOfUser(Invocation call) {
    String user = call.user();
    call.announce("Clearing limits for user", user);
    List<String> names = call.argument(2).equals("all") ? OF_USERS : call.argumentsFrom(2);
    requireOfUsers(names);
    names.forEach(name -> call.api().delete(path("user-limits", user, name)));
  }

  /**
   * Replaces RabbitMQ's limits. A script for RabbitMQ does not know the quota of bytes, which
   * stays.
   */
  private static void setOfVhost(Invocation call, String verb, JsonObject given) {
    String vhost = call.vhost();
    call.announce(verb + " limits for vhost", vhost);
    JsonObject limits = read(call, path("vhost-limits", vhost));
    OF_VHOSTS.forEach(limits::remove);
    limits.asMap().putAll(given.asMap());
    call.api().put(path("parameters/vhost-limits", vhost, "limits"), Map.of("value", limits));
  }

  private static void list(Invocation call, String kind, Consumer<Invocation> listOne) {
    if (!call.line().has("--global")) {
      call.line().refuseFormattersOfTables();
      listOne.accept(call);
      return;
    } else if (call.line().has("--" + kind)) {
      throw CommandFailure.usage("expected either --global or --" + kind);
    }
    call.printer().announce("Listing limits for all " + kind + "s");
    List<JsonObject> rows = call.api().list(kind + "-limits");
    rows.forEach(row -> row.addProperty("limits", row.get("value").toString()));
    call.printer().table(rows, kind + " limits");
  }

  private static void listOfUser(Invocation call) {
    String user = call.requireUser(call.line().option("--user", "guest"));
    call.announce("Listing limits for user", user);
    call.printer().println(read(call, path("user-limits", user)));
  }

  /** Ansible sets -1 for no limit and expects to read it back, but the catalog does not keep it. */
  private static void listOfVhost(Invocation call) {
    String vhost = call.vhost();
    call.announce("Listing limits for vhost", vhost);
    JsonObject limits = read(call, path("vhost-limits", vhost));
    JsonObject shown = new JsonObject();
    if (OF_VHOSTS.stream().anyMatch(limits::has)) {
      OF_VHOSTS.forEach(name -> shown.addProperty(name, -1));
    }
    shown.asMap().putAll(limits.asMap());
    call.printer().println(shown.isEmpty() && !call.printer().isJson() ? "" : shown);
  }
}
