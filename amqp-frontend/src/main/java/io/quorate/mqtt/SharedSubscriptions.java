package io.quorate.mqtt;

import io.quorate.frontend.core.Refusals;
import io.quorate.mqtt.protocol.Topics;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The shared subscriptions of a session (specification 4.8.2). The members of a group consume from
 * one queue for each filter, with QoS 1 at most. {@link SharedQueues} says how long it stays.
 */
final class SharedSubscriptions {

  static final int MAX_QOS = 1;

  /** Begins a filter: the name of the group and the filter for topics follow. */
  static final String SHARE = "$share/";

  /** Each attempt to join is lost to another member that deletes or declares the queue. */
  private static final int MAX_ATTEMPTS = 16;

  /** One after the other, the groups of a large session would hold up its CONNECT for seconds. */
  private static final int JOINS_AT_ONCE = 250;

  private static final Pattern LINE = Pattern.compile("\\d{1,3} \\d{1,9} \\$share/");

  private final MqttConnection connection;
  private final SharedQueues queues;
  private final Deliveries deliveries;

  /** By the whole filter. */
  private final Map<String, SessionConsumer> consumers = new LinkedHashMap<>(1);

  SharedSubscriptions(MqttConnection connection, Deliveries deliveries) {
    this.connection = connection;
    this.deliveries = deliveries;
    this.queues = new SharedQueues(connection);
  }

  static boolean isShared(String filter) {
    return filter.startsWith(SHARE);
  }

  /** The filter for topics; null if that, or the name of the group, is invalid. */
  static @Nullable String topics(String filter) {
    int end = filter.indexOf('/', SHARE.length());
    String group = end < 0 ? "" : filter.substring(SHARE.length(), end);
    String topics = filter.substring(end + 1);
    boolean isValid =
        !group.isEmpty()
            && !Topics.hasWildcard(group)
            && Topics.isFilter(topics)
            && filter.lines().count() == 1 // see toText
            && !filter.endsWith("\n")
            && !filter.endsWith("\r");
    return isValid ? topics : null;
  }

  // ---- the queue of a group

  /**
   * Consumes the queues of groups.
   *
   * @param expirySeconds of the session
   */
  void open(List<Subscription> subscriptions, long expirySeconds, Runnable then) {
    Map<String, Subscription> byFilter = new LinkedHashMap<>();
    subscriptions.forEach(one -> byFilter.put(one.filter(), one));
    // Such a consumer keeps what it has.
    byFilter.values().removeIf(one -> isOpen(one) && queues.isBound(one.filter()));
    joinAll(List.copyOf(byFilter.values()), expirySeconds, then);
  }

  private void joinAll(List<Subscription> members, long expirySeconds, Runnable then) {
    if (members.isEmpty()) {
      then.run();
      return;
    }
    List<Subscription> batch = members.subList(0, Math.min(members.size(), JOINS_AT_ONCE));
    Set<Subscription> joining = new HashSet<>(batch);
    for (Subscription member : batch) {
      join(
          member,
          expirySeconds,
          MAX_ATTEMPTS,
          () -> {
            joining.remove(member);
            if (joining.isEmpty()) {
              joinAll(members.subList(batch.size(), members.size()), expirySeconds, then);
            }
          });
    }
  }

  /** Waits until the queue has accepted the consumer: from then on no other member deletes it. */
  private void join(Subscription member, long expirySeconds, int attempts, Runnable then) {
    Consumer<RefusedException> again =
        refusal -> {
          if (attempts == 1
              || (refusal.reason() != Reason.NOT_FOUND
                  && refusal.reason() != Reason.PRECONDITION_FAILED)) {
            throw refusal;
          }
          connection.await(
              queues.removeIfClosed(member.filter()),
              done -> join(member, expirySeconds, attempts - 1, then));
        };
    connection
        .endpoint()
        .awaitOutcome(
            queues.declare(member.filter(), expirySeconds),
            (queue, error) -> {
              if (queue == null) {
                again.accept(Refusals.of(error));
              } else {
                consume(member, queue, then, again);
              }
            });
  }

  private void consume(
      Subscription member,
      QueueDefinition queue,
      Runnable then,
      Consumer<RefusedException> onRefused) {
    SessionConsumer consumer = new SessionConsumer(connection, deliveries, queue, member);
    SessionConsumer replaced = consumers.put(member.filter(), consumer);
    connection
        .endpoint()
        .awaitOutcome(
            consumer
                .start()
                .whenComplete(
                    (done, error) -> {
                      if (replaced != null) {
                        replaced.close(); // only now, so that the queue always has a consumer
                      }
                    }),
            (accepted, error) -> {
              if (accepted == null) {
                onRefused.accept(Refusals.of(error));
              } else {
                then.run();
              }
            });
  }

  /** The persistent session lists these subscriptions now, and so keeps their queues. */
  CompletableFuture<Boolean> onListed(List<Subscription> listed, long expirySeconds) {
    return SharedQueues.all(
        listed.stream()
            .map(one -> Objects.requireNonNull(consumers.get(one.filter())).queue())
            .map(queue -> queues.keep(queue, expirySeconds, true)));
  }

  /** Restarts the expiry time of those groups that this connection has not joined yet. */
  void renew(List<String> filters) {
    filters.stream().filter(filter -> !has(filter)).forEach(queues::renew);
  }

  boolean isOpen(Subscription subscription) {
    SessionConsumer known = consumers.get(subscription.filter());
    return known != null && subscription.equals(known.shared());
  }

  // ---- the consumers of this client

  boolean has(String filter) {
    return consumers.containsKey(filter);
  }

  int count() {
    return consumers.size();
  }

  /** The filters for topics, without their groups. */
  Stream<String> filters() {
    return consumers.keySet().stream().map(filter -> String.valueOf(topics(filter)));
  }

  /** Completes when the queue knows of it. Null if there is none with this filter. */
  @Nullable CompletableFuture<?> remove(String filter) {
    SessionConsumer ended = consumers.remove(filter);
    return ended == null ? null : ended.close();
  }

  /** The connection has ended. Completes with the whole filters when their queues know of it. */
  CompletableFuture<List<String>> close(long expirySeconds) {
    if (expirySeconds > 0) { // DISCONNECT can have raised it
      consumers.values().forEach(member -> queues.keep(member.queue(), expirySeconds, false));
    }
    List<String> filters = List.copyOf(consumers.keySet());
    return SharedQueues.all(consumers.values().stream().map(SessionConsumer::close))
        .thenApply(done -> filters);
  }

  /** The session has left these groups, which end if it was their last member. Thread-safe. */
  CompletableFuture<Boolean> onLeft(Collection<String> filters) {
    return queues.deleteAbandoned(filters);
  }

  Collection<SessionConsumer> consumers() {
    return consumers.values();
  }

  // ---- how the session remembers them

  /** A line for each: its options, identifier and filter. */
  String toText() {
    return consumers.values().stream()
        .map(SessionConsumer::shared)
        .map(
            shared ->
                shared == null
                    ? ""
                    : shared.options() + " " + shared.identifier() + " " + shared.filter())
        .collect(Collectors.joining("\n"));
  }

  static List<Subscription> ofText(@Nullable Object text) {
    return text instanceof String lines && !lines.isEmpty()
        ? lines
            .lines()
            .filter(line -> LINE.matcher(line).lookingAt()) // any client can declare such a queue
            .map(line -> line.split(" ", 3))
            .map(
                parts ->
                    new Subscription(
                        parts[2], Integer.parseInt(parts[0]), Integer.parseInt(parts[1])))
            .toList()
        : List.of();
  }
}
