package io.quorate.admin.cli.rabbitmq;

import static io.quorate.admin.cli.rabbitmq.NodeApi.path;

import com.google.gson.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Policies, parameters and global parameters. */
final class ParameterCommands {

  private static final String RULE = " NAME PATTERN JSON [--priority] [--apply-to] [--vhost]";
  private static final String POLICIES = "policies";
  private static final String OPERATOR_POLICIES = "operator-policies";
  private static final String GLOBAL = "global-parameters";

  private ParameterCommands() {}

  static void addTo(Map<String, Consumer<Invocation>> all) {
    all.put("set_policy" + RULE, call -> setPolicy(call, POLICIES));
    all.put("set_operator_policy" + RULE, call -> setPolicy(call, OPERATOR_POLICIES));
    all.put(
        "clear_policy NAME [--vhost]",
        call -> clear(call, "policy", path(POLICIES, call.vhost()), 1));
    all.put(
        "clear_operator_policy NAME [--vhost]",
        call -> clear(call, "operator policy", path(OPERATOR_POLICIES, call.vhost()), 1));
    all.put("list_policies [--vhost]", call -> listPolicies(call, POLICIES));
    all.put("list_operator_policies [--vhost]", call -> listPolicies(call, OPERATOR_POLICIES));
    all.put(
        "set_parameter COMPONENT NAME JSON [--vhost]",
        call -> set(call, component(call), call.argument(2), call.json(3)));
    all.put(
        "clear_parameter COMPONENT NAME [--vhost]",
        call -> clear(call, "runtime parameter", component(call), 2));
    all.put("list_parameters [--vhost]", ParameterCommands::listParameters);
    all.put(
        "set_global_parameter NAME JSON",
        call -> set(call, GLOBAL, call.argument(1), call.json(2)));
    all.put("set_cluster_name NAME", call -> set(call, GLOBAL, "cluster_name", call.argument(1)));
    all.put(
        "clear_global_parameter NAME", call -> clear(call, "global runtime parameter", GLOBAL, 1));
    all.put("list_global_parameters", ParameterCommands::listGlobal);
  }

  private static String component(Invocation call) {
    return path("parameters", call.argument(1), call.vhost());
  }

  private static void setPolicy(Invocation call, String kind) {
    call.announce("Setting policy", call.argument(1));
    Map<String, ?> rule =
        Map.of(
            "pattern",
            call.argument(2),
            "definition",
            call.json(3),
            "priority",
            call.line().number("--priority", 0),
            "apply-to",
            call.line().option("--apply-to", "all"));
    call.api().put(path(kind, call.vhost(), call.argument(1)), rule);
  }

  private static void set(Invocation call, String parent, String name, Object value) {
    call.announce("Setting runtime parameter", name);
    call.api().put(path(parent, name), Map.of("value", value));
  }

  private static void clear(Invocation call, String kind, String parent, int argument) {
    String name = call.argument(argument);
    call.announce("Clearing " + kind, name);
    if (!call.api().exists(path(parent, name))) {
      throw new CommandFailure(
          CommandFailure.UNAVAILABLE, "%s \"%s\" does not exist".formatted(kind, name));
    }
    call.api().delete(path(parent, name));
  }

  private static void listPolicies(Invocation call, String kind) {
    String vhost = call.vhost();
    call.announce("Listing " + kind.replace('-', ' ') + " for vhost", vhost);
    call.printer()
        .table(
            withJsonText(call.api().list(path(kind, vhost)), "definition"),
            "vhost name pattern apply-to definition priority");
  }

  /**
   * Only a single parameter has its secrets, without which a script would see a change each time.
   */
  private static void listParameters(Invocation call) {
    String vhost = call.vhost();
    call.announce("Listing runtime parameters for vhost", vhost);
    List<JsonObject> rows =
        call.api().list("parameters").stream()
            .filter(one -> one.get("vhost").getAsString().equals(vhost))
            .map(
                one ->
                    path(
                        "parameters",
                        one.get("component").getAsString(),
                        vhost,
                        one.get("name").getAsString()))
            .map(one -> call.api().send("GET", one, null))
            .filter(response -> response.status() != 404)
            .map(response -> response.require().getAsJsonObject())
            .toList();
    call.printer().table(withJsonText(rows, "value"), "component name value");
  }

  private static void listGlobal(Invocation call) {
    call.printer().announce("Listing global runtime parameters");
    call.printer().table(withJsonText(call.api().list(GLOBAL), "value"), "name value");
  }

  private static List<JsonObject> withJsonText(List<JsonObject> rows, String field) {
    rows.forEach(row -> row.addProperty(field, row.get(field).toString()));
    return rows;
  }
}
