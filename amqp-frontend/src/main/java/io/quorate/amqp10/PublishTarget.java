package io.quorate.amqp10;

import io.quorate.amqp10.protocol.ArrayValue;
import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.EndpointError;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.frontend.core.publishing.Publishing;
import io.quorate.frontend.message.Addresses;
import io.quorate.frontend.message.Addresses.Destination;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Where the messages of a link go: to its target, or to the address {@code to} of each message. */
final class PublishTarget {

  /** The catalog could tell of a deletion only by waking all connections of the node. */
  private static final long WATCH_INTERVAL_MS = 1_000;

  private final Link link;
  private final Amqp10Connection connection;
  private final Publishing publishing;

  // null: each message has its own
  private @Nullable Destination destination;
  private @Nullable NamedQueue queue;
  private @Nullable DynamicQueue dynamicQueue;
  private boolean hasOlderAddress;

  PublishTarget(Link link, Publishing publishing) {
    this.link = link;
    this.connection = link.session.connection();
    this.publishing = publishing;
  }

  /** Finds or declares what the client has named, and passes the target for the answer. */
  void open(Terminus node, Consumer<Terminus> then) {
    String address = node.address();
    if (node.dynamic()) {
      DynamicQueue dynamic = new DynamicQueue(link, node);
      dynamicQueue = dynamic;
      dynamic.declare(
          name -> openQueue(new NamedQueue(link, name), () -> then.accept(dynamic.terminus())));
      return;
    }
    if (address == null) {
      then.accept(node);
      return;
    }
    Destination named = Addresses.ofLink(address);
    if (named == null) {
      throw Link.invalidAddress(address);
    }
    hasOlderAddress = Addresses.destination(address) == null;
    CompletableFuture<Boolean> exchange = publishing.findExchange(named.exchange());
    if (named.isQueue()) {
      NamedQueue wanted = new NamedQueue(link, named.routingKey());
      wanted.prepare(
          node, () -> link.find(find(wanted), found -> openQueue(wanted, () -> then.accept(node))));
    } else {
      destination = named;
      link.find(exchange, found -> then.accept(node));
    }
  }

  private CompletableFuture<Boolean> find(NamedQueue wanted) {
    Broker broker = connection.context().broker();
    String vhost = connection.owner().vhost();
    return broker.find(
        () -> wanted.exists() ? Boolean.TRUE : null,
        () -> RefusedException.noQueue(wanted.name(), vhost));
  }

  private void openQueue(NamedQueue found, Runnable then) {
    queue = found;
    destination = new Destination("", found.name(), true);
    then.run();
    watch();
  }

  boolean isAnonymous() {
    return destination == null;
  }

  // ---- routing

  /** Why a message says of no place where it could go; null if it does. */
  @Nullable EndpointError addressError(Amqp10Message message) {
    if (destination(message) != null) {
      return copies(message).stream().allMatch(String.class::isInstance)
          ? null
          : EndpointError.of(
              Condition.INVALID_FIELD, "invalid annotation x-cc: expected a list of strings");
    }
    String to = message.properties().to();
    return EndpointError.of(
        Condition.PRECONDITION_FAILED,
        to == null
            ? "a message without the property 'to', on a link without a target"
            : String.valueOf(Link.invalidAddress(to).error().description()));
  }

  private @Nullable Destination destination(Amqp10Message message) {
    if (destination != null) {
      return destination;
    }
    String to = message.properties().to();
    return to == null ? null : Addresses.destination(to);
  }

  /** As {@link Publishing#route}, for a message without an {@link #addressError}. */
  @Nullable List<QueueRef> route(Amqp10Message message, boolean isRefreshed) {
    Destination to = Objects.requireNonNull(destination(message));
    String subject = to.routingKey().isEmpty() ? message.properties().subject() : null;
    if (subject == null) {
      return route(message, to.exchange(), to.routingKey(), isRefreshed);
    }
    List<QueueRef> queues = route(message, to.exchange(), subject, isRefreshed);
    if (queues == null || !queues.isEmpty() || hasOlderAddress) {
      return queues;
    }
    try { // for RabbitMQ /exchanges/NAME means the empty key, whatever the subject
      return route(message, to.exchange(), "", isRefreshed);
    } catch (RefusedException e) {
      if (e.reason() != RefusedException.Reason.ACCESS_REFUSED) {
        throw e;
      }
      return queues; // the user's topics do not include the empty one
    }
  }

  private @Nullable List<QueueRef> route(
      Amqp10Message message, String exchange, String key, boolean isRefreshed) {
    return publishing.route(message.sendTo(exchange, routingKeys(key, message)), isRefreshed);
  }

  private static List<String> routingKeys(String key, Amqp10Message message) {
    List<?> copies = copies(message);
    return copies.isEmpty()
        ? List.of(key)
        : Stream.concat(Stream.of(key), copies.stream().map(String::valueOf)).distinct().toList();
  }

  private static List<?> copies(Amqp10Message message) {
    Object copies = message.annotation("x-cc");
    if (copies instanceof ArrayValue array) {
      return array.elements();
    }
    return copies instanceof List<?> list ? list : copies == null ? List.of() : List.of(copies);
  }

  // ---- the end

  private void watch() {
    if (link.isAttached() && !detachIfDeleted()) {
      connection.socket().schedule(WATCH_INTERVAL_MS, this::watch);
    }
  }

  /** The client must not go on sending to a queue that is gone. The link ends after this event. */
  boolean detachIfDeleted() {
    NamedQueue watched = queue;
    if (watched == null || watched.exists()) {
      return false;
    }
    EndpointError error =
        EndpointError.of(Condition.RESOURCE_DELETED, "queue '" + watched.name() + "' was deleted");
    link.session.events().post(() -> link.run(() -> link.fail(error)));
    return true;
  }

  /** A dynamic queue is deleted with its link. */
  CompletableFuture<Long> release() {
    DynamicQueue dynamic = dynamicQueue;
    return dynamic == null ? CompletableFuture.completedFuture(0L) : dynamic.delete();
  }
}
