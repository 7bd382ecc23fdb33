package io.quorate.bridge;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** The names of the queues that a numbering bridge has beside its source. */
public final class TransitNames {
  /** At most four bytes each, which leaves room for the suffixes in 255 bytes. */
  private static final int MAX_NAME_CHARACTERS = 56;

  private TransitNames() {}

  /**
   * It begins like the source, so that a user's permissions for that mostly cover it. The name of
   * the cluster tells apart those that pull; an own queue must be found again after a renaming.
   */
  public static String name(Broker broker, BridgeSpec spec) {
    String source = spec.source().queue();
    byte[] whose =
        String.join(
                "\n",
                spec.source().isLocal() ? "" : Note.clusterName(broker, spec.key()),
                spec.key().kind(),
                spec.key().vhost(),
                spec.key().name(),
                source)
            .getBytes(StandardCharsets.UTF_8);
    int characters = Math.min(MAX_NAME_CHARACTERS, source.codePointCount(0, source.length()));
    return source.substring(0, source.offsetByCodePoints(0, characters))
        + TransitQueue.INFIX
        + UUID.nameUUIDFromBytes(whose).toString().substring(24);
  }

  public static String endMarker(String transit) {
    return transit + TransitQueue.END;
  }
}
