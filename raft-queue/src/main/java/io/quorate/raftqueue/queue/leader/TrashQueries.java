package io.quorate.raftqueue.queue.leader;

import io.quorate.link.v1.TrashQuery;
import io.quorate.link.v1.TrashReply;
import io.quorate.log.v1.StoredQueue;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.queue.ShardTrash;
import io.quorate.raftqueue.queue.TrashedQueue;

/** Answers the questions of nodes about the trash of a shard. */
final class TrashQueries {

  private static final int MAX_REPLY_BYTES = 256 << 10;

  private TrashQueries() {}

  static TrashReply.Builder answer(ShardTrash trash, TrashQuery query) {
    TrashReply.Builder reply = TrashReply.newBuilder();
    if (query.hasNumber()) {
      TrashedQueue entry = trash.entry(query.getNumber());
      return entry == null
          ? reply
          : reply.addEntries(entry.summary().toBuilder().setRecord(entry.record()));
    }
    long bytes = 0;
    for (TrashedQueue entry :
        trash.below(query.hasBelowNumber() ? query.getBelowNumber() : Long.MAX_VALUE)) {
      if (bytes >= MAX_REPLY_BYTES) {
        return reply.setHasMore(true);
      }
      if (matches(query, entry.record().getLabel())) {
        reply.addEntries(entry.summary());
        bytes += entry.summary().getSerializedSize();
      }
    }
    return reply;
  }

  private static boolean matches(TrashQuery query, TrashLabel label) {
    StoredQueue queue = label.hasSource() ? label.getSource() : label.getQueue();
    return (!query.hasVhost() || query.getVhost().equals(queue.getVhost()))
        && (!query.hasQueueName() || query.getQueueName().equals(queue.getName()))
        && (query.getCausesCount() == 0
            || query.getCausesList().contains(label.getDisposal().getCause()));
  }
}
