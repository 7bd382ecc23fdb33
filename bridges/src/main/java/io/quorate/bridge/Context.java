package io.quorate.bridge;

import io.netty.channel.EventLoop;
import io.quorate.bridge.net.Network;
import io.quorate.bridge.remote.Connections;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.routing.Intake;
import io.quorate.frontend.core.routing.Purpose;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.stats.Client;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;

/**
 * What the bridges of a node share. Thread-safe.
 *
 * @param loop the one thread of all transfers, and of the sockets of their connections
 * @param leads whether this node leads a group; -1 is the catalog
 * @param windowBytes of messages that one bridge may have from its source
 * @param replan makes the planners plan again soon
 */
public record Context(
    FrontendContext frontend,
    EventLoop loop,
    Network network,
    Connections connections,
    Bridges bridges,
    IntPredicate leads,
    LongSupplier windowBytes,
    Runnable replan) {

  public Broker broker() {
    return frontend.broker();
  }

  /** A bridge as a client of a virtual host. */
  public Client client(BridgeSpec.Key bridge, String vhost) {
    return Client.of(broker().catalog(), vhost, bridge.kind(), bridge.name());
  }

  public Intake intake(BridgeSpec.Key bridge, String vhost, Purpose purpose) {
    return new Intake(broker(), frontend.settings(), client(bridge, vhost), purpose);
  }

  /** Whether the addresses of two sources lead to one broker, which its cluster name tells. */
  public CompletableFuture<Boolean> isSameBroker(From one, From other) {
    return brokerName(one).thenCombine(brokerName(other), String::equals);
  }

  private CompletableFuture<String> brokerName(From of) {
    if (of.isLocal()) {
      return CompletableFuture.completedFuture(broker().clusterName());
    }
    return connections.call(
        network.choose(of.uris()),
        connection -> String.valueOf(connection.getServerProperties().get("cluster_name")));
  }

  /** Runs a task on the loop, unless the node has stopped. */
  public void post(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException stopped) {
      // The broker and the remote brokers take back what the bridges had.
    }
  }

  /** Passes the result of a future, or the reason of its failure, to the loop. */
  public <T> void then(CompletableFuture<T> future, Consumer<T> done, Consumer<String> failed) {
    future.whenComplete(
        (result, error) ->
            post(
                () -> {
                  if (error == null) {
                    done.accept(result);
                  } else {
                    failed.accept(reason(error));
                  }
                }));
  }

  /** The text of a failure for the status. */
  public static String reason(Throwable error) {
    Throwable cause = RefusedException.cause(error);
    return cause.getMessage() == null ? cause.toString() : cause.getMessage();
  }
}
