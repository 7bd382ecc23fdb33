package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import java.util.Comparator;

/** A name or a prefix among the policies, or among the operator policies, of a virtual host. */
record PolicyKey(String vhost, boolean operator, String text) {
  static final Comparator<PolicyKey> ORDER =
      Comparator.comparing(PolicyKey::vhost)
          .thenComparing(PolicyKey::operator)
          .thenComparing(PolicyKey::text);

  static PolicyKey of(PolicyDefinition policy) {
    return new PolicyKey(policy.vhost(), policy.operator(), policy.name());
  }
}
