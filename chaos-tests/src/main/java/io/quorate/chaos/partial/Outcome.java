package io.quorate.chaos.partial;

import io.quorate.chaos.partial.PartialFault.Trait;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What the clients saw under one fault.
 *
 * @param longestWait of all clients of fit nodes, for a confirm and the delivery together
 * @param lost confirmed messages that never arrived
 * @param elections new terms of all groups together; null for RabbitMQ
 * @param namedAfter when the last fit node had named the fault; null if one never did
 * @param failures of the clients and of the fault itself
 */
record Outcome(
    PartialFault fault,
    Duration longestWait,
    int lost,
    @Nullable Long elections,
    @Nullable Duration namedAfter,
    List<String> failures) {

  static final Duration WAIT_LIMIT = Duration.ofSeconds(3);
  static final Duration NAMING_LIMIT = Duration.ofSeconds(5);

  /** Returns the broken promises. */
  List<String> complaints() {
    List<String> complaints = new ArrayList<>(failures);
    if (lost > 0) {
      complaints.add(lost + " confirmed messages did not arrive");
    }
    if (longestWait.compareTo(WAIT_LIMIT) > 0 && !fault.has(Trait.NO_WAIT_LIMIT)) {
      complaints.add("a client waited for " + seconds(longestWait));
    }
    if (elections != null && elections > 0 && fault.has(Trait.NO_ELECTION)) {
      complaints.add(elections + " elections");
    }
    if (elections != null
        && !fault.problemKinds().isEmpty()
        && (namedAfter == null || namedAfter.compareTo(NAMING_LIMIT) > 0)) {
      complaints.add("not all fit nodes named the fault within " + seconds(NAMING_LIMIT));
    }
    return complaints;
  }

  /** Returns the figures in one line. */
  String summary() {
    return "longest wait %s, lost %d".formatted(seconds(longestWait), lost)
        + (elections == null ? "" : ", elections " + elections)
        + (namedAfter == null ? "" : ", named after " + seconds(namedAfter));
  }

  static String seconds(Duration time) {
    return String.format(Locale.ROOT, "%.1f s", time.toMillis() / 1000.0);
  }
}
