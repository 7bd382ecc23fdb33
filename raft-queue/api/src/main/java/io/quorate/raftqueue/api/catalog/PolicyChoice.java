package io.quorate.raftqueue.api.catalog;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Says which of some policies would apply to a queue or an exchange. Neither need exist. */
public interface PolicyChoice {

  /** Returns the policy of a queue, or its operator policy; null without one. */
  @Nullable PolicyDefinition policy(QueueDefinition queue, boolean operator);

  /** Returns the policy of an exchange; null without one. */
  @Nullable PolicyDefinition policy(ExchangeDefinition exchange);

  /** Returns the ties of a queue's policy and of its operator policy. */
  List<Catalog.Tie> ties(QueueDefinition queue);

  /** Returns the tie of an exchange's policy, if it has one. */
  List<Catalog.Tie> ties(ExchangeDefinition exchange);
}
