package io.quorate.amqp10;

import io.quorate.amqp10.protocol.Terminus;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.message.Addresses;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.Map;
import java.util.function.Consumer;

/** The queue that the address of a link names, whether it exists or not. */
final class NamedQueue {

  private final Link link;
  private final Broker broker;
  private final String vhost;
  private final String name;

  NamedQueue(Link link, String name) {
    this.link = link;
    this.broker = link.session.connection().context().broker();
    this.vhost = link.session.connection().owner().vhost();
    this.name = name;
  }

  String name() {
    return name;
  }

  /** As far as this node knows. Thread-safe. */
  boolean exists() {
    return broker.catalog().queue(vhost, name) != null;
  }

  /**
   * Declares a missing queue if the form of the address asks for that. A queue that exists is taken
   * as it is, and needs no right to configure it.
   */
  void prepare(Terminus node, Runnable then) {
    if (!Addresses.isDeclaring(String.valueOf(node.address())) || exists()) {
      then.run();
      return;
    }
    link.await(
        broker.refreshCatalog().thenApply(done -> true),
        done -> {
          if (exists()) {
            then.run();
          } else {
            declare(then);
          }
        });
  }

  /** Finds it for a link that receives its messages. */
  void read(Terminus source, Consumer<QueueDefinition> then) {
    prepare(source, () -> link.find(link.operations().readableQueue(name), then));
  }

  /** Few clients mark their terminus as durable, although their messages are. */
  private void declare(Runnable then) {
    link.await(
        link.session
            .connection()
            .queues()
            .declare(new NewQueue(name, true, false, false, Map.of()))
            .handle(
                (declared, error) -> {
                  if (error != null && !exists()) { // else another client was faster
                    throw Refusals.of(error);
                  }
                  return true;
                }),
        done -> then.run());
  }
}
