package io.quorate.stomp;

import com.google.common.hash.Hashing;
import io.quorate.frontend.message.StompFormat;
import io.quorate.frontend.wire.OctetText;
import io.quorate.raftqueue.api.access.QueueDeclarations.Declared;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.stomp.Destination.Kind;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Declares the queues that destinations need, with the properties that RabbitMQ gives them. */
final class Queues {

  static final String NAME = "x-queue-name";

  private static final String PREFIX = InternalQueues.STOMP_SUBSCRIPTION;
  private static final int MAX_REMEMBERED = 4_096;

  /** RabbitMQ's choice. Other headers of a SEND belong to its message alone. */
  private static final List<String> TEXT_ARGUMENTS =
      List.of("x-dead-letter-exchange", "x-dead-letter-routing-key", "x-max-age", "x-queue-type");

  private static final List<String> NUMBER_ARGUMENTS =
      List.of(
          "x-expires",
          "x-max-length",
          "x-max-length-bytes",
          "x-max-priority",
          "x-message-ttl",
          "x-stream-max-segment-size-bytes",
          "x-stream-filter-size-bytes");

  private final StompConnection connection;

  /** Later frames for these queues need not repeat the arguments. */
  private final Set<String> declared = new HashSet<>();

  Queues(StompConnection connection) {
    this.connection = connection;
  }

  /** Declares the queue of {@code /queue/NAME}: at its first use, and if it was deleted since. */
  void declareIfNamed(Destination destination, Frame frame, Runnable then) {
    String name = destination.key();
    if (destination.kind() != Kind.QUEUE || (declared.contains(name) && exists(name))) {
      then.run();
      return;
    }
    connection.await(
        declare(name, destination, frame),
        done -> {
          if (declared.size() == MAX_REMEMBERED) {
            declared.clear();
          }
          declared.add(name);
          then.run();
        });
  }

  private boolean exists(String name) {
    return connection.context().broker().catalog().queue(connection.owner().vhost(), name) != null;
  }

  CompletableFuture<Declared> declare(String name, Destination destination, Frame frame) {
    Map<String, Object> arguments = new LinkedHashMap<>();
    frame
        .headers()
        .forEach(
            (header, value) -> {
              if (TEXT_ARGUMENTS.contains(header)) {
                arguments.put(header, value.strip());
              } else if (NUMBER_ARGUMENTS.contains(header)) {
                arguments.put(header, StompFormat.number(header, value, Long.MAX_VALUE));
              }
            });
    boolean isNamed = destination.kind() == Kind.QUEUE;
    boolean isDurable = frame.flag("durable", frame.flag("persistent", isNamed));
    boolean isExclusive =
        frame.flag("exclusive", isNamed ? !isDurable : destination.kind() == Kind.EXCHANGE);
    boolean isAutoDelete = frame.flag("auto-delete", !isNamed || !isDurable);
    boolean isReplicated = frame.header("x-queue-type", "").strip().matches("quorum|stream");
    return connection
        .queues()
        .declare(
            new NewQueue(
                name,
                isDurable || isReplicated,
                isExclusive && !isReplicated,
                isAutoDelete,
                arguments));
  }

  static boolean isDurable(Frame subscription) {
    return subscription.flag("durable", false) || subscription.flag("persistent", false);
  }

  /** The queue of a subscription to an exchange. */
  String nameFor(Destination destination, Frame frame) {
    String chosen = frame.header(NAME, "");
    if (!chosen.isEmpty()) {
      return StompFormat.requireShort(NAME, chosen);
    }
    return isDurable(frame)
        ? PREFIX + hash(destination.key(), frame.header("id", ""))
        : connection.context().names().next(PREFIX);
  }

  /**
   * RabbitMQ's name, so that a subscriber finds its queue after a migration: the MD5 of a pair of
   * strings in Erlang's external term format.
   */
  private static String hash(String key, String id) {
    ByteBuffer term = ByteBuffer.allocate(1_024).put(new byte[] {(byte) 131, 'h', 2});
    for (String text : List.of(key, id)) {
      byte[] octets = OctetText.encode(text);
      if (octets.length == 0) {
        term.put((byte) 'j');
      } else {
        term.put((byte) 'k').putShort((short) octets.length).put(octets);
      }
    }
    byte[] hash = Hashing.md5().hashBytes(term.flip()).asBytes();
    return Base64.getUrlEncoder().withoutPadding().encodeToString(hash);
  }
}
