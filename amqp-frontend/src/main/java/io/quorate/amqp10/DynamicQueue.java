package io.quorate.amqp10;

import io.quorate.amqp10.protocol.ArrayValue;
import io.quorate.amqp10.protocol.Described;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.message.Addresses;
import io.quorate.raftqueue.api.DeleteCondition;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.access.QueueDeclarations.Declared;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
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
  private @Nullable QueueDefinition queue;

  /**
   * @param wanted the client's source or target
   */
  DynamicQueue(Link link, Terminus wanted) {
    this.link = link;
    this.wanted = wanted;
  }

  /** Declares the queue, and passes its name. */
  void declare(Consumer<String> then) {
    Amqp10Connection connection = link.session.connection();
    String name = connection.context().names().next("amq.dyn-");
    CompletableFuture<Declared> declaration =
        connection.queues().declareServerNamed(new NewQueue(name, false, true, false, Map.of()));
    link.session
        .events()
        .post(
            declaration,
            (declared, error) ->
                link.run(
                    () -> {
                      if (declared == null) {
                        link.onFailure(Refusals.of(error));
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
        : link.session
            .connection()
            .context()
            .protocolQueues()
            .delete(declared, DeleteCondition.NONE);
  }
}
