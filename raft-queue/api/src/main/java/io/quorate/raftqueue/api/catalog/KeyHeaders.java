package io.quorate.raftqueue.api.catalog;

import io.quorate.message.v1.MessageKeys;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The headers that give a message a key: for deduplication, and to cancel its delay. The replicas
 * read no headers, so they get hashes.
 */
public final class KeyHeaders {

  /** The header with the key for deduplication, and the argument that names another header. */
  public static final String DEDUPLICATION = "x-deduplication-header";

  /** The type of the exchanges that give their window of keys to the queues that they reach. */
  public static final String EXCHANGE_TYPE = "x-message-deduplication";

  /** The argument with the number of keys in a window. */
  public static final String CACHE_SIZE = "x-cache-size";

  /** The argument, and the header, with the milliseconds for which a window has a key. */
  public static final String CACHE_TTL = "x-cache-ttl";

  /** The header with the key by which a delayed message can be cancelled. */
  public static final String DELAY_KEY = "x-delay-key";

  /** A message with this header is not stored: it cancels the delayed ones with that key. */
  public static final String CANCEL = "x-cancel-delayed";

  /** The keys of one queue. It decides replicated state: another value needs a feature level. */
  public static final int MAX_KEYS = 1_000_000;

  private static final long MAX_TTL_MS = QueueArgument.MAX_MILLIS;
  private static final Pattern DIGITS = Pattern.compile("[0-9]{1,18}");

  private KeyHeaders() {}

  /** The keys of a message that cancels others. */
  public static MessageKeys cancellation(Object key) {
    return MessageKeys.newBuilder().setCancelledKey(delayKey(key)).build();
  }

  /**
   * The keys of a message; null without any.
   *
   * @param keys its routing keys at the exchange
   */
  public static @Nullable MessageKeys read(
      Catalog catalog, String vhost, String exchange, List<String> keys, RoutedMessage message) {
    Map<String, Object> headers = message.headers();
    Object delayKey = headers.get(DELAY_KEY);
    List<String> names = keyNames(headers, catalog.deduplicationHeaders(vhost));
    if (delayKey == null && names.isEmpty()) {
      return null;
    }
    MessageKeys.Builder found =
        MessageKeys.newBuilder().setDelayKey(delayKey == null ? 0 : delayKey(delayKey));
    for (String name : names) {
      ByteBuffer hash = hash(headers.get(name));
      found.addKeysBuilder().setHeader(name).setHigh(hash.getLong()).setLow(hash.getLong());
    }
    if (!names.isEmpty()) {
      found.setTtlMs(number(headers.get(CACHE_TTL), MAX_TTL_MS));
      addWindows(found, catalog, vhost, exchange, keys, message);
      found.setIsDeadLetter(headers.get("x-death") instanceof List<?> deaths && !deaths.isEmpty());
    }
    return found.build();
  }

  private static List<String> keyNames(Map<String, Object> headers, Set<String> chosen) {
    if (chosen.isEmpty()) {
      return headers.get(DEDUPLICATION) == null ? List.of() : List.of(DEDUPLICATION);
    }
    List<String> names = new ArrayList<>(1);
    for (String name : headers.keySet()) {
      if ((name.equals(DEDUPLICATION) || chosen.contains(name)) && headers.get(name) != null) {
        names.add(name);
      }
    }
    return names;
  }

  private static void addWindows(
      MessageKeys.Builder found,
      Catalog catalog,
      String vhost,
      String exchange,
      List<String> keys,
      RoutedMessage message) {
    ExchangeDefinition first = exchange.isEmpty() ? null : catalog.exchange(vhost, exchange);
    if (first == null) {
      return;
    }
    if (isDeduplicating(first)) {
      found.addWindows(window(catalog, first));
      return;
    }
    for (ExchangeDefinition later : RouteProbe.after(catalog, first, keys, message)) {
      // Queues on other branches of the route keep their duplicates.
      List<QueueRef> reached =
          isDeduplicating(later) ? catalog.route(vhost, later.name(), keys, message) : null;
      if (reached != null && !reached.isEmpty()) {
        found.addWindows(
            window(catalog, later)
                .addAllQueueIds(reached.stream().map(QueueRef::id).sorted().toList()));
      }
    }
  }

  public static boolean isDeduplicating(ExchangeDefinition exchange) {
    return exchange.routesAs(EXCHANGE_TYPE);
  }

  private static MessageKeys.Window.Builder window(Catalog catalog, ExchangeDefinition exchange) {
    Map<String, Object> arguments = exchange.arguments();
    // If it was deleted just now, the id must still differ from that of a missing exchange.
    long id = Math.max(0, catalog.deduplicationId(exchange.vhost(), exchange.name()));
    return MessageKeys.Window.newBuilder()
        .setExchange(exchange.name())
        .setExchangeId(id)
        .setHeader(arguments.get(DEDUPLICATION) instanceof String name ? name : DEDUPLICATION)
        .setSize(number(arguments.get(CACHE_SIZE), MAX_KEYS))
        .setTtlMs(number(arguments.get(CACHE_TTL), MAX_TTL_MS));
  }

  /** Why the arguments of a deduplicating exchange are invalid, or null. */
  public static @Nullable String exchangeProblem(Map<String, Object> arguments) {
    for (String name : List.of(CACHE_SIZE, CACHE_TTL)) {
      long max = name.equals(CACHE_SIZE) ? MAX_KEYS : MAX_TTL_MS;
      long value = number(arguments.get(name), Long.MAX_VALUE);
      if (arguments.containsKey(name) && (value == 0 || value > max)) {
        return "invalid arg '%s': expected an integer from 1 to %d".formatted(name, max);
      }
    }
    return arguments.containsKey(DEDUPLICATION) && !(arguments.get(DEDUPLICATION) instanceof String)
        ? "invalid arg '" + DEDUPLICATION + "': expected the name of a header"
        : null;
  }

  /** From 1 to the maximum, or 0 for any other value. Some clients can only send text. */
  static long number(@Nullable Object value, long max) {
    long number = 0;
    if (value instanceof Number integer && FieldValues.isInteger(value)) {
      number = integer.longValue();
    } else if (value instanceof String text && DIGITS.matcher(text).matches()) {
      number = Long.parseLong(text);
    }
    return Math.max(0, Math.min(max, number));
  }

  private static long delayKey(Object value) {
    return hash(value).getLong() | 1;
  }

  /** Of the value as text, so that a key is the same in every protocol. Nobody can forge one. */
  private static ByteBuffer hash(@Nullable Object value) {
    Object plain = value instanceof Date time ? time.toInstant() : value;
    byte[] bytes =
        plain instanceof byte[] binary ? binary : text(plain).getBytes(StandardCharsets.UTF_8);
    try {
      return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  /** As {@code String.valueOf}, which gives the identity of nested octets and not their content. */
  static String text(@Nullable Object value) {
    if (value instanceof byte[] octets) {
      return HexFormat.of().formatHex(octets);
    } else if (value instanceof List<?> list) {
      return list.stream().map(KeyHeaders::text).collect(Collectors.joining(", ", "[", "]"));
    } else if (value instanceof Map<?, ?> table) {
      return table.entrySet().stream()
          .map(field -> field.getKey() + "=" + text(field.getValue()))
          .collect(Collectors.joining(", ", "{", "}"));
    }
    return String.valueOf(value);
  }
}
