package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import java.util.Comparator;

/**
 * A policy of the catalog with its compiled pattern.
 *
 * @param number rises with each policy that is set. Of those with the same priority and name, the
 *     one that was set last is listed last, also in snapshots, which replicas compare
 */
record Policy(PolicyDefinition definition, PolicyPattern pattern, long number) {
  static final Comparator<Policy> ORDER =
      Comparator.comparing(Policy::definition, PolicyDefinition.ORDER)
          .thenComparingLong(Policy::number);
}
