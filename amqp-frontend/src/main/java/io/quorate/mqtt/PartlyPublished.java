package io.quorate.mqtt;

import com.google.protobuf.ByteString;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.message.PropertyEncoder;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.MessageSize;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The messages with QoS 2 that only some of their queues have. A transaction has a copy of a
 * message for each shard, so a large message takes several. Each of them also stores which queues
 * have the message, so that none gets it again if the client repeats it on its next connection.
 * Immutable.
 */
final class PartlyPublished {

  static final PartlyPublished NONE = new PartlyPublished(List.of());

  /** Of the message with the packet ids. Earlier releases read only the body of that message. */
  private static final String HEADER = "partly-published";

  /** For the copies of a message. The rest of a transaction is for its queues and packet ids. */
  private static final long MAX_COPIES_BYTES = MessageSize.MAX_OPERATION_BYTES - (1 << 20);

  /** A client that repeats its messages in their order leaves hardly more than one. */
  private static final int MAX_MESSAGES = 4;

  /** Ids and not shards, since queues can move. */
  private record Progress(int packetId, int checksum, Set<Long> queueIds) {}

  /** The latest first. */
  private final List<Progress> messages;

  private PartlyPublished(List<Progress> messages) {
    this.messages = messages;
  }

  /** A message for as many of its queues as fit into one transaction. */
  static Commit.Publish firstPart(Commit.Publish publish) {
    long copies = Math.max(1, MAX_COPIES_BYTES / MessageSize.inFlight(publish.message()));
    if (publish.queues().size() <= copies) {
      return publish;
    }
    Set<Integer> shards =
        publish.queues().stream()
            .map(QueueRef::shard)
            .distinct()
            .limit(copies)
            .collect(Collectors.toSet());
    return publish.withQueues(
        publish.queues().stream().filter(queue -> shards.contains(queue.shard())).toList());
  }

  /** A message for those of its queues that do not have it yet. */
  Commit.Publish rest(int packetId, Commit.Publish publish) {
    Set<Long> served = queuesWith(packetId, publish.message());
    return served.isEmpty()
        ? publish
        : publish.withQueues(
            publish.queues().stream().filter(queue -> !served.contains(queue.id())).toList());
  }

  private Set<Long> queuesWith(int packetId, Message message) {
    for (Progress one : messages) {
      if (one.packetId() == packetId && one.checksum() == Handshakes.checksum(message)) {
        return one.queueIds();
      }
    }
    return Set.of();
  }

  PartlyPublished with(int packetId, Commit.Publish part) {
    Set<Long> served = new HashSet<>(queuesWith(packetId, part.message()));
    part.queues().forEach(queue -> served.add(queue.id()));
    List<Progress> next = new ArrayList<>();
    next.add(new Progress(packetId, Handshakes.checksum(part.message()), served));
    without(packetId).messages.stream().limit(MAX_MESSAGES - 1).forEach(next::add);
    return new PartlyPublished(next);
  }

  PartlyPublished without(int packetId) {
    return messages.isEmpty()
        ? this
        : new PartlyPublished(messages.stream().filter(one -> one.packetId() != packetId).toList());
  }

  /** For each message its packet id, its checksum, the number of its queues, and their ids. */
  ByteString toProperties() {
    if (messages.isEmpty()) {
      return BasicFormat.NO_PROPERTIES;
    }
    ByteBuffer out =
        ByteBuffer.allocate(
            messages.stream().mapToInt(one -> 10 + 8 * one.queueIds().size()).sum());
    for (Progress one : messages) {
      out.putShort((short) one.packetId()).putInt(one.checksum()).putInt(one.queueIds().size());
      one.queueIds().forEach(out::putLong);
    }
    return PropertyEncoder.withHeader(BasicFormat.NO_PROPERTIES, HEADER, out.array());
  }

  /** The inverse of {@link #toProperties}. */
  static PartlyPublished of(Message packetIds) {
    if (!(BasicFormat.header(packetIds, HEADER) instanceof byte[] octets)) {
      return NONE;
    }
    ByteBuffer in = ByteBuffer.wrap(octets);
    List<Progress> messages = new ArrayList<>();
    while (in.hasRemaining()) {
      Progress one = new Progress(in.getShort() & 0xffff, in.getInt(), new HashSet<>());
      for (int left = in.getInt(); left > 0; left--) {
        one.queueIds().add(in.getLong());
      }
      messages.add(one);
    }
    return new PartlyPublished(messages);
  }
}
