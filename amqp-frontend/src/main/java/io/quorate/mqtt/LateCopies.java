package io.quorate.mqtt;

import io.quorate.frontend.core.connection.ProtocolQueues;
import io.quorate.frontend.message.MqttFormat;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.RetainedExchange;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Sends the retained messages of one publisher to sessions that subscribed while they were on their
 * way. A subscriber binds and then reads; a publisher stores and then routes again. So one of them
 * sees the other, however long either is held up. {@link CopyCheck} drops what both saw.
 * Thread-safe: the publisher's connection may have ended by then.
 */
final class LateCopies {

  private final Catalog catalog;
  private final ProtocolQueues sessions;
  private final String vhost;

  /** The queues that have the last retained message of a topic or a newer one, while in flight. */
  private final Map<String, Set<QueueRef>> served = new HashMap<>(0);

  LateCopies(Catalog catalog, ProtocolQueues sessions, String vhost) {
    this.catalog = catalog;
    this.sessions = sessions;
    this.vhost = vhost;
  }

  /** Call before a message that is not retained is sent. */
  synchronized void onPlain(Message message, List<QueueRef> queues) {
    Set<QueueRef> known = served.get(message.getRoutingKey());
    if (known != null) {
      known.addAll(queues);
    }
  }

  /** Call before a retained message is sent, and send it with the result in place of "then". */
  synchronized Completion onRetained(Message message, List<QueueRef> queues, Completion then) {
    Set<QueueRef> own = new HashSet<>(queues);
    served.put(message.getRoutingKey(), own);
    return outcome -> onStored(message, own, outcome, then);
  }

  @SuppressWarnings("ReferenceEquality") // the set of a later message can be equal
  private synchronized void onStored(
      Message message, Set<QueueRef> own, Outcome outcome, Completion then) {
    List<QueueRef> missed = List.of();
    if (served.get(message.getRoutingKey()) == own) {
      served.remove(message.getRoutingKey());
      Map<String, Object> headers = MqttFormat.headers(message);
      missed =
          RetainedExchange.sessionsBeyond(
              own, catalog, vhost, MqttFormat.routingKey(message), () -> headers);
    }
    if (missed.isEmpty() || outcome == Outcome.UNKNOWN) {
      then.done(outcome);
    } else {
      sessions.store(
          MqttFormat.lateCopy(message),
          missed,
          late -> then.done(late == Outcome.UNKNOWN || late == Outcome.REJECTED ? late : outcome));
    }
  }
}
