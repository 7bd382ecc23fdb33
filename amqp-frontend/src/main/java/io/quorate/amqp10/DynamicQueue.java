package io.quorate.amqp10;

import io.quorate.amqp10.protocol.ArrayValue;
import io.quorate.amqp10.protocol.Described;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.connection.NameGenerator;
import io.quorate.frontend.core.connection.ReplyQueues;
import io.quorate.frontend.message.Addresses;
import io.quorate.raftqueue.api.access.QueueDeclarations.Declared;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.message.DeleteCondition;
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

  /** The capability with which a client asks for RabbitMQ's direct reply-to. */
  private static final String FOR_REPLIES = "rabbitmq:volatile-queue";

  /** What clients call such a queue; RabbitMQ has two kinds. */
  private static final List<String> CAPABILITIES = List.of("temporary-queue", FOR_REPLIES);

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

  /** Whether it is for direct reply-to, which needs no rights. */
  boolean isForReplies() {
    return wanted.dynamic()
        && wanted.descriptor() == Terminus.SOURCE
        && wanted.hasCapability(FOR_REPLIES);
  }

  /** Declares the queue, and passes its name. */
  void declare(Consumer<String> then) {
    Amqp10Connection connection = link.session.connection();
    NameGenerator names = connection.context().names();
    String name = isForReplies() ? ReplyQueues.newName(names) : names.next("amq.dyn-");
    NewQueue wish = new NewQueue(name, false, true, false, Map.of());
    CompletableFuture<Declared> declaration =
        isForReplies()
            ? connection.queues().declareForProtocol(wish)
            : connection.queues().declareServerNamed(wish);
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
