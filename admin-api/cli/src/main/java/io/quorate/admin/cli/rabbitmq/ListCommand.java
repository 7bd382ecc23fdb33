package io.quorate.admin.cli.rabbitmq;

import static io.quorate.admin.cli.rabbitmq.NodeApi.path;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A list whose columns the caller chooses.
 *
 * @param kind its path in the HTTP API
 * @param usual the columns without a choice, with spaces between them
 * @param others the further columns of RabbitMQ; one that the HTTP API lacks stays empty
 */
record ListCommand(String kind, boolean isOfVhost, String usual, String others) {

  private static final List<ListCommand> ALL =
      List.of(
          new ListCommand(
              "vhosts",
              false,
              "name",
              "tracing description tags default_queue_type protected_from_deletion cluster_state metadata"),
          new ListCommand(
              "feature-flags", false, "name state", "stability provided_by desc doc_url"),
          new ListCommand(
              "queues",
              true,
              "name messages",
              "type durable auto_delete exclusive arguments policy operator_policy state consumers"
                  + " effective_policy_definition messages_ready messages_unacknowledged messages_ram"
                  + " messages_persistent message_bytes message_bytes_ready message_bytes_ram"
                  + " message_bytes_unacknowledged message_bytes_persistent head_message_timestamp"
                  + " consumer_utilisation consumer_capacity memory leader members online"
                  + " pid owner_pid exclusive_consumer_pid exclusive_consumer_tag disk_reads disk_writes"
                  + " messages_ready_ram messages_unacknowledged_ram"),
          new ListCommand(
              "exchanges", true, "name type", "durable auto_delete internal arguments policy"),
          new ListCommand(
              "bindings",
              true,
              "source_name source_kind destination_name destination_kind routing_key arguments",
              ""),
          new ListCommand(
              "connections",
              false,
              "user peer_host peer_port state",
              "name node vhost host port ssl protocol auth_mechanism channels channel_max frame_max"
                  + " timeout client_properties connected_at recv_oct send_oct"
                  + " pid container_id recv_cnt send_cnt send_pend peer_cert_issuer peer_cert_subject"
                  + " peer_cert_validity ssl_cipher ssl_hash ssl_key_exchange ssl_protocol"),
          new ListCommand(
              "channels",
              false,
              "pid user consumer_count messages_unacknowledged",
              "name connection number vhost state confirm transactional prefetch_count"
                  + " messages_unconfirmed messages_uncommitted acks_uncommitted"),
          new ListCommand(
              "consumers",
              true,
              "queue_name channel_pid consumer_tag ack_required prefetch_count active arguments",
              "activity_status"));

  /** The columns that have another name in the HTTP API. A name stands in for Erlang's process. */
  private static final Map<String, String> FIELDS =
      Map.of(
          "source_name",
          "source",
          "destination_name",
          "destination",
          "destination_kind",
          "destination_type",
          "pid",
          "name",
          "connection",
          "connection_details.name",
          "queue_name",
          "queue.name",
          "channel_pid",
          "channel_details.name");

  /** The columns of a queue that only its leader knows. */
  private static final Pattern FIGURES = Pattern.compile("(message|consumer).*|memory");

  static void addTo(Map<String, Consumer<Invocation>> all) {
    ALL.forEach(list -> all.put(list.usage(), list::run));
  }

  private String usage() {
    String options = kind.equals("queues") ? " [--online] [--offline] [--local]" : "";
    return "list_"
        + kind.replace('-', '_')
        + " [COLUMN...]"
        + (isOfVhost ? " [--vhost]" : "")
        + options;
  }

  private static boolean isDown(JsonObject row) {
    return new JsonPrimitive("down").equals(row.get("state"));
  }

  private static List<String> split(String names) {
    return Stream.of(names.split("[ ,]+", -1)).filter(name -> !name.isEmpty()).distinct().toList();
  }

  private void run(Invocation call) {
    List<String> given = split(String.join(" ", call.argumentsFrom(1)));
    List<String> known = split(usual + " " + others);
    if (!known.containsAll(given)) {
      throw CommandFailure.usage(
          "unknown column: expected some of %s, got %s".formatted(known, given));
    }
    List<String> columns = given.isEmpty() ? split(usual) : given;
    if (kind.equals("consumers") && !call.hasVhost(call.line().option("--vhost", "/"))) {
      // This list succeeds in RabbitMQ too.
      call.printer().warn("the virtual host does not exist");
      call.printer().table(List.of(), usual);
      return;
    }
    String vhost = isOfVhost ? call.vhost() : "";
    if (kind.equals("queues")) {
      call.printer().announce("Timeout: " + call.line().timeoutMs() / 1000.0 + " seconds");
    }
    call.printer()
        .announce("Listing " + kind.replace('-', ' ') + (isOfVhost ? " for vhost " + vhost : ""));
    String query =
        columns.stream()
            .map(column -> FIELDS.getOrDefault(column, column))
            .collect(
                Collectors.joining(
                    ",", "?columns=state,node,", kind.equals("feature-flags") ? "&all=true" : ""));
    List<JsonObject> rows = call.api().list((isOfVhost ? path(kind, vhost) : kind) + query);
    boolean wantsDown = call.line().has("--offline");
    if (wantsDown != call.line().has("--online")) {
      rows = rows.stream().filter(row -> isDown(row) == wantsDown).toList();
    }
    if (call.line().has("--local")) {
      JsonElement node = call.api().get("overview?columns=node").get("node");
      rows = rows.stream().filter(row -> node.equals(row.get("node"))).toList();
    }
    rows.forEach(row -> columns.forEach(column -> complete(row, column, call.printer())));
    call.printer().table(rows, String.join(" ", columns));
  }

  private static void complete(JsonObject row, String column, Printer printer) {
    String field = FIELDS.get(column);
    if (field != null) {
      JsonElement value = row;
      for (String name : field.split("\\.", -1)) {
        value = value.getAsJsonObject().get(name);
      }
      row.add(column, value);
    } else if (column.equals("source_kind")) {
      row.addProperty(column, "exchange");
    } else if (isDown(row) && FIGURES.matcher(column).matches()) {
      row.add(column, printer.unknown());
    }
  }
}
