package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.link.v1.ConsumerState;
import io.quorate.link.v1.Get;
import io.quorate.link.v1.Reply;
import io.quorate.link.v1.Request;
import io.quorate.link.v1.Room;
import io.quorate.link.v1.StatsReply;
import io.quorate.link.v1.TenantHashes;
import io.quorate.link.v1.TenantRoom;
import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.leader.consumers.FrontendSession;
import io.quorate.raftqueue.queue.leader.consumers.PendingGet;
import java.util.List;

/** Answers the requests that are about one classic or quorum queue. */
public final class FifoRequests {

  private FifoRequests() {}

  /** False if the request has to wait. */
  static boolean serve(FifoLeader queue, FrontendSession frontend, Request request) {
    long id = request.getId();
    switch (request.getKindCase()) {
      case CONSUME -> {
        if (request.getConsume().hasMember()) {
          refuseAsNoStream(frontend, id);
          return true;
        }
        if (request.getConsume().getTakesOver() && !queue.subscriptions().endAll()) {
          return false;
        }
        consume(queue, frontend, id, request.getConsume());
      }
      case CANCEL -> cancel(queue, frontend, id, request.getCancel());
      case DRAIN -> {
        if (queue.deliverer.isLoading()) {
          return false; // paged out or held back, and ready all the same
        }
        if (queue.touched && queue.anyCanReceive() && !queue.context.mayDeliver()) {
          return false;
        }
        Consumer consumer = frontend.consumers().get(request.getDrain());
        if (consumer != null && queue.deliverer.delaysDrain(consumer)) {
          return false;
        }
        drain(queue, frontend, id, request.getDrain());
      }
      case GET -> get(queue, frontend, id, request.getGet());
      case REDECLARE -> {
        queue.onRedeclared();
        queue.deliverer.replyWhenSent(frontend, id, queue.statistics().ofQueue());
      }
      case STATS -> {
        QueueStatistics statistics = queue.statistics();
        StatsReply stats =
            request.getStats().getWithConsumers()
                ? statistics.ofConsumers()
                : statistics.inDetail();
        queue.deliverer.replyWhenSent(frontend, id, stats);
      }
      case PEEK -> queue.shared.peeks().add(frontend, id, queue, request.getPeek());
      case PURGE -> {
        return purge(queue, frontend, request);
      }
      case ROOM -> room(queue, frontend, id, request.getRoom());
      case TENANT_ROOM -> roomOfTenants(queue, frontend, id, request.getTenantRoom());
      case LARGEST_TENANTS -> {
        return TenantList.serve(queue, frontend, id, request.getLargestTenants());
      }
      case STREAM, STEP_DOWN -> refuseAsNoStream(frontend, id);
      case DELETE, FORWARDED, LAST_DELIVERIES, TRASH, REMOVALS, LAST_SEQUENCE, KIND_NOT_SET ->
          frontend.refuse(id, Reason.UNAVAILABLE, "request of unknown kind");
    }
    return true;
  }

  private static void room(FifoLeader queue, FrontendSession frontend, long requestId, Room room) {
    if (queue.rules.length.hasRoom(
        queue.settings(), room.getMessages(), room.getBytes(), room.getHasDelayed())) {
      frontend.confirm(requestId);
    } else {
      frontend.refuse(
          requestId,
          Reason.PRECONDITION_FAILED,
          "the transaction had no effect: a queue of another shard is full");
    }
  }

  private static void roomOfTenants(
      FifoLeader queue, FrontendSession frontend, long requestId, TenantHashes tenants) {
    QueueSettings settings = queue.settings();
    TenantRoom.Builder found = TenantRoom.newBuilder();
    for (long tenant : tenants.getHashesList()) {
      found.putMessages(tenant, queue.rules.roomOfTenant(tenant, settings));
    }
    frontend.reply(Reply.newBuilder().setId(requestId).setTenantRoom(found));
  }

  private static void get(FifoLeader queue, FrontendSession frontend, long requestId, Get get) {
    queue.renewLease();
    Consumer earlier = get.getAutoAck() ? null : frontend.consumers().get(get.getConsumer());
    if (earlier != null && frontend.unackedLimit.isReachedBy(earlier)) {
      // Its client cannot ack while it waits, and "empty" would not be true.
      frontend.refuse(
          requestId,
          Reason.PRECONDITION_FAILED,
          "too many unacknowledged messages in the shard of this queue: acknowledge some before the"
              + " next get");
    } else {
      queue.deliverer.addGet(
          new PendingGet(frontend, requestId, get.getConsumer(), get.getAutoAck()));
    }
  }

  private static void refuseAsNoStream(FrontendSession frontend, long requestId) {
    RefusedException refusal = RefusedException.noStream();
    frontend.refuse(requestId, refusal.reason(), String.valueOf(refusal.getMessage()));
  }

  private static void consume(
      FifoLeader queue, FrontendSession frontend, long requestId, ConsumerState state) {
    if (queue.consumers().anyExclusive()
        || (state.getExclusive()
            && (queue.consumers().anyActive() || !queue.dispatch().allowsExclusive()))) {
      frontend.refuse(requestId, Reason.ACCESS_REFUSED, "queue in exclusive use");
      return;
    }
    Consumer consumer = new Consumer(frontend, state);
    frontend.consumers().add(consumer);
    queue.consumers().add(consumer);
    queue.rules.consumerTimeout.watch(consumer);
    queue.touch();
    frontend.confirm(requestId);
  }

  private static void cancel(
      FifoLeader queue, FrontendSession frontend, long requestId, long consumerId) {
    Consumer consumer = frontend.consumers().remove(consumerId);
    if (consumer == null) {
      queue.deliverer.cancelAgain(frontend, consumerId, requestId);
    } else {
      consumer.cancelled = true;
      queue.subscriptions().remove(consumer);
      queue.deliverer.confirmWhenSent(consumer, requestId);
    }
  }

  /** What is ready was delivered: takes back the credit that is left. */
  private static void drain(
      FifoLeader queue, FrontendSession frontend, long requestId, long consumerId) {
    Consumer consumer = frontend.consumers().get(consumerId);
    if (consumer == null) {
      frontend.confirmLast(requestId);
    } else {
      consumer.drainUntilNanos = null;
      consumer.credit = 0;
      queue.deliverer.confirmWhenSent(consumer, requestId);
    }
  }

  /** False if the request has to wait: the session has its result when the purge is applied. */
  private static boolean purge(FifoLeader queue, FrontendSession frontend, Request request) {
    QueueState state = queue.state();
    if (state == null || state.messages().count() == 0) {
      frontend.reply(Reply.newBuilder().setId(request.getId()).setPurged(0));
      return true;
    }
    Operation purge =
        queue.removals.decide(
            Removals.Reason.PURGED,
            new Removals.ByRequest(frontend, request),
            List.of(),
            queue.beginTurn(false));
    if (!queue.removals.fits(purge)) {
      frontend.refuse(
          request.getId(),
          Reason.PRECONDITION_FAILED,
          "too many unacknowledged messages for a purge, which has to list all %d: acknowledge some, or close their consumers"
              .formatted(queue.states.unacked().count()));
      return true;
    }
    queue.context.append(null, purge);
    return false;
  }
}
