package io.quorate.raftqueue.cluster.replica;

import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.access.AuditLog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.catalog.TrashLabels;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Words the audit line of a purge or a deletion. The leader of the queue writes it, because only it
 * knows the count for every cause.
 */
record RemovalAudit(LocalCatalog catalog) {

  private static final String BROKER = "(broker)";
  private static final String UNKNOWN = "(unknown)";

  /** See {@code QueueDefinitions.auditRemoval}. */
  void write(
      long queueId, @Nullable QueueDefinition former, @Nullable Disposal ofShard, long messages) {
    if (messages == 0) {
      return;
    }
    TrashLabel tombstone = catalog.trashLabels().tombstone(queueId);
    QueueDefinition queue =
        former != null
            ? former
            : tombstone != null ? TrashLabels.holderOf(tombstone) : catalog.queue(queueId);
    if (queue != null
        && !queue.has(QueueRole.Rule.GOES_TO_TRASH)
        && queue.role() != QueueRole.REMNANT) {
      return; // wills, packet ids and the like are no messages of a user
    }
    Disposal disposal = ofShard == null && tombstone != null ? tombstone.getDisposal() : ofShard;
    String place =
        queue == null
            ? "the queue with the id " + queueId
            : "queue '%s' in vhost '%s'".formatted(queue.name(), queue.vhost());
    AuditLog.writeRemoval(
        disposal != null && disposal.getCause() == Disposal.Cause.PURGED,
        userOf(disposal),
        "%s: %s messages of %s".formatted(causeOf(disposal, queue), messages, place));
  }

  /** A purge always has a requester, but the request need not name it. */
  private static String userOf(@Nullable Disposal disposal) {
    if (disposal != null && disposal.hasUser()) {
      return disposal.getUser();
    }
    return disposal == null || disposal.getCause() == Disposal.Cause.PURGED ? UNKNOWN : BROKER;
  }

  private String causeOf(@Nullable Disposal disposal, @Nullable QueueDefinition queue) {
    if (disposal != null) {
      return disposal.getCause().name().toLowerCase(Locale.ROOT);
    } else if (queue != null && catalog.vhost(queue.vhost()) == null) {
      return "vhost_deleted";
    }
    return queue != null && queue.exclusive() ? "connection_closed" : "deleted";
  }
}
