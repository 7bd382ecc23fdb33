package io.quorate.amqp10;

import io.quorate.amqp10.protocol.Described;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.frontend.core.connection.ConnectionUser;
import io.quorate.frontend.core.connection.ProtocolQueues;
import io.quorate.frontend.message.Addresses;
import io.quorate.frontend.message.Addresses.Destination;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.DeleteCondition;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The queue of a subscription with a name, as JMS has them. The messages of an exchange wait in a
 * durable one while its clients are away; it is deleted when a client closes the link for good. One
 * that is not durable is deleted with its last consumer.
 *
 * <p>The queue is named after the client and the link. Consumers of a shared subscription have
 * links {@code NAME}, {@code NAME|2} and so on; those of a global one may be any clients. The
 * selector is an argument of the binding.
 */
final class SubscriptionQueue {

  private static final long DURABLE = 2;

  private static final String SELECTOR = "x-selector";

  /** An argument of the queue that identifies its own binding, also after that is deleted. */
  private static final String SOURCE_ID = "x-subscription-source-id";

  private final Link link;
  private final ConnectionUser owner;
  private final Broker broker;
  private final ProtocolQueues queues;
  private final boolean isDurable;
  private final String name;

  SubscriptionQueue(Link link) {
    Amqp10Connection connection = link.session.connection();
    this.link = link;
    this.owner = connection.owner();
    this.broker = connection.context().broker();
    this.queues = connection.context().protocolQueues();
    Terminus source = link.attach.source();
    this.isDurable = source == null || source.durable() != 0;
    List<String> capabilities =
        source == null ? link.attach.desiredCapabilities() : source.capabilities();
    String client =
        has(capabilities, "global") ? "" : Addresses.encode(connection.containerId()) + "/";
    String ofLink = has(capabilities, "shared") ? link.name().split("\\|", 2)[0] : link.name();
    this.name =
        (isDurable ? InternalQueues.AMQP_SUBSCRIPTION : "volatile-subscription/")
            + client
            + Addresses.encode(ofLink);
  }

  private static boolean has(@Nullable List<String> capabilities, String name) {
    return capabilities != null && capabilities.contains(name);
  }

  /** Whether a source is a subscription with a name. */
  static boolean isWanted(Terminus source) {
    return source.durable() != 0 || source.hasCapability("shared");
  }

  String name() {
    return name;
  }

  /** The source of a link that resumes the subscription without saying what it is of. */
  Terminus terminus(QueueDefinition queue) {
    Map<Symbol, Described> filter =
        broker.catalog().bindings(queue).stream()
            .map(binding -> binding.arguments().get(SELECTOR))
            .filter(String.class::isInstance)
            .findFirst()
            .map(selector -> Selector.filter((String) selector))
            .orElse(Map.of());
    return new Terminus(
        Terminus.SOURCE,
        Addresses.ofQueue(name),
        DURABLE,
        "never",
        0,
        false,
        Map.of(),
        "copy",
        filter,
        null,
        null);
  }

  /** Declares and binds the queue, or finds it. */
  void declare(Destination exchange, @Nullable Selector selector, Consumer<QueueDefinition> then) {
    Access access = owner.access();
    access.declareQueue(name, Map.of());
    access.readQueue(name);
    access.bindQueue(name, exchange.exchange(), exchange.routingKey());
    BindingDefinition binding =
        new BindingDefinition(
            owner.vhost(),
            exchange.exchange(),
            true,
            name,
            exchange.routingKey(),
            selector == null ? Map.of() : Map.of(SELECTOR, selector.text()));
    VhostOperations operations = link.operations();
    link.await(
        broker
            .refreshCatalog()
            .thenCompose(done -> deleteOther(binding, operations))
            .thenCompose(
                done -> link.session.connection().queues().declareForProtocol(queueFor(binding)))
            .thenCompose(declared -> queues.bind(binding).thenApply(done -> declared.queue())),
        then);
  }

  /** An operator may have changed the queue's arguments, and a client has no way to name them. */
  private NewQueue queueFor(BindingDefinition binding) {
    QueueDefinition known = broker.catalog().queue(owner.vhost(), name);
    Map<String, Object> arguments = new HashMap<>(known == null ? Map.of() : known.arguments());
    arguments.put(SOURCE_ID, sourceId(binding));
    return new NewQueue(name, isDurable, false, !isDurable, arguments);
  }

  /**
   * JMS lets a subscription replace one of the same name to another topic, or with another
   * selector, unless it is in use.
   */
  private CompletableFuture<?> deleteOther(BindingDefinition wanted, VhostOperations operations) {
    // A link that is going to be refused replaces nothing.
    if (broker.catalog().exchange(wanted.vhost(), wanted.source()) == null) {
      throw RefusedException.noExchange(wanted.source(), wanted.vhost());
    }
    QueueDefinition known = broker.catalog().queue(owner.vhost(), name);
    if (known == null) {
      return CompletableFuture.completedFuture(true);
    }
    List<BindingDefinition> bindings = broker.catalog().bindings(known);
    Object id = known.arguments().get(SOURCE_ID);
    if (id == null) {
      return identify(operations.requireUnlocked(known), bindings, wanted);
    }
    return bindings.contains(wanted) || id.equals(sourceId(wanted))
        ? CompletableFuture.completedFuture(true)
        : delete(operations.requireUnlocked(known));
  }

  /**
   * A queue of an earlier release does not tell its own binding from those of an operator. If that
   * leaves a doubt, its messages stay and the link is refused.
   */
  private CompletableFuture<?> identify(
      QueueDefinition queue, List<BindingDefinition> bindings, BindingDefinition wanted) {
    if (bindings.isEmpty() || bindings.contains(wanted)) {
      Map<String, Object> arguments = new HashMap<>(queue.arguments());
      arguments.put(SOURCE_ID, sourceId(wanted));
      return queues.setArguments(queue, arguments);
    }
    return broker
        .stats(queue.ref())
        .thenCompose(
            stats ->
                stats.messages() == 0
                    ? queues.delete(queue, DeleteCondition.of(true, true))
                    : RefusedException.future(
                        RefusedException.Reason.PRECONDITION_FAILED,
                        ("queue '%s' has messages, and no binding for this source and selector:"
                                + " restore the binding to keep them, or delete the queue")
                            .formatted(name)));
  }

  /** A hash, because a selector can be long. */
  private static String sourceId(BindingDefinition binding) {
    String source =
        "%s/%s/%s"
            .formatted(
                Addresses.encode(binding.source()),
                Addresses.encode(binding.routingKey()),
                binding.arguments().getOrDefault(SELECTOR, ""));
    return UUID.nameUUIDFromBytes(source.getBytes(StandardCharsets.UTF_8)).toString();
  }

  /** The client ends the subscription. */
  CompletableFuture<Long> delete(QueueDefinition queue) {
    return queues.delete(queue, DeleteCondition.of(true, false), owner.name());
  }
}
