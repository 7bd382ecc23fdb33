package io.quorate.raftqueue.api.stream;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import java.util.List;

/** Consecutive records of a stream that were appended together, as readers see them. Immutable. */
public interface StreamBlock {
  /** Whether it has {@link #messages}; else {@link #data} has entries of the stream protocol. */
  boolean hasMessages();

  long firstOffset();

  /** How many offsets it takes. */
  int records();

  /** As {@link #records}, but a sub-batch counts as one. */
  int entries();

  /** When it was appended, in milliseconds since 1970; not before the block before it. */
  long timeMs();

  /** Without {@link #hasMessages}: as {@code AppendedEntries.data}. */
  ByteString data();

  /** The CRC-32 of {@link #data}. */
  int crc();

  /** With {@link #hasMessages}: one for each record. They share the bytes of the block. */
  List<Message> messages();
}
