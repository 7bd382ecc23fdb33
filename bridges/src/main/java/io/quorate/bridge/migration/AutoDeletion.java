package io.quorate.bridge.migration;

import io.quorate.bridge.migration.Side.Counts;

/**
 * An auto-delete queue should live while either broker has a consumer, but each broker sees only
 * its own. An anchor keeps the local copy. Only the bridge keeps RabbitMQ's, so that copy can end
 * too early, and the account has to say so. Without I/O, and for one thread.
 */
final class AutoDeletion {
  private boolean needsAnchor;
  private boolean isExposed;
  private boolean dependsOnNode;

  /** Whether the local queue has to outlive its last client. */
  boolean needsAnchor() {
    return needsAnchor;
  }

  /** For a queue whose consumers may move back sooner than the next look at RabbitMQ shows. */
  void anchorAhead(Counts here) {
    needsAnchor |= here.consumers() > 0;
  }

  /** Whether a failure of this node could delete messages. */
  boolean dependsOnNode() {
    return dependsOnNode;
  }

  /**
   * Returns whether messages may have been deleted that a single broker would have delivered.
   *
   * @param here without the consumers of the migration
   * @param consumersThere with that of the bridge; 0 if RabbitMQ's queue is gone
   * @param isConsuming whether the bridge should be one of them
   */
  boolean observe(Counts here, int consumersThere, boolean isConsuming, boolean isFinishing) {

    boolean hasClientsHere = here.consumers() > 0;
    boolean hasClientsThere = consumersThere > (isConsuming ? 1 : 0);
    boolean isOnlyAnchored = needsAnchor && hasClientsThere && !hasClientsHere;
    boolean holdsBacklog = isOnlyAnchored && here.ready() > 0;
    boolean hasEndedThere = isExposed && hasClientsHere && consumersThere == 0;

    // A finish would pull messages into a queue that ends with its anchor.
    needsAnchor = (hasClientsHere && hasClientsThere) || (isOnlyAnchored && !isFinishing);
    isExposed = hasClientsHere && isConsuming && consumersThere > 0;
    dependsOnNode = holdsBacklog || isExposed;
    return hasEndedThere || (holdsBacklog && isFinishing);
  }
}
