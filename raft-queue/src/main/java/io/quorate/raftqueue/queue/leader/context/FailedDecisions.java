package io.quorate.raftqueue.queue.leader.context;

import io.quorate.link.v1.ConsumerState;
import io.quorate.link.v1.Request;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Session;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The operations, requests, deliveries, handovers of consumers and timers of queues at which the
 * leaders of one replica have thrown an exception.
 *
 * <p>After an exception the memory of the leader is not reliable, so the leadership begins again
 * and the frontend repeats what it has sent. If that throws too, the cause is the operation, and
 * the next leadership refuses it without looking at it. A client can send new operations that throw
 * without end. So after several exceptions, all operations of that kind for the same queues are
 * refused for a while. For one thread.
 */
public final class FailedDecisions {

  /** Exceptions after which an operation is refused. */
  static final int PER_OPERATION = 2;

  /** Exceptions after which all operations like it are refused. */
  static final int PER_KIND = 3 * PER_OPERATION;

  public static final long REFUSAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Everything is forgotten after this time without an exception. */
  public static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(10);

  private static final int MAX_ENTRIES = 16_384;

  private enum OfLeader {
    DELIVERY,
    HANDOVER,
    TIMER
  }

  /**
   * An operation, a request, the handover of a consumer, or a queue's delivery or timer.
   *
   * @param number the sequence of an operation; the negated id of a request; the id of a consumer;
   *     else the id of the queue
   * @param queueIds the queues that it names
   */
  public record Attempt(Session session, long number, Enum<?> kind, List<Long> queueIds) {

    public static Attempt of(Session session, Operation operation) {
      return new Attempt(
          session,
          operation.getSequence(),
          operation.getKindCase(),
          queuesOf(operation).distinct().toList());
    }

    public static Attempt of(Session session, Request request) {
      List<Long> queueIds = request.getQueueId() == 0 ? List.of() : List.of(request.getQueueId());
      return new Attempt(session, -request.getId(), request.getKindCase(), queueIds);
    }

    public static Attempt ofDelivery(long queueId) {
      return new Attempt(
          Session.getDefaultInstance(), queueId, OfLeader.DELIVERY, List.of(queueId));
    }

    public static Attempt ofHandover(Session session, ConsumerState consumer) {
      return new Attempt(
          session, consumer.getId(), OfLeader.HANDOVER, List.of(consumer.getQueueId()));
    }

    public static Attempt ofTimer(long queueId) {
      return new Attempt(Session.getDefaultInstance(), queueId, OfLeader.TIMER, List.of(queueId));
    }

    private static Stream<Long> queuesOf(Operation operation) {
      return switch (operation.getKindCase()) {
        case ENQUEUE -> operation.getEnqueue().getQueueIdsList().stream();
        case ACK -> Stream.of(operation.getAck().getQueueId());
        case REQUEUE -> Stream.of(operation.getRequeue().getQueueId());
        case APPEND, STORE_OFFSET, RETAIN -> Stream.of(Operations.streamId(operation));
        case TRANSACTION, HOLD -> Operations.parts(operation).stream().flatMap(Attempt::queuesOf);
        default -> Stream.empty();
      };
    }
  }

  private record Identity(Session session, long number, Enum<?> kind) {
    static Identity of(Attempt attempt) {
      return new Identity(attempt.session(), attempt.number(), attempt.kind());
    }
  }

  /** The queues of a wide fanout are too many to keep. */
  private record Kind(Enum<?> kind, int queues, long firstQueueId, int hashOfQueues) {
    static Kind of(Attempt attempt) {
      List<Long> ids = attempt.queueIds();
      return new Kind(attempt.kind(), ids.size(), ids.isEmpty() ? 0 : ids.get(0), ids.hashCode());
    }
  }

  private record Count(int exceptions, long lastNanos) {}

  /** By {@link Identity} and by {@link Kind}, the latest exception last. */
  private final Map<Object, Count> counts = new LinkedHashMap<>();

  private long lastNanos;

  /** Whether nothing is refused, as nearly always. Then nobody has to describe an attempt. */
  public boolean isEmpty() {
    return counts.isEmpty();
  }

  public boolean isRefused(Attempt attempt, long nowNanos) {
    forgetIfCalm(nowNanos);
    Count own = counts.get(Identity.of(attempt));
    Count alike = counts.get(Kind.of(attempt));
    return (own != null && own.exceptions() >= PER_OPERATION)
        || (alike != null
            && alike.exceptions() >= PER_KIND
            && nowNanos - alike.lastNanos() < REFUSAL_NANOS);
  }

  /** Runs a task and counts its exception. Returns false if the task is refused instead. */
  public boolean runUnlessRefused(Attempt attempt, Runnable task, LeaderContext leader) {
    if (!isEmpty() && isRefused(attempt, leader.nanoTime())) {
      return false;
    }
    try {
      task.run();
    } catch (RuntimeException e) {
      add(attempt, e, leader);
    }
    return true;
  }

  /** The leader has thrown an exception at this attempt: its leadership begins again. */
  public void add(Attempt attempt, RuntimeException cause, LeaderContext leader) {
    if (!leader.onException(attempt.queueIds(), cause)) {
      return;
    }
    long nowNanos = leader.nanoTime();
    forgetIfCalm(nowNanos);
    lastNanos = nowNanos;
    count(Identity.of(attempt));
    count(Kind.of(attempt));
  }

  private void count(Object key) {
    Count before = counts.remove(key);
    counts.put(key, new Count(before == null ? 1 : before.exceptions() + 1, lastNanos));
    if (counts.size() > MAX_ENTRIES) {
      counts.remove(counts.keySet().iterator().next());
    }
  }

  private void forgetIfCalm(long nowNanos) {
    if (nowNanos - lastNanos > MEMORY_NANOS) {
      counts.clear();
    }
  }
}
