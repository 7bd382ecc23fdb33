package io.quorate.raftqueue.raft.ratis.stream;

/**
 * The protocol of a stream.
 *
 * <p>The leader opens the connection and sends {@link #MAGIC}. Then both sides send frames: {@code
 * length:4 kind:1 payload}. Integers are big-endian. The length counts kind and payload. The
 * payload is a Ratis protobuf message, except for {@link #FAILURE}.
 *
 * <p>The leader sends {@link #APPEND} and {@link #SNAPSHOT}. The follower sends one reply to each
 * request. Replies to appends may arrive in any order.
 */
final class StreamProtocol {

  /**
   * The first bytes of a stream. They differ from those of an HTTP/2 connection, "PRI". The last
   * byte is the protocol version.
   */
  static final String MAGIC = "quorate\3";

  /**
   * Release 0.4.0 begins the same protocol with these bytes while it knows no id of its cluster.
   */
  static final String FOUNDING_MAGIC = "quorate\1";

  /** Bytes of a frame before the payload. */
  static final int HEADER = 5;

  static final byte APPEND = 1;
  static final byte SNAPSHOT = 2;
  static final byte APPEND_REPLY = 3;
  static final byte SNAPSHOT_REPLY = 4;

  /** The follower rejects a request and closes the stream. The payload is the reason in UTF-8. */
  static final byte FAILURE = 5;

  /** Maximum payload of a reply in bytes. */
  static final int MAX_REPLY_BYTES = 1 << 20;

  private StreamProtocol() {}
}
