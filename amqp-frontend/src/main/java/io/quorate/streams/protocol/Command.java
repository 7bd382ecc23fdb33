package io.quorate.streams.protocol;

import org.jspecify.annotations.Nullable;

/** What a frame is for. The commands are in the order of their keys, from 1 on. */
public enum Command {
  DECLARE_PUBLISHER,
  PUBLISH,
  PUBLISH_CONFIRM,
  PUBLISH_ERROR,
  QUERY_PUBLISHER_SEQUENCE,
  DELETE_PUBLISHER,
  SUBSCRIBE,
  DELIVER,
  CREDIT,
  STORE_OFFSET,
  QUERY_OFFSET,
  UNSUBSCRIBE,
  CREATE,
  DELETE,
  METADATA,
  METADATA_UPDATE,
  PEER_PROPERTIES,
  SASL_HANDSHAKE,
  SASL_AUTHENTICATE,
  TUNE,
  OPEN,
  CLOSE,
  HEARTBEAT,
  ROUTE,
  PARTITIONS,
  CONSUMER_UPDATE,
  EXCHANGE_COMMAND_VERSIONS,
  STREAM_STATS,
  CREATE_SUPER_STREAM,
  DELETE_SUPER_STREAM,
  RESOLVE_OFFSET_SPEC;

  /** The bit that the key of a response has in addition. */
  public static final int RESPONSE = 0x8000;

  private static final Command[] ALL = values();

  /** Null for an unknown key; ignores {@link #RESPONSE}. */
  public static @Nullable Command find(int key) {
    int index = (key & ~RESPONSE) - 1;
    return index >= 0 && index < ALL.length ? ALL[index] : null;
  }

  public int key() {
    return ordinal() + 1;
  }

  /** Version 2 of Publish has filter values, and that of Deliver tells how far the stream goes. */
  public int maxVersion() {
    return this == PUBLISH || this == DELIVER ? 2 : 1;
  }

  /** Whether clients send it of their own accord. */
  public boolean isFromClient() {
    return switch (this) {
      case PUBLISH_CONFIRM, PUBLISH_ERROR, DELIVER, METADATA_UPDATE, CONSUMER_UPDATE -> false;
      default -> true;
    };
  }
}
