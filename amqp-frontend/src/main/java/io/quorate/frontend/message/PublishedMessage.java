package io.quorate.frontend.message;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.amqp.Errors;
import io.quorate.amqp.channel.DirectReplyTo;
import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.amqp.protocol.ContentHeader;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.PublishOptions;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.RoutedMessage;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A complete message as its publisher sent it, and what routing asks of it. Not thread-safe. */
final class PublishedMessage implements RoutedMessage {

  /** Header with further routing keys. */
  static final String CC = "CC";

  /** Header with further routing keys. */
  static final String BCC = "BCC";

  private static final long OVERHEAD_BYTES = 64;

  /** Ten years. */
  private static final BigInteger MAX_EXPIRATION_MS = BigInteger.valueOf(315_360_000_000L);

  private static final Pattern INTEGER = Pattern.compile("[+-]?[0-9]+");

  private final BasicPublish publish;
  private final ContentHeader header;
  private final ByteString body;

  PublishedMessage(BasicPublish publish, ContentHeader header, ByteString body) {
    this.publish = publish;
    this.header = header;
    this.body = body;
  }

  BasicPublish publish() {
    return publish;
  }

  ByteString body() {
    return body;
  }

  /** What the message counts against the connection's limit of unconfirmed bytes. */
  long sizeBytes() {
    return OVERHEAD_BYTES + header.encodedProperties().length + body.size();
  }

  /** Whether {@code reply-to} names the pseudo queue of direct reply-to. */
  boolean wantsDirectReply() {
    return DirectReplyTo.PSEUDO_QUEUE.equals(header.properties().replyTo());
  }

  /** Refuses a wrong user. */
  void checkProperties(String user, boolean mayImpersonate) {
    BasicProperties properties = header.properties();
    String userId = properties.userId();
    if (userId != null && !userId.equals(user) && !mayImpersonate) {
      throw Errors.wrongUserId(userId, user);
    }
  }

  /**
   * What the properties demand of the queues.
   *
   * @param isDelaying whether its exchange delays messages
   * @throws ProtocolException if the expiration is not a number of milliseconds, or a header is
   *     invalid
   */
  PublishOptions options(boolean isDelaying) {
    String expiration = header.properties().expiration();
    Integer priority = header.properties().priority();
    return PublishHeaders.options(
        headers(),
        expiration == null ? QueueSettings.UNLIMITED : timeToLive(expiration),
        priority == null ? -1 : priority,
        isDelaying);
  }

  /**
   * @throws ProtocolException if the expiration is not a number of milliseconds
   */
  static long timeToLive(String expiration) {
    Matcher number = INTEGER.matcher(expiration);
    if (!number.lookingAt()) {
      throw Errors.invalidExpiration(expiration, "no_integer");
    }
    if (number.end() < expiration.length()) {
      String rest = expiration.substring(number.end());
      throw Errors.invalidExpiration(expiration, "{leftover_string,\"" + rest + "\"}");
    }
    BigInteger ttlMs = new BigInteger(expiration);
    if (ttlMs.signum() < 0) {
      throw Errors.invalidExpiration(expiration, "{value_negative," + ttlMs + "}");
    }
    if (ttlMs.compareTo(MAX_EXPIRATION_MS) > 0) {
      throw Errors.invalidExpiration(expiration, "{value_too_big," + ttlMs + "}");
    }
    return ttlMs.longValue();
  }

  /**
   * The message as queues have it, without the headers for the broker.
   *
   * @param options what the headers of this message demand
   * @param directReplyTo the queue that replaces the pseudo queue in {@code reply-to}; null keeps
   *     the property
   */
  Message toStored(PublishOptions options, @Nullable String directReplyTo) {
    return Message.newBuilder()
        .setExchange(publish.exchange())
        .setRoutingKey(publish.routingKey())
        .setProperties(visibleProperties(options, directReplyTo))
        .setBody(body)
        .setHasPublishedDeaths(headers().containsKey(PublishHeaders.DEATHS))
        .build();
  }

  private ByteString visibleProperties(PublishOptions options, @Nullable String directReplyTo) {
    BasicProperties properties = header.properties();
    Map<String, @Nullable Object> headers = properties.headers();
    long delayMs = options.delayMs();
    boolean isNumbered = options.number() != null;
    if (headers != null && (delayMs > 0 || headers.containsKey(BCC) || isNumbered)) {
      headers = new LinkedHashMap<>(headers);
      headers.remove(BCC);
      if (isNumbered) {
        headers.keySet().removeAll(PublishHeaders.HIDDEN);
      }
      if (delayMs > 0) {
        headers.put(PublishHeaders.DELAY, -delayMs); // as consumers see it
      }
    } else if (directReplyTo == null) {
      return UnsafeByteOperations.unsafeWrap(header.encodedProperties());
    }
    return PropertyEncoder.encode(
        properties, headers, directReplyTo == null ? properties.replyTo() : directReplyTo);
  }

  // ---- routing

  /** Whether the message has more than one routing key. */
  boolean hasCopies() {
    Map<String, @Nullable Object> headers = header.properties().headers();
    return headers != null && (headers.containsKey(CC) || headers.containsKey(BCC));
  }

  /** All routing keys, each once: the publisher's, then those of CC and BCC. */
  List<String> routingKeys() {
    Set<String> keys = new LinkedHashSet<>();
    keys.add(publish.routingKey());
    addKeys(CC, keys);
    addKeys(BCC, keys);
    return new ArrayList<>(keys);
  }

  /** As in RabbitMQ, elements that are not strings are ignored. */
  private void addKeys(String name, Set<String> keys) {
    Map<String, Object> headers = headers();
    if (!headers.containsKey(name)) {
      return;
    }
    if (!(headers.get(name) instanceof List<?> list)) {
      throw Errors.invalidRoutingHeader(name);
    }
    for (Object element : list) {
      if (element instanceof String key) {
        keys.add(key);
      }
    }
  }

  @Override
  public Map<String, Object> headers() {
    Map<String, @Nullable Object> headers = header.properties().headers();
    return headers == null ? Map.of() : headers;
  }

  @Override
  public String publishedKey() {
    return publish.routingKey();
  }

  @Override
  public @Nullable Object property(String name) {
    return property(header.properties(), name);
  }

  static @Nullable Object property(BasicProperties properties, String name) {
    return switch (name) {
      case "message_id" -> properties.messageId();
      case "correlation_id" -> properties.correlationId();
      case "timestamp" -> properties.timestamp();
      default -> null;
    };
  }
}
