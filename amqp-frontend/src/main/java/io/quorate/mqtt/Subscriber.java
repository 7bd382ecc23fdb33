package io.quorate.mqtt;

import io.quorate.frontend.core.ProtocolQueues;
import io.quorate.frontend.message.Addresses;
import io.quorate.mqtt.protocol.MqttException;
import io.quorate.mqtt.protocol.ReasonCode;
import io.quorate.mqtt.protocol.Subscribe;
import io.quorate.mqtt.protocol.Topics;
import io.quorate.raftqueue.api.BindingDefinition;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.RefusedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Changes the subscriptions of a session as its client wants. */
final class Subscriber {

  private final MqttConnection connection;
  private final ProtocolQueues queues;
  private final Session session;
  private final Subscriptions subscriptions;
  private final SharedSubscriptions shared;

  Subscriber(
      MqttConnection connection,
      Session session,
      Subscriptions subscriptions,
      SharedSubscriptions shared) {
    this.connection = connection;
    this.queues = connection.context().protocolQueues();
    this.session = session;
    this.subscriptions = subscriptions;
    this.shared = shared;
  }

  /** The subscriptions that an earlier connection of the client has left, if it still may. */
  void resume(QueueDefinition queue) {
    for (BindingDefinition binding : connection.context().broker().catalog().bindings(queue)) {
      if (binding.source().equals(Addresses.TOPIC_EXCHANGE)) {
        subscriptions.put(Subscription.of(binding));
      }
    }
    requireRights();
  }

  /** Fails if the client may not read one of its topics any more. */
  void requireRights() {
    subscriptions.filters().forEach(this::requireRight);
    shared.filters().forEach(this::requireRight);
  }

  private void requireRight(String topics) {
    connection.owner().access().subscribe(Addresses.TOPIC_EXCHANGE, Topics.swap(topics));
  }

  // ---- subscribe

  /**
   * Subscribes.
   *
   * @param then receives the granted QoS or the reason of a refusal, for each request
   */
  void subscribe(Subscribe subscribe, Consumer<List<Integer>> then) {
    List<Integer> results = new ArrayList<>();
    List<Subscription> own = new ArrayList<>();
    List<Subscription> ofGroups = new ArrayList<>();
    List<String> forRetained = new ArrayList<>();
    for (Subscribe.Request request : subscribe.requests()) {
      String filter = request.filter();
      ReasonCode refusal = refusal(filter, own.size() + ofGroups.size());
      Subscription subscription = Subscription.of(request, subscribe.identifier());
      if (refusal != ReasonCode.SUCCESS) {
        results.add(refusal.code());
      } else if (SharedSubscriptions.isShared(filter)) {
        if (subscription.isNoLocal()) {
          throw new MqttException(
              ReasonCode.PROTOCOL_ERROR, "a shared subscription cannot have the option no local");
        }
        ofGroups.add(subscription);
        results.add(Math.min(SharedSubscriptions.MAX_QOS, subscription.qos()));
      } else {
        own.add(subscription);
        results.add(subscription.qos());
        if (subscription.wantsRetained(!subscriptions.has(filter))) {
          forRetained.add(filter);
        }
      }
    }
    subscribeToGroups(
        ofGroups,
        () -> {
          if (own.isEmpty()) {
            then.accept(results);
          } else {
            session.awaitQueue(
                queue ->
                    connection.await(
                        bindAll(queue, own),
                        done -> {
                          then.accept(results);
                          deliverRetained(queue, forRetained);
                        }));
          }
        });
  }

  /** SUCCESS if the client may subscribe. */
  private ReasonCode refusal(String filter, int more) {
    String topics =
        SharedSubscriptions.isShared(filter) ? SharedSubscriptions.topics(filter) : filter;
    if (topics == null || !Topics.isFilter(topics)) {
      return ReasonCode.TOPIC_FILTER_INVALID;
    }
    try {
      requireRight(topics);
    } catch (RefusedException e) {
      if (e.reason() != RefusedException.Reason.ACCESS_REFUSED) {
        throw e; // the connection ends
      }
      return ReasonCode.NOT_AUTHORIZED;
    }
    int max = connection.context().settings().get(MqttSettings.MAX_SUBSCRIPTIONS);
    boolean isKnown = subscriptions.has(filter) || shared.has(filter);
    return isKnown || subscriptions.count() + shared.count() + more < max
        ? ReasonCode.SUCCESS
        : ReasonCode.QUOTA_EXCEEDED;
  }

  private void subscribeToGroups(List<Subscription> ofGroups, Runnable then) {
    if (ofGroups.isEmpty()) {
      then.run();
    } else {
      shared.open(
          ofGroups,
          session.expirySeconds(),
          () -> connection.await(session.updateArguments(), done -> then.run()));
    }
  }

  private CompletableFuture<Boolean> bindAll(QueueDefinition queue, List<Subscription> subscribed) {
    return all(subscribed.stream().<CompletableFuture<?>>map(one -> bind(queue, one)).toList());
  }

  private static CompletableFuture<Boolean> all(List<CompletableFuture<?>> changes) {
    return CompletableFuture.allOf(changes.toArray(CompletableFuture[]::new))
        .thenApply(done -> true);
  }

  /** Binds first: a subscription that replaces another one must not miss a message. */
  private CompletableFuture<?> bind(QueueDefinition queue, Subscription subscription) {
    Subscription replaced = subscriptions.put(subscription);
    if (subscription.equals(replaced)) {
      return CompletableFuture.completedFuture(true);
    }
    return queues
        .bind(binding(queue, subscription))
        .thenCompose(
            done ->
                replaced == null
                    ? CompletableFuture.completedFuture(done)
                    : queues.unbind(binding(queue, replaced)));
  }

  private static BindingDefinition binding(QueueDefinition queue, Subscription subscription) {
    return new BindingDefinition(
        queue.vhost(),
        Addresses.TOPIC_EXCHANGE,
        true,
        queue.name(),
        subscription.bindingKey(),
        subscription.arguments());
  }

  /** They come through the queue of the session, as all messages. */
  private void deliverRetained(QueueDefinition queue, List<String> filters) {
    connection
        .events()
        .post(
            connection.node().retained().deliver(queue, filters),
            (done, error) -> connection.logFailure("retained messages not delivered", error));
  }

  // ---- unsubscribe

  /**
   * Ends subscriptions.
   *
   * @param then receives the results of MQTT 5
   */
  void unsubscribe(Subscribe unsubscribe, Consumer<List<Integer>> then) {
    List<Integer> results = new ArrayList<>();
    List<CompletableFuture<?>> changes = new ArrayList<>();
    for (Subscribe.Request request : unsubscribe.requests()) {
      CompletableFuture<?> change = end(request.filter());
      ReasonCode result = change == null ? ReasonCode.NO_SUBSCRIPTION_EXISTED : ReasonCode.SUCCESS;
      results.add(result.code());
      if (change != null) {
        changes.add(change);
      }
    }
    connection.await(all(changes), done -> then.accept(results));
  }

  /** Null if there is no subscription with this filter. */
  private @Nullable CompletableFuture<?> end(String filter) {
    if (shared.remove(filter)) {
      return session.updateArguments();
    }
    Subscription ended = subscriptions.remove(filter);
    QueueDefinition queue = session.queue();
    return ended == null || queue == null ? null : queues.unbind(binding(queue, ended));
  }
}
