package io.quorate.mqtt;

import io.quorate.mqtt.protocol.Topics;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The subscriptions of a session, by their filters. For the connection's thread. */
final class Subscriptions {

  /**
   * What a session wants of a message: all subscriptions with its topic together.
   *
   * @param identifiers of these subscriptions, as far as they have one
   */
  record Match(int qos, boolean keepsRetain, List<Integer> identifiers) {}

  /** The waiting messages of a filter that is forgotten are delivered, which MQTT allows. */
  private static final int MAX_ENDED = 64;

  private final Filters<Subscription> all = new Filters<>();

  /** How many long filters have each {@link Topics#boundFilter}. */
  private @Nullable Filters<Integer> widened;

  /** By bound filter, the last position in the queue when the client unsubscribed. */
  private @Nullable Filters<Long> ended;

  private int noLocalCount;

  /** By filter, the position up to which this connection has read the retained messages. */
  private final Map<String, Long> readUpTo = new HashMap<>(0);

  /** Returns the one with the same filter that it replaces. */
  @Nullable Subscription put(Subscription subscription) {
    Subscription replaced = all.put(subscription.filter(), subscription);
    noLocalCount += noLocal(subscription) - noLocal(replaced);
    if (replaced == null) {
      countWidened(subscription.filter(), 1);
    }
    return replaced;
  }

  @Nullable Subscription remove(String filter) {
    readUpTo.remove(filter);
    Subscription removed = all.remove(filter);
    noLocalCount -= noLocal(removed);
    if (removed != null) {
      countWidened(filter, -1);
    }
    return removed;
  }

  private void countWidened(String filter, int change) {
    if (Topics.isLong(filter)) {
      Filters<Integer> counts = widened == null ? new Filters<>() : widened;
      widened = counts;
      String bound = Topics.boundFilter(filter);
      int count = Objects.requireNonNullElse(counts.remove(bound), 0) + change;
      if (count > 0) {
        counts.put(bound, count);
      }
    }
  }

  /** The client does not want the messages of a filter up to a position. */
  void onUnsubscribed(String filter, long position) {
    String bound = Topics.boundFilter(filter);
    if (ended == null || (ended.size() == MAX_ENDED && ended.get(bound) == null)) {
      ended = new Filters<>();
    }
    ended.put(bound, position);
  }

  boolean isUnsubscribed(String topic, long position) {
    return routing(ended, topic).stream().anyMatch(last -> position <= last);
  }

  /** Whether the binding of a subscription routes a topic, which its filter need not match. */
  boolean isBoundTo(String topic) {
    return !routing(all, topic).isEmpty() || !routing(widened, topic).isEmpty();
  }

  private static <V> List<V> routing(@Nullable Filters<V> filters, String topic) {
    List<V> found = new ArrayList<>(1);
    if (filters != null) {
      filters.forEachMatch(topic, found::add);
      if (topic.startsWith("$")) { // only a wildcard matches this first level
        filters.forEachMatch('\0' + topic, found::add);
      }
    }
    return found;
  }

  private static int noLocal(@Nullable Subscription subscription) {
    return subscription != null && subscription.isNoLocal() ? 1 : 0;
  }

  void onRead(List<String> filters, long position) {
    filters.stream().filter(this::has).forEach(filter -> readUpTo.put(filter, position));
  }

  /** Whether a retained message came too late for a subscription that wanted it. */
  boolean hasMissed(String topic, long position) {
    List<Subscription> found = new ArrayList<>(2);
    all.forEachMatch(topic, found::add);
    return found.stream()
        .anyMatch(
            one -> one.wantsRetained(true) && readUpTo.getOrDefault(one.filter(), 0L) < position);
  }

  boolean has(String filter) {
    return all.get(filter) != null;
  }

  boolean hasQos2(String filter) {
    Subscription found = all.get(filter);
    return found != null && found.qos() == 2;
  }

  int count() {
    return all.size();
  }

  Stream<String> filters() {
    return all.filters();
  }

  /** Whether the client does not want its own messages to some topics. */
  boolean anyNoLocal() {
    return noLocalCount > 0;
  }

  /**
   * The subscriptions to a topic; null if there is none.
   *
   * @param isOwn whether the client has published the message itself
   */
  @Nullable Match match(String topic, boolean isOwn) {
    List<Subscription> found = new ArrayList<>(2);
    all.forEachMatch(topic, found::add);
    int qos = -1;
    boolean keepsRetain = false;
    List<Integer> identifiers = new ArrayList<>();
    for (Subscription subscription : found) {
      if (!isOwn || !subscription.isNoLocal()) {
        qos = Math.max(qos, subscription.qos());
        keepsRetain |= subscription.keepsRetain();
        identifiers.addAll(subscription.identifiers());
      }
    }
    return qos < 0 ? null : new Match(qos, keepsRetain, identifiers);
  }
}
