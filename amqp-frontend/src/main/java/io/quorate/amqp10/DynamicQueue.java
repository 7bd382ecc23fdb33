package io.quorate.amqp10;

import io.quorate.amqp.Errors;
import io.quorate.amqp10.protocol.ArrayValue;
import io.quorate.amqp10.protocol.Described;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.frontend.core.ConnectionUser;
import io.quorate.frontend.core.QueueDeclarations;
import io.quorate.frontend.core.QueueDeclarations.Declared;
import io.quorate.frontend.message.Addresses;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.DeleteCondition;
import io.quorate.raftqueue.api.QueueDefinition;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive queue in this node's memory that a client wants for one link (specification 3.5.3,
 * dynamic). It is deleted with the link.
 */
final class DynamicQueue {

  /** What clients call such a queue; RabbitMQ has two kinds. */
  private static final List<String> CAPABILITIES =
      List.of("temporary-queue", "rabbitmq:volatile-queue");

  private final Link link;
  private final Terminus wanted;
  private final Broker broker;
  private @Nullable QueueDefinition queue;

  /**
   * @param wanted the client's source or target
   */
  DynamicQueue(Link link, Terminus wanted) {
    this.link = link;
    this.wanted = wanted;
    this.broker = link.session.connection().context().broker();
  }

  /** Declares the queue, and passes its name. */
  void declare(Consumer<String> then) {
    Amqp10Connection connection = link.session.connection();
    ConnectionUser owner = connection.owner();
    String name = connection.context().names().next("amq.dyn-");
    owner.access().declareQueue(name, Map.of());
    CompletableFuture<Declared> declaration =
        new QueueDeclarations(connection.context())
            .declare(
                owner.vhost(), name, false, false, connection.exclusiveQueues().owner(), Map.of());
    connection.exclusiveQueues().onDeclare(declaration);
    link.session
        .events()
        .post(
            declaration,
            (declared, error) ->
                link.run(
                    () -> {
                      if (declared == null) {
                        link.onFailure(Errors.fromBroker(Objects.requireNonNull(error)));
                        return;
                      }
                      queue = declared.queue();
                      if (link.isOpen()) {
                        then.accept(name);
                      } else {
                        delete();
                      }
                    }));
  }

  QueueDefinition queue() {
    return Objects.requireNonNull(queue, "not declared yet");
  }

  /** The client's terminus with the queue's address. */
  Terminus terminus() {
    return new Terminus(
        wanted.descriptor(),
        Addresses.ofQueue(queue().name()),
        0,
        "link-detach",
        0,
        true,
        Map.of(
            new Symbol("lifetime-policy"),
            new Described(new Symbol("amqp:delete-on-close:list"), List.of()),
            new Symbol("supported-dist-modes"),
            ArrayValue.ofSymbols(List.of("move"))),
        wanted.descriptor() == Terminus.SOURCE ? "move" : null,
        Map.of(),
        wanted.outcomes(),
        Link.offered(wanted, CAPABILITIES));
  }

  CompletableFuture<Long> delete() {
    QueueDefinition declared = queue;
    return declared == null
        ? CompletableFuture.completedFuture(0L)
        : broker.delete(declared.ref(), DeleteCondition.NONE);
  }
}
