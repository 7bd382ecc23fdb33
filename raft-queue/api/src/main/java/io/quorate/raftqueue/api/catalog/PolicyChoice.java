package io.quorate.raftqueue.api.catalog;

import org.jspecify.annotations.Nullable;

/** Says which of some policies would apply to a queue or an exchange. Neither need exist. */
public interface PolicyChoice {

  /** Returns the policy of a queue, or its operator policy; null without one. */
  @Nullable PolicyDefinition policy(QueueDefinition queue, boolean operator);

  /** Returns the policy of an exchange; null without one. */
  @Nullable PolicyDefinition policy(ExchangeDefinition exchange);
}
