package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Quarantine;

/** The replica has applied an entry in full from which the others set a queue aside. */
public final class QuarantineMissedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Quarantine quarantine;

  public QuarantineMissedException(Quarantine quarantine) {
    super(
        "queue %d is set aside from entry %d on, which this replica has applied in full"
            .formatted(quarantine.getQueueId(), quarantine.getIndex()));
    this.quarantine = quarantine;
  }

  public Quarantine quarantine() {
    return quarantine;
  }
}
