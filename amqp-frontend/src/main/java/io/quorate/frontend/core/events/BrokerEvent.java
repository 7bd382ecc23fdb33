package io.quorate.frontend.core.events;

import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.amqp.protocol.FieldWriter;
import io.quorate.frontend.message.PropertyEncoder;
import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.frontend.wire.OctetText;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.BrokerObserver;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An event as RabbitMQ has it: a routing key and headers. Names are exact. What is no string or
 * number in RabbitMQ is in Erlang's notation there, and so here: consumers parse it.
 */
public final class BrokerEvent {
  /** With {@link #OMITTED} they fit into the smallest frame that a client can ask for. */
  private static final int MAX_HEADER_BYTES = 3_800;

  /** Lists the headers that were too large. */
  private static final String OMITTED = "omitted";

  private final String key;
  private final Map<String, @Nullable Object> headers = new LinkedHashMap<>();

  private BrokerEvent(String key) {
    this.key = key;
  }

  public static BrokerEvent of(String key) {
    return new BrokerEvent(key);
  }

  boolean isAlarm() {
    return key.startsWith("alarm.");
  }

  public BrokerEvent with(String name, Object value) {
    headers.put(name, value instanceof Integer number ? (Object) number.longValue() : value);
    return this;
  }

  /**
   * @param user as in {@link Broker#changeCatalog(CatalogChange, String)}
   */
  public BrokerEvent by(@Nullable String user) {
    return with(
        "user_who_performed_action",
        user == null ? "rmq-internal" : user.isEmpty() ? "rmq-cli" : user);
  }

  /** A list with an element such as {@code {<<"x-expires">>,long,5}} for each field. */
  public BrokerEvent withTable(String name, Map<String, ? extends @Nullable Object> table) {
    return with(name, fields(table));
  }

  /** As {@code {127,0,0,1}}. */
  public BrokerEvent withAddress(String name, String address) {
    String[] groups = address.replaceFirst("%.*", "").split(":");
    Stream<String> numbers =
        groups.length == 8
            ? Arrays.stream(groups).map(group -> Integer.toString(Integer.parseInt(group, 16)))
            : Arrays.stream(address.split("\\."));
    return with(name, numbers.collect(Collectors.joining(",", "{", "}")));
  }

  private static List<String> fields(Map<?, ? extends @Nullable Object> table) {
    return table.entrySet().stream()
        .map(one -> "{" + binary(String.valueOf(one.getKey())) + "," + typed(one.getValue()) + "}")
        .toList();
  }

  private static String typed(@Nullable Object value) {
    if (value instanceof String text) {
      return "longstr," + binary(text);
    } else if (value instanceof Map<?, ?> table) {
      return "table,[" + String.join(",", fields(table)) + "]";
    } else if (value instanceof List<?> list) {
      return list.stream()
          .map(one -> "{" + typed(one) + "}")
          .collect(Collectors.joining(",", "array,[", "]"));
    } else if (value instanceof byte[] octets) {
      return "binary," + binary(OctetText.decode(octets, 0, octets.length));
    } else if (value instanceof Date time) {
      return "timestamp," + time.getTime() / 1_000;
    } else if (value == null) {
      return "void,undefined";
    }
    String type = value.getClass().getSimpleName().toLowerCase(Locale.ROOT);
    return switch (type) {
          case "boolean" -> "bool";
          case "integer" -> "signedint";
          case "bigdecimal" -> "decimal";
          default -> type;
        }
        + ","
        + value;
  }

  /** A text that is more than printable ASCII is a list of its octets. */
  private static String binary(String text) {
    if (text.length() > MAX_HEADER_BYTES) {
      return text; // its header is omitted anyway
    }
    if (!text.isEmpty() && text.chars().allMatch(one -> one >= ' ' && one <= '~')) {
      return "<<\"" + text.replace("\\", "\\\\").replace("\"", "\\\"") + "\">>";
    }
    byte[] octets = OctetText.encode(text);
    return IntStream.range(0, octets.length)
        .mapToObj(i -> Integer.toString(octets[i] & 0xff))
        .collect(Collectors.joining(",", "<<", ">>"));
  }

  /** Leaves the largest headers out until the rest fits, so that no client can hide its events. */
  Message toMessage(long nowMs) {
    headers.put("timestamp_in_ms", nowMs);
    Map<String, Long> sizes = new HashMap<>();
    headers.keySet().forEach(header -> sizes.put(header, size(header)));
    List<String> omitted = new ArrayList<>();
    while (sizes.values().stream().mapToLong(size -> size).sum() > MAX_HEADER_BYTES) {
      String largest = Collections.max(sizes.entrySet(), Map.Entry.comparingByValue()).getKey();
      sizes.remove(largest);
      headers.remove(largest);
      omitted.add(largest);
      headers.put(OMITTED, omitted);
    }
    BasicProperties properties =
        BasicProperties.builder().headers(headers).deliveryMode(2).timestamp(nowMs / 1_000).build();
    return Message.newBuilder()
        .setExchange(BrokerObserver.EXCHANGE)
        .setRoutingKey(key)
        .setProperties(PropertyEncoder.encode(properties))
        .build();
  }

  private long size(String header) {
    ByteArrayWriter out = new ByteArrayWriter(64);
    try {
      FieldWriter.table(out, Collections.singletonMap(header, headers.get(header)));
    } catch (IllegalArgumentException e) {
      return Integer.MAX_VALUE; // a policy from JSON can have what AMQP has not
    }
    return out.position();
  }
}
