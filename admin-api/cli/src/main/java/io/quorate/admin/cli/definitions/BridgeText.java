package io.quorate.admin.cli.definitions;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.protobuf.Value;
import io.quorate.admin.cli.command.Arguments;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.Bridge;
import io.quorate.admin.v1.ListBridgesResponse;
import io.quorate.admin.v1.Parameter;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Bridges and their parameters for a terminal. */
final class BridgeText {

  private BridgeText() {}

  /** Upstreams get a row too: without a policy they have no link. */
  static void printList(ListBridgesResponse reply, PrintWriter out) {
    List<Bridge> rows = new ArrayList<>(reply.getBridgesList());
    for (Parameter parameter : reply.getParametersList()) {
      if (!parameter.getComponent().equals("shovel")) {
        rows.add(
            Bridge.newBuilder()
                .setKind(parameter.getComponent())
                .setVhost(parameter.getVhost())
                .setName(parameter.getName())
                .setState(parameter.getPaused() ? "paused" : "-")
                .build());
      }
    }
    print(rows, out);
  }

  static void printDetails(ListBridgesResponse reply, PrintWriter out) {
    for (Parameter parameter : reply.getParametersList()) {
      JsonElement value = ProtoJson.toJson(parameter).get("value");
      if (value instanceof JsonObject settings) {
        new TreeMap<>(settings.asMap())
            .forEach(
                (key, one) -> out.println(PlainText.printable(key + "=" + Arguments.text(one))));
      } else {
        out.println(PlainText.printable(value.toString()));
      }
      out.println();
    }
    print(reply.getBridgesList(), out);
  }

  private static void print(List<Bridge> bridges, PrintWriter out) {
    new Table<>(bridges)
        .left("VHOST", Bridge::getVhost)
        .left("KIND", Bridge::getKind)
        .left("NAME", Bridge::getName)
        .left("STATE", Bridge::getState)
        .right("NODE", one -> one.hasNode() ? one.getNode() : "-")
        .right("FORWARDED", one -> one.hasNode() ? one.getForwarded() : "-")
        .right("UNROUTABLE", one -> one.hasNode() ? one.getUnroutable() : "-")
        .left(
            "FROM",
            one ->
                details(
                        one,
                        "src_uri uri src_queue src_exchange src_address upstream_queue upstream_exchange")
                    + place(one, "src_vhost upstream_vhost"))
        .left(
            "TO",
            one ->
                details(one, "dest_uri dest_queue dest_exchange dest_address queue exchange")
                    + place(one, "dest_vhost"))
        .print(out);
    for (Bridge bridge : bridges) {
      if (!bridge.getReason().isEmpty()) {
        out.println(PlainText.printable(bridge.getName() + ": " + bridge.getReason()));
      }
      if (!bridge.getNoRoute().isEmpty()) {
        out.println(
            PlainText.printable(
                "%s: no queue takes messages for %s; see `quorate trash list`"
                    .formatted(bridge.getName(), bridge.getNoRoute())));
      }
    }
  }

  /** Only an end in this cluster has such a key. */
  private static String place(Bridge bridge, String keys) {
    String vhost = details(bridge, keys);
    return vhost.isEmpty() ? "" : " in " + vhost;
  }

  /**
   * @param keys with blanks between them
   */
  private static String details(Bridge bridge, String keys) {
    return Stream.of(keys.split(" "))
        .map(bridge.getDetails().getFieldsMap()::get)
        .filter(Objects::nonNull)
        .map(Value::getStringValue)
        .collect(Collectors.joining(" "));
  }
}
