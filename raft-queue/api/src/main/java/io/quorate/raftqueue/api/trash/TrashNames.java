package io.quorate.raftqueue.api.trash;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** Names the entries of messages that were in no queue of this cluster. */
public final class TrashNames {

  private static final int MAX_NAME_BYTES = 255;

  private TrashNames() {}

  /**
   * A restore declares a queue of this name, and the right to read that queue shows the entry. So
   * it is a valid name, and the kind keeps it apart from the queues of applications.
   *
   * @param kind of what had the messages, such as {@code shovel}
   */
  public static String of(String kind, String name) {
    byte[] whole = (kind + ": " + name).getBytes(StandardCharsets.UTF_8);
    return kind + ": " + (whole.length <= MAX_NAME_BYTES ? name : UUID.nameUUIDFromBytes(whole));
  }
}
