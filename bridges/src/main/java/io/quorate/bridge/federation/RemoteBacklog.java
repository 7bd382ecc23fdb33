package io.quorate.bridge.federation;

import static io.quorate.bridge.remote.Channels.attempt;
import static io.quorate.bridge.remote.RemoteBroker.knowsTransit;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Connection;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.Source.Leftover;
import io.quorate.bridge.TransitNames;
import io.quorate.bridge.amqp091.SourceDeclarations;
import io.quorate.bridge.remote.Connections;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A {@link Backlog} in another broker. In a Quorate, a part of it can be in a transit queue. */
final class RemoteBacklog implements Backlog {

  private final Context context;
  private final ExchangeLink link;
  private final BridgeSpec spec;

  RemoteBacklog(Context context, ExchangeLink link) {
    this.context = context;
    this.link = link;
    this.spec = link.toSpec();
  }

  @Override
  public CompletableFuture<?> stopInflow() {
    return call(
        connection -> {
          try (Declarer declarer = new Declarer(connection)) {
            new Buffer(link).stopInflow(declarer);
          }
          return true;
        });
  }

  @Override
  public CompletableFuture<State> state() {
    return call(
        connection -> {
          AMQP.Queue.DeclareOk queue = findQueue(connection);
          if (queue == null) {
            return State.GONE;
          } else if (queue.getMessageCount() > 0) {
            return State.FILLED;
          }
          AMQP.Queue.DeclareOk transit =
              spec.options().isNumbered() ? findTransit(connection) : null;
          return transit != null && transit.getMessageCount() > 0 ? State.FILLED : State.EMPTY;
        });
  }

  @Override
  public CompletableFuture<State> deleteIfEmpty() {
    return SourceDeclarations.remove(context, spec, Set.of(Leftover.TRANSIT))
        .thenComposeAsync(ended -> call(this::deleteIfEmpty), context::post);
  }

  private State deleteIfEmpty(Connection connection) throws IOException {
    if (findTransit(connection) != null) {
      return State.EMPTY; // it is gone when it has returned its messages
    }
    AMQP.Queue.DeclareOk queue = findQueue(connection);
    if (queue == null) {
      return State.GONE;
    } else if (queue.getMessageCount() > 0) {
      return State.FILLED;
    } else if (queue.getConsumerCount() > 0) {
      return State.EMPTY;
    }
    // RabbitMQ closes the shared connection if the deletion of a quorum queue has a condition.
    boolean hasConditions = knowsTransit(connection);
    return attempt(
                connection,
                own -> own.queueDelete(link.bufferName(), hasConditions, hasConditions),
                AMQP.PRECONDITION_FAILED)
            == null
        ? State.EMPTY
        : State.GONE;
  }

  private AMQP.Queue.@Nullable DeclareOk findQueue(Connection connection) throws IOException {
    return attempt(connection, own -> own.queueDeclarePassive(link.bufferName()), AMQP.NOT_FOUND);
  }

  private AMQP.Queue.@Nullable DeclareOk findTransit(Connection connection) throws IOException {
    String name = TransitNames.name(context.broker(), spec);
    return knowsTransit(connection)
        ? attempt(
            connection, own -> own.queueDeclarePassive(name), AMQP.NOT_FOUND, AMQP.ACCESS_REFUSED)
        : null;
  }

  private <T> CompletableFuture<T> call(Connections.Task<T> task) {
    return context.connections().call(context.network().choose(link.upstream().uris()), task);
  }
}
