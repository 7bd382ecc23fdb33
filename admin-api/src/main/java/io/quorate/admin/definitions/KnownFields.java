package io.quorate.admin.definitions;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.quorate.raftqueue.settings.Suggestions;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The fields of a file with definitions. The format is RabbitMQ's, whose next release can add more,
 * so only a near miss of a known field is refused. For one file.
 */
final class KnownFields {

  /** The fields of the items, by the sections that are read. */
  private static final Map<String, List<String>> OF_ITEMS =
      Map.of(
          "users",
          List.of(
              "name",
              "password",
              "password_hash",
              "hashing_algorithm",
              UsersReader.OWN_HASH,
              "tags",
              "administrator",
              "limits"),
          "vhosts",
          List.of(
              "name",
              "description",
              "tags",
              "default_queue_type",
              "defaultqueuetype",
              "metadata",
              "limits",
              DefinitionsReader.PROTECTED,
              VhostItem.RETRY_COUNTS),
          "permissions",
          List.of("user", "vhost", "configure", "write", "read"),
          "topic_permissions",
          List.of("user", "vhost", "exchange", "write", "read"),
          "parameters",
          List.of(
              "vhost",
              "component",
              "name",
              "value",
              ParametersReader.PAUSED,
              ParametersReader.USER),
          "global_parameters",
          List.of("name", "value"),
          "policies",
          List.of("vhost", "name", "pattern", "apply-to", "priority", "definition"),
          "queues",
          List.of("vhost", "name", "type", "durable", "auto_delete", "arguments"),
          "exchanges",
          List.of("vhost", "name", "type", "durable", "auto_delete", "internal", "arguments"),
          "bindings",
          List.of(
              "vhost", "source", "destination", "destination_type", "routing_key", "arguments"));

  static final Set<String> SECTIONS = OF_ITEMS.keySet();

  /** The fields beside the sections, with which an export describes its origin. */
  static final Set<String> OF_ORIGIN =
      Set.of(
          "rabbit_version",
          "rabbitmq_version",
          "product_name",
          "product_version",
          "rabbitmq_definition_format",
          "original_cluster_name",
          "original_vhost_name",
          "explanation",
          "description",
          "tags",
          "default_queue_type",
          "metadata",
          "limits");

  private final ImportReport report;

  /** A list of the HTTP API has the same further fields in each of its thousands of items. */
  private final Set<String> reported = new HashSet<>();

  KnownFields(ImportReport report) {
    this.report = report;
  }

  /** The field of the top level that an unknown one stands for. */
  static Optional<String> meantAtTop(String field) {
    return Suggestions.nearMiss(field, SECTIONS).or(() -> Suggestions.nearMiss(field, OF_ORIGIN));
  }

  static String explain(String field, String meant) {
    return "unknown field '%s': did you mean '%s'?".formatted(field, meant);
  }

  static String explainAtTop(String field) {
    return "unknown field '%s': expected one of %s".formatted(field, new TreeSet<>(SECTIONS));
  }

  /** Warns of a field of the top level that is neither known nor a near miss. */
  void warnAtTop(String field, JsonElement value, int line) {
    if (UnknownField.isSet(value)) {
      report.addWarning(
          Definition.withLine(
              "%s '%s' is left out: expected one of %s"
                  .formatted(
                      value.isJsonArray() ? "section" : "field", field, new TreeSet<>(SECTIONS)),
              line));
    }
  }

  /**
   * Warns of the unknown fields of an item.
   *
   * @throws IllegalArgumentException for a near miss
   */
  void check(String section, JsonItem item, int line) {
    JsonObject json = item.json();
    check(section, json, Objects.requireNonNull(OF_ITEMS.get(section)), line);
    if (section.equals("vhosts") && json.get("metadata") instanceof JsonObject metadata) {
      check("the metadata of vhosts", metadata, VhostItem.OF_METADATA, line);
    } else if (section.equals("parameters")
        && item.text("component", "").equals(DefinitionsReader.OPERATOR_POLICY)
        && json.get("value") instanceof JsonObject rule) {
      check("operator policies", rule, PolicyItem.FIELDS, line);
    }
  }

  private void check(String place, JsonObject json, List<String> known, int line) {
    for (String field : json.keySet()) {
      if (known.contains(field) || reported.contains(place + "." + field)) {
        continue;
      }
      UnknownField unknown = UnknownField.of(new JsonItem(json), field, known);
      if (unknown.meant().isPresent()) {
        throw new IllegalArgumentException(explain(field, unknown.meant().get()));
      } else if (unknown.isSet()) {
        reported.add(place + "." + field);
        report.addWarning(
            Definition.withLine(
                "the field '%s' of %s has no effect: expected one of %s"
                    .formatted(field, place, known),
                line));
      }
    }
  }
}
