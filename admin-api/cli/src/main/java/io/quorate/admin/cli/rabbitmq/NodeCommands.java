package io.quorate.admin.cli.rabbitmq;

import static io.quorate.admin.cli.rabbitmq.NodeApi.path;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.quorate.admin.Incomplete;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The state of the node, and the commands of {@code rabbitmq-upgrade}. */
final class NodeCommands {

  private static final long POLL_MS = 500;

  private NodeCommands() {}

  static void addTo(Map<String, Consumer<Invocation>> all) {
    all.put("status [--unit]", NodeCommands::status);
    all.put("enable_feature_flag NAME [--opt-in] [--experimental]", NodeCommands::enable);
    all.put("check_alarms", call -> check(call, "alarms", "No node reports an alarm"));
    all.put(
        "check_if_node_is_quorum_critical",
        call ->
            check(call, "node-is-quorum-critical", "All queues have a majority without this node"));
    all.put("drain", NodeCommands::drain);
    all.put("revive", call -> changeState(call, "draining", "active"));
    all.put("await_online_nodes COUNT", NodeCommands::awaitNodes);
    all.put("await_online_quorum_plus_one", NodeCommands::awaitSpareReplicas);
    all.put(
        "post_upgrade",
        call -> call.printer().announce("The cluster balances its leaders by itself"));
  }

  private static Stream<JsonObject> nodes(Invocation call) {
    return call.api().get("quorate/v1/cluster").getAsJsonArray("nodes").asList().stream()
        .map(JsonElement::getAsJsonObject);
  }

  /** This node, as the health of the cluster lists it. */
  private static JsonObject self(Invocation call) {
    JsonElement name = call.api().get("overview?columns=node").get("node");
    return nodes(call)
        .filter(node -> node.get("name").equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                new CommandFailure(
                    CommandFailure.UNAVAILABLE, "the node is no member of its cluster"));
  }

  /** Only as JSON: the script prints the text, for health checks. */
  private static void status(Invocation call) {
    JsonObject status =
        call.api()
            .get("overview?columns=rabbitmq_version,product_name,product_version,node,listeners");
    status
        .getAsJsonArray("listeners")
        .asList()
        .removeIf(one -> !status.get("node").equals(one.getAsJsonObject().get("node")));
    status.addProperty(
        "is_under_maintenance", self(call).get("state").getAsString().equals("draining"));
    call.printer().println(status);
  }

  private static void check(Invocation call, String name, String success) {
    NodeApi.Response reply = call.api().send("GET", "health/checks/" + name, null);
    JsonObject result = new JsonObject();
    result.addProperty("result", "ok");
    JsonElement incomplete = reply.require().getAsJsonObject().get(Incomplete.FIELD);
    if (incomplete != null) {
      result.add(Incomplete.FIELD, incomplete);
    }
    String missing = reply.missing();
    String text = missing == null ? success : success + ", but " + Incomplete.describe(missing);
    call.printer().println(call.printer().isJson() ? result.toString() : text);
  }

  private static void enable(Invocation call) {
    call.announce("Enabling feature flag", call.argument(1));
    call.api().put(path("feature-flags", call.argument(1), "enable"), Map.of());
  }

  private static void drain(Invocation call) {
    changeState(call, "active", "draining");
    JsonElement id = self(call).get("id");
    await(call, () -> !leadsAGroup(call, id), "the node is draining, but still leads queues");
    NodeApi.Response check = askForSpareReplicas(call);
    if (check.status() == 503) {
      throw new CommandFailure(
          CommandFailure.UNAVAILABLE,
          "the node is draining, but must not stop: queues would have no majority without it");
    }
    check.require();
    call.printer()
        .warn(
            "the node has given up its leaders and leaves new jobs to other nodes, but keeps its clients until it stops");
  }

  private static boolean leadsAGroup(Invocation call, JsonElement node) {
    return call.api().get("quorate/v1/cluster").getAsJsonArray("groups").asList().stream()
        .anyMatch(group -> node.equals(group.getAsJsonObject().get("leader")));
  }

  /** A node that is being removed, or is a standby, must stay so. */
  private static void changeState(Invocation call, String from, String to) {
    JsonObject node = self(call);
    String state = node.get("state").getAsString();
    if (!state.equals(from) && !state.equals(to)) {
      throw new CommandFailure(
          CommandFailure.REFUSED, "the node is " + state + "; see 'quorate node --help'");
    }
    call.announce("Setting the state of the node to", to);
    call.api()
        .put(path("quorate/v1/nodes", node.get("id").getAsString(), "state"), Map.of("state", to));
  }

  private static void awaitNodes(Invocation call) {
    if (!call.argument(1).matches("\\d{1,9}")) {
      throw CommandFailure.usage("expected a number of nodes, got '" + call.argument(1) + "'");
    }
    int count = Integer.parseInt(call.argument(1));
    call.printer().announce("Waiting until " + count + " nodes are running");
    await(
        call,
        () -> nodes(call).filter(node -> node.get("reachable").getAsBoolean()).count() >= count,
        "fewer than " + count + " nodes are running");
  }

  private static void await(Invocation call, BooleanSupplier isDone, String obstacle) {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(call.line().timeoutMs());
    while (!isDone.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        throw new CommandFailure(CommandFailure.TIMEOUT, obstacle);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
    }
  }

  private static void awaitSpareReplicas(Invocation call) {
    askForSpareReplicas(call).require();
  }

  /** Returns the first reply that is no 503, or the last one within the time of the command. */
  private static NodeApi.Response askForSpareReplicas(Invocation call) {
    call.printer().announce("Waiting until all queues have a majority without this node");
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(call.line().timeoutMs());
    while (true) {
      NodeApi.Response check =
          call.api().send("GET", "health/checks/node-is-quorum-critical", null);
      if (check.status() != 503 || System.nanoTime() - end > 0) {
        return check;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
    }
  }
}
