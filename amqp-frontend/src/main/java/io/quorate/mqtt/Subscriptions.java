package io.quorate.mqtt;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

  private final Filters<Subscription> all = new Filters<>();

  private int noLocalCount;

  /** By filter, the position up to which this connection has read the retained messages. */
  private final Map<String, Long> readUpTo = new HashMap<>(0);

  /** Returns the one with the same filter that it replaces. */
  @Nullable Subscription put(Subscription subscription) {
    Subscription replaced = all.put(subscription.filter(), subscription);
    noLocalCount += noLocal(subscription) - noLocal(replaced);
    return replaced;
  }

  @Nullable Subscription remove(String filter) {
    readUpTo.remove(filter);
    Subscription removed = all.remove(filter);
    noLocalCount -= noLocal(removed);
    return removed;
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
