package io.quorate.raftqueue.api.catalog;

/** The policies of a catalog as they would be after some changes. */
public interface ChangedPolicies extends PolicyChoice {

  /** The settings that a queue would have. */
  QueueSettings settings(QueueDefinition queue);
}
