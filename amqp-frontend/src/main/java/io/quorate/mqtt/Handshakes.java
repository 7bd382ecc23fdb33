package io.quorate.mqtt;

import io.quorate.message.v1.Message;
import io.quorate.mqtt.StoredHandshakes.Ack;
import io.quorate.mqtt.StoredHandshakes.Change;
import io.quorate.mqtt.StoredHandshakes.Kind;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The packet ids of QoS 2 (specification 4.3.3): of messages that the client has published and not
 * released, and of messages that it has received and not completed. They end with the session:
 * {@link StoredHandshakes} has those of a session that outlives its connection.
 */
final class Handshakes {

  private final Broker broker;

  /** With their {@link #checksum}. */
  private final Map<Integer, Integer> published = new HashMap<>(1);

  /** In the order of their PUBREC, in which PUBREL has to follow (4.6). */
  private final Set<Integer> received = new LinkedHashSet<>(1);

  private @Nullable StoredHandshakes stored;

  Handshakes(Broker broker) {
    this.broker = broker;
  }

  /** The session outlives its connection. */
  void keepIn(StoredHandshakes store) {
    stored = store;
  }

  boolean isStored() {
    return stored != null;
  }

  /** An earlier connection of the client has left these ids. */
  void restore(Map<Integer, Integer> earlierPublished, Set<Integer> earlierReceived) {
    published.putAll(earlierPublished);
    received.addAll(earlierReceived);
  }

  private void change(Change change) {
    StoredHandshakes store = stored;
    if (store != null) {
      store.add(change);
      return;
    }
    Ack ack = change.ack();
    if (ack != null) {
      long[] position = {ack.position()};
      broker.ack(
          ack.consumer().queue().ref(), ack.consumer().handle().id(), position, false, done -> {});
    }
    change.then().accept(Outcome.ACCEPTED);
  }

  // ---- messages of the client

  /**
   * Whether the client has published this message with this id and not released it. A client that
   * has lost its state uses the id for another message.
   */
  boolean isPublished(int packetId, Message message) {
    Integer known = published.get(packetId);
    return known != null && known == checksum(message);
  }

  /** Of the topic and the payload. */
  static int checksum(Message message) {
    CRC32 sum = new CRC32();
    sum.update(message.getRoutingKeyBytes().asReadOnlyByteBuffer());
    sum.update(message.getBody().asReadOnlyByteBuffer());
    return (int) sum.getValue();
  }

  /**
   * Remembers the id of a message that has queues.
   *
   * @return whether the message is committed with its id; then {@code completion} is notified
   */
  boolean publish(int packetId, Commit.Publish message, Completion completion) {
    published.put(packetId, checksum(message.message()));
    if (stored != null) {
      change(new Change(Kind.PUBLISH, packetId, message, null, completion::done));
    }
    return stored != null;
  }

  /** No queue wants the message of the client. */
  void drop(int packetId, Message message) {
    published.put(packetId, checksum(message));
  }

  /** The message of the client was refused: it can use the id again. */
  void refuse(int packetId) {
    published.remove(packetId);
  }

  /** The client forgets a message; false if it is unknown. */
  boolean release(int packetId, Runnable then) {
    boolean isKnown = published.remove(packetId) != null;
    if (isKnown) {
      change(new Change(Kind.RELEASE, packetId, null, null, outcome -> then.run()));
    }
    return isKnown;
  }

  // ---- messages for the client

  /** Whether the client has received a message with this id and not completed it. */
  boolean isReceived(int packetId) {
    return received.contains(packetId);
  }

  Set<Integer> received() {
    return received;
  }

  /** The client has a message: it leaves its queue. */
  void receive(int packetId, SessionConsumer consumer, long position, Runnable then) {
    received.add(packetId);
    Ack ack = new Ack(consumer, position);
    change(new Change(Kind.RECEIVE, packetId, null, ack, outcome -> then.run()));
  }

  /** The client has forgotten the id: another message can have it. */
  void complete(int packetId, Runnable then) {
    if (received.contains(packetId)) {
      change(
          new Change(
              Kind.COMPLETE,
              packetId,
              null,
              null,
              outcome -> {
                received.remove(packetId);
                then.run();
              }));
    }
  }
}
