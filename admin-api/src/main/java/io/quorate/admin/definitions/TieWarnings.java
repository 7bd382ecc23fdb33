package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.Catalog.Tie;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Warns of policies that match with the same priority. RabbitMQ does not define which of them
 * applies, so a queue of an export can get other limits here than it had there. For one file.
 */
final class TieWarnings {

  /** One more text says how many pairs were left out. */
  static final int MAX_PAIRS = 20;

  private record Pair(String vhost, boolean operator, String applied, String passedOver) {}

  private final Set<Pair> pairs = new HashSet<>();
  private final List<String> first = new ArrayList<>();
  private int unchecked;

  /**
   * Each pair of policies is named once, with the first definition that both match.
   *
   * @param ties null if they are unknown
   */
  void add(Definition definition, @Nullable List<Tie> ties) {
    if (ties == null) {
      unchecked++;
      return;
    }
    for (Tie tie : ties) {
      PolicyDefinition applied = tie.applied();
      String other = tie.passedOver().name();
      if (pairs.add(new Pair(applied.vhost(), applied.operator(), applied.name(), other))
          && pairs.size() <= MAX_PAIRS) {
        first.add(
            ("%s '%s' and '%s' both match %s with priority %d: Quorate applies '%s', the first by"
                    + " name, and RabbitMQ may apply the other; give them different priorities")
                .formatted(
                    applied.operator() ? "operator policies" : "policies",
                    applied.name(),
                    other,
                    definition.name(),
                    applied.priority(),
                    applied.name()));
      }
    }
  }

  List<String> texts() {
    List<String> texts = new ArrayList<>(first);
    if (pairs.size() > MAX_PAIRS) {
      texts.add(
          "%d more pairs of policies match with the same priority"
              .formatted(pairs.size() - MAX_PAIRS));
    }
    if (unchecked > 0) {
      texts.add(
          ("%d queues and exchanges were not checked for policies of the same priority, since"
                  + " too many patterns could match them; begin the patterns with ^ and a fixed text")
              .formatted(unchecked));
    }
    return texts;
  }
}
