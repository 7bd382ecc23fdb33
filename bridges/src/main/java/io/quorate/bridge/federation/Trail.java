package io.quorate.bridge.federation;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The places that a message or a binding has passed, the latest first, in RabbitMQ's form. They
 * limit its hops and reveal cycles. Clients can set them too, so any value may be there.
 */
final class Trail {

  private static final String RECEIVED_FROM = "x-received-from";
  private static final String BOUND_FROM = "x-bound-from";

  /** A virtual host of a cluster. */
  record Place(String cluster, String vhost) {

    private boolean isIn(List<?> trail) {
      return trail.stream()
          .anyMatch(
              entry ->
                  entry instanceof Map<?, ?> fields
                      && cluster.equals(fields.get("cluster-name"))
                      && vhost.equals(fields.get("vhost")));
    }
  }

  private Trail() {}

  private static List<?> in(@Nullable Map<String, ?> table, String key) {
    return table != null && table.get(key) instanceof List<?> trail ? trail : List.of();
  }

  private static List<Object> prepend(Map<String, Object> entry, List<?> trail) {
    List<Object> longer = new ArrayList<>(List.of(entry));
    longer.addAll(trail);
    return longer;
  }

  private static long number(@Nullable Object entry, String key) {
    return entry instanceof Map<?, ?> fields && fields.get(key) instanceof Number number
        ? number.longValue()
        : 0;
  }

  /** Whether a message with these headers may enter a federated exchange. */
  static boolean mayEnter(@Nullable Map<String, ?> headers, Place here, int maxHops) {
    List<?> trail = in(headers, RECEIVED_FROM);
    return trail.isEmpty() || (trail.size() < maxHops && !here.isIn(trail));
  }

  /** Notes in its headers that a message has passed the link of an exchange. */
  static void passExchange(
      Map<String, @Nullable Object> headers,
      String uri,
      String exchange,
      boolean isRedelivered,
      Place upstream) {
    Map<String, Object> entry = entry(uri, "exchange", exchange, isRedelivered);
    if (!upstream.cluster().isEmpty()) {
      entry.put("cluster-name", upstream.cluster());
    }
    entry.put("vhost", upstream.vhost());
    headers.put(RECEIVED_FROM, prepend(entry, in(headers, RECEIVED_FROM)));
  }

  /**
   * As {@link #passExchange}. A message may go back and forth: each link counts its visits.
   *
   * @return how often the message has passed this link before
   */
  static long passQueue(
      Map<String, @Nullable Object> headers,
      String uri,
      String queue,
      boolean isRedelivered,
      String exchange,
      String routingKey) {
    if (!(headers.get(RECEIVED_FROM) instanceof List)) {
      headers.put("x-original-exchange", exchange);
      headers.put("x-original-routing-key", routingKey);
    }
    if (headers.containsKey("CC")) {
      headers.put("x-original-cc", headers.remove("CC"));
    }
    long visits = 0;
    List<Object> others = new ArrayList<>();
    for (Object entry : in(headers, RECEIVED_FROM)) {
      if (entry instanceof Map<?, ?> fields
          && Objects.equals(fields.get("uri"), uri)
          && Objects.equals(fields.get("queue"), queue)) {
        visits = number(entry, "visit-count");
      } else {
        others.add(entry);
      }
    }
    Map<String, Object> entry = entry(uri, "queue", queue, isRedelivered);
    entry.put("visit-count", visits + 1);
    headers.put(RECEIVED_FROM, prepend(entry, others));
    return visits;
  }

  private static Map<String, Object> entry(
      String uri, String type, String name, boolean isRedelivered) {
    Map<String, Object> entry = new LinkedHashMap<>();
    entry.put("uri", uri);
    entry.put(type, name);
    entry.put("redelivered", isRedelivered);
    return entry;
  }

  /**
   * The arguments with which a binding of a federated exchange is passed on; null if it has no hop
   * left, or has come from that upstream.
   */
  static @Nullable Map<String, Object> passBinding(
      Map<String, Object> arguments, Place here, String exchange, Place upstream, int maxHops) {
    List<?> trail = in(arguments, BOUND_FROM);
    long hops = trail.isEmpty() ? maxHops : Math.min(maxHops, number(trail.get(0), "hops") - 1);
    if (hops <= 0 || upstream.isIn(trail)) {
      return null;
    }
    Map<String, Object> entry = new LinkedHashMap<>();
    entry.put("cluster-name", here.cluster());
    entry.put("vhost", here.vhost());
    entry.put("exchange", here.vhost() + ":" + exchange + " B");
    entry.put("hops", (short) hops);
    Map<String, Object> passed = new LinkedHashMap<>(arguments);
    passed.put(BOUND_FROM, prepend(entry, trail));
    return passed;
  }
}
