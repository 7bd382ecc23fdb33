package io.quorate.raftqueue.operation;

import static io.quorate.raftqueue.api.catalog.QueueSettings.UNLIMITED;

import io.quorate.log.v1.StoredLimits;
import io.quorate.raftqueue.api.catalog.DropLimits;

/** Translates {@link DropLimits} for the log and for snapshots. */
public final class LimitCodec {

  private LimitCodec() {}

  public static StoredLimits encode(DropLimits limits) {
    StoredLimits.Builder stored = StoredLimits.newBuilder();
    if (limits.messageTtl() != UNLIMITED) {
      stored.setMessageTtlMs(limits.messageTtl());
    }
    if (limits.maxLength() != UNLIMITED) {
      stored.setMaxLength(limits.maxLength());
    }
    if (limits.maxBytes() != UNLIMITED) {
      stored.setMaxBytes(limits.maxBytes());
    }
    if (limits.maxAgeMs() != UNLIMITED) {
      stored.setMaxAgeMs(limits.maxAgeMs());
    }
    return stored.build();
  }

  public static DropLimits decode(StoredLimits stored) {
    return new DropLimits(
        stored.hasMessageTtlMs() ? stored.getMessageTtlMs() : UNLIMITED,
        stored.hasMaxLength() ? stored.getMaxLength() : UNLIMITED,
        stored.hasMaxBytes() ? stored.getMaxBytes() : UNLIMITED,
        stored.hasMaxAgeMs() ? stored.getMaxAgeMs() : UNLIMITED);
  }
}
