package io.quorate.amqp10;

import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.frontend.core.connection.ConnectionUser;
import io.quorate.frontend.core.consuming.Subscription;
import io.quorate.frontend.message.Addresses;
import io.quorate.frontend.message.Addresses.Destination;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Where the messages of a link come from: a queue or a stream, or a queue made for the link. */
final class ConsumerSource {

  private final Link link;
  private final ConnectionUser user;
  private final BiConsumer<QueueDefinition, Terminus> onFound;
  private @Nullable DynamicQueue dynamicQueue;
  private @Nullable SubscriptionQueue namedQueue;
  private @Nullable Selector selector;

  /**
   * @param onFound gets the queue, and the source for the answer to the attach
   */
  ConsumerSource(Link link, BiConsumer<QueueDefinition, Terminus> onFound) {
    this.link = link;
    this.user = link.session.connection().owner();
    this.onFound = onFound;
  }

  /** Finds or declares what the client has named. */
  void open() {
    Terminus source = link.attach.source();
    if (source == null) {
      resume();
      return;
    }
    selector = Selector.of(source);
    Destination destination =
        source.dynamic() || source.address() == null ? null : Addresses.ofLink(source.address());
    if (destination == null) {
      requireNoSelector();
    }
    if (source.dynamic()) {
      DynamicQueue dynamic = new DynamicQueue(link, source);
      dynamicQueue = dynamic;
      dynamic.declare(name -> onFound.accept(dynamic.queue(), dynamic.terminus()));
    } else if (destination == null
        || (!destination.isQueue() && destination.exchange().isEmpty())) {
      throw Link.invalidAddress(String.valueOf(source.address()));
    } else if (destination.isQueue()) {
      new NamedQueue(link, destination.routingKey()).read(source, found -> read(found, source));
    } else {
      subscribe(destination, source);
    }
  }

  private void resume() {
    SubscriptionQueue resumed = new SubscriptionQueue(link);
    namedQueue = resumed;
    user.access().deleteQueue(resumed.name()); // clients do it to end it
    link.find(
        link.operations().readableQueue(resumed.name()),
        found -> {
          Terminus known = resumed.terminus(found);
          selector = Selector.of(known);
          onFound.accept(found, known);
        });
  }

  private void read(QueueDefinition found, Terminus source) {
    if (found.isStream()) {
      selector = null; // it is one of the StreamFilters
    }
    requireNoSelector();
    onFound.accept(found, source);
  }

  private void requireNoSelector() {
    if (selector != null) {
      throw EndpointException.link(
          Condition.NOT_IMPLEMENTED,
          "consumers of a queue have no selector: expected a browser, or a subscription to an"
              + " exchange");
    }
  }

  /** The source is an exchange: consumes from a queue of this link that is bound to it. */
  private void subscribe(Destination exchange, Terminus source) {
    if (SubscriptionQueue.isWanted(source)) {
      SubscriptionQueue named = new SubscriptionQueue(link);
      namedQueue = named;
      named.declare(exchange, selector, found -> onFound.accept(found, source));
      return;
    }
    DynamicQueue dynamic = new DynamicQueue(link, source);
    dynamicQueue = dynamic;
    dynamic.declare(
        name -> {
          String vhost = dynamic.queue().vhost();
          BindingDefinition binding =
              new BindingDefinition(
                  vhost, exchange.exchange(), true, name, exchange.routingKey(), Map.of());
          link.await(
              link.operations().bind(binding), done -> onFound.accept(dynamic.queue(), source));
        });
  }

  /** Throws unless the user may read the queue. */
  void requireRight(QueueDefinition queue) {
    if (dynamicQueue == null || !dynamicQueue.isForReplies()) {
      user.access().readQueue(queue.name());
    }
  }

  boolean selects(Delivery delivery) {
    return selector == null || selector.selects(delivery);
  }

  boolean hasSelector() {
    return selector != null;
  }

  boolean isDurable(Subscription subscription) {
    return namedQueue != null
        && !subscription.queue().autoDelete()
        && !subscription.isQueueDeleted();
  }

  /** The link ends before it had a consumer. */
  CompletableFuture<Long> release() {
    return dynamicQueue == null ? CompletableFuture.completedFuture(0L) : dynamicQueue.delete();
  }

  /**
   * A dynamic queue is deleted with its link, and a durable subscription when the client closes the
   * link for good. Only that may fail.
   */
  CompletableFuture<Long> release(Subscription ended) {
    SubscriptionQueue named = namedQueue;
    if (named == null || !link.isClosed() || !isDurable(ended)) {
      return release().exceptionally(error -> 0L);
    }
    user.access().ongoing().deleteQueue(named.name()); // it may be withdrawn since the attach
    return named.delete(ended.queue());
  }
}
