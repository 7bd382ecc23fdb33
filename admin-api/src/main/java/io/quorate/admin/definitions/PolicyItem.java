package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/** A policy as RabbitMQ's JSON has it, in a file or in a request. */
public record PolicyItem(JsonItem item, Consumer<String> warnings) {

  /** The fields that {@link #toPolicy} reads. */
  public static final List<String> FIELDS =
      List.of("pattern", "apply-to", "priority", "definition");

  /** Throws {@link IllegalArgumentException} if the item is invalid. */
  public PolicyDefinition toPolicy(String vhost, String name, boolean isOperator) {
    Collection<String> quoted = WholeNumbers.mend(item.item("definition"), "x-").values();
    if (!quoted.isEmpty()) {
      throw new IllegalArgumentException(String.join("; ", quoted));
    }
    String text = describe(vhost, name, isOperator);
    String appliesTo = item.text("apply-to", "all");
    Map<String, Object> settings = item.item("definition").table();
    Set<String> idle = new TreeSet<>(settings.keySet());
    idle.retainAll(PolicyDefinition.WITHOUT_EFFECT);
    if (!idle.isEmpty()) {
      warnings.accept(
          "%s: %s have no effect, since Quorate replicates, places and stores queues by its own rules"
              .formatted(text, String.join(", ", idle)));
    }
    int priority = item.ceiling("priority", 0);
    if (item.isFraction("priority")) {
      warnings.accept(text + ": its priority is rounded up to " + priority);
    }
    return new PolicyDefinition(
        vhost, name, isOperator, item.text("pattern"), appliesTo, priority, settings);
  }

  private static String describe(String vhost, String name, boolean isOperator) {
    return "%s '%s' in vhost '%s'"
        .formatted(isOperator ? "operator policy" : "policy", name, vhost);
  }
}
