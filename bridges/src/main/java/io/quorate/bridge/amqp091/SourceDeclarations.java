package io.quorate.bridge.amqp091;

import static io.quorate.bridge.remote.Channels.attempt;
import static io.quorate.bridge.remote.RemoteBroker.knowsTransit;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Connection;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.Source;
import io.quorate.bridge.StreamPlace;
import io.quorate.bridge.TransitNames;
import io.quorate.bridge.remote.RemoteQueue;
import io.quorate.frontend.core.consuming.StreamOptions;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Declares and removes what a bridge needs at a remote source: a queue, a binding, a transit queue.
 */
public final class SourceDeclarations {

  private SourceDeclarations() {}

  /** Declares and binds the queue, so that it collects messages. Completes on the loop. */
  public static CompletableFuture<?> collect(Context context, From from, StreamPlace place) {
    return context
        .connections()
        .call(
            context.network().choose(from.uris()),
            connection -> {
              declare(connection, from);
              return place.mayBeStream() && isStream(connection, from);
            })
        .thenAcceptAsync(place::setStream, context::post);
  }

  static long declare(Connection connection, From from) throws IOException {
    long ready = RemoteEnd.findQueue(connection, from.queue(), from.queueArguments());
    From.Binding binding = from.binding();
    if (binding != null) {
      attempt(
          connection, own -> own.queueBind(from.queue(), binding.exchange(), binding.routingKey()));
    }
    return ready;
  }

  static boolean isStream(Connection connection, From from) throws IOException {
    return new RemoteQueue(connection, from.queue())
        .isStream(from.consumerArguments().containsKey(StreamOptions.OFFSET));
  }

  /** False if the queue cannot have a transit queue, or the user may not declare it. */
  static boolean beginTransit(Connection connection, From from, String name) throws IOException {
    Map<String, Object> arguments = TransitQueue.arguments(from.queue());
    return attempt(
            connection,
            own -> {
              own.queueDeclare(name, true, false, false, arguments);
              return own.queueDelete(TransitNames.endMarker(name));
            },
            AMQP.ACCESS_REFUSED,
            AMQP.PRECONDITION_FAILED)
        != null;
  }

  static void endTransit(Connection connection, String name) throws IOException {
    attempt(
        connection,
        own -> {
          own.queueDeclarePassive(name);
          return own.queueDeclare(TransitNames.endMarker(name), true, false, false, Map.of());
        },
        AMQP.NOT_FOUND,
        AMQP.ACCESS_REFUSED);
  }

  /** Removes what a bridge has declared at its source. */
  public static CompletableFuture<?> remove(
      Context context, BridgeSpec spec, Set<Source.Leftover> what) {
    From from = spec.source();
    From.Binding binding = from.binding();
    if (binding == null && !spec.options().isNumbered()) {
      return CompletableFuture.completedFuture(null);
    }
    return context
        .connections()
        .run(
            context.network().choose(from.uris()),
            connection -> {
              if (binding != null && what.contains(Source.Leftover.QUEUE)) {
                attempt(connection, own -> own.queueDelete(from.queue()));
              } else if (binding != null && what.contains(Source.Leftover.BINDING)) {
                attempt(
                    connection,
                    own -> own.queueUnbind(from.queue(), binding.exchange(), binding.routingKey()));
              }
              if (what.contains(Source.Leftover.TRANSIT) && knowsTransit(connection)) {
                endTransit(connection, TransitNames.name(context.broker(), spec));
              }
            });
  }
}
