package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Quarantine;

/** A replica without the order has led the shard since, so the entry counts in full. */
public final class QuarantineVoidException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Quarantine quarantine;

  QuarantineVoidException(Quarantine quarantine) {
    super(
        "queue %d is not set aside: a later leader has applied entry %d in full"
            .formatted(quarantine.getQueueId(), quarantine.getIndex()));
    this.quarantine = quarantine;
  }

  public Quarantine quarantine() {
    return quarantine;
  }
}
