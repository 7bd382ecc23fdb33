package io.quorate.admin.definitions;

import com.google.gson.JsonPrimitive;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.util.List;

/** A virtual host as RabbitMQ's JSON has it, in a file or in a request. */
public record VhostItem(JsonItem item) {

  static final String RETRY_COUNTS = "retry_counts";

  /** The fields that are read in the object {@code metadata}. */
  public static final List<String> OF_METADATA =
      List.of("description", "tags", "default_queue_type", DefinitionsReader.PROTECTED);

  /** What the item does not name stays as it is. */
  public VhostDefinition applyTo(VhostDefinition old) {
    JsonItem metadata = item.item("metadata");
    String type =
        item.text(
            "default_queue_type",
            item.text(
                "defaultqueuetype",
                metadata.text("default_queue_type", DefinitionsReader.UNDEFINED)));
    return new VhostDefinition(
        old.name(),
        item.has("limits") ? item.limits("limits") : old.limits(),
        item.text("description", metadata.text("description", old.description())),
        item.has("tags")
            ? item.texts("tags")
            : metadata.has("tags") ? metadata.texts("tags") : old.tags(),
        type.equals(DefinitionsReader.UNDEFINED) ? old.defaultQueueType() : type,
        old.revision(),
        item.flag(
            DefinitionsReader.PROTECTED,
            metadata.flag(DefinitionsReader.PROTECTED, old.isProtected())),
        old.id(),
        old.isTracing(),
        retryCounts(old));
  }

  private RetryCounts retryCounts(VhostDefinition old) {
    String label = item.text(RETRY_COUNTS, old.retryCounts().label());
    RetryCounts rule = RetryCounts.find(label);
    if (rule == null) {
      throw JsonItem.invalid(RETRY_COUNTS, RetryCounts.EXPECTED, new JsonPrimitive(label));
    }
    return rule;
  }
}
