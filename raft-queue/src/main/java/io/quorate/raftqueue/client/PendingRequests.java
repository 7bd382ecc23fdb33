package io.quorate.raftqueue.client;

import io.quorate.link.v1.Reply;
import io.quorate.link.v1.Request;
import io.quorate.link.v1.RequestOrBuilder;
import io.quorate.link.v1.Work;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The requests to one shard without a reply, in order, and which of them were not sent yet.
 *
 * <p>Invariant: a request is in {@code requests} while its client waits, or in {@code expired}
 * while the leader may still reply, never in both. {@code purges} counts the purges in {@code
 * requests}.
 *
 * <p>Guarded by the lock of the {@link ShardClient}.
 */
final class PendingRequests {

  /**
   * @param consumer that is active once the leader accepts it, or receives what a get brings
   * @param tick when it was added, in calls of {@link #expire}
   */
  record Pending(
      Request request,
      CompletableFuture<Reply> future,
      @Nullable ClientConsumer consumer,
      long tick) {}

  private final Map<Long, Pending> requests = new LinkedHashMap<>();
  private final ArrayDeque<Request> unsent = new ArrayDeque<>();
  private final Map<Long, Pending> expired = new HashMap<>();

  /** The ids of those of {@link #requests} that are {@link #isNumbered}, in their order. */
  private final Set<Long> numbered = new LinkedHashSet<>();

  private long ticks;
  private int purges;
  private long replies;

  void add(Request request, CompletableFuture<Reply> future, @Nullable ClientConsumer consumer) {
    requests.put(request.getId(), new Pending(request, future, consumer, ticks));
    purges += request.hasPurge() ? 1 : 0;
    if (isNumbered(request)) {
      numbered.add(request.getId());
    }
    unsent.add(request);
  }

  /** Whether the leader may still reply to a request about a queue. */
  boolean anyFor(long queueId) {
    return Stream.concat(requests.values().stream(), expired.values().stream())
        .anyMatch(pending -> pending.request().getQueueId() == queueId);
  }

  // ---- sending

  boolean anyUnsent() {
    return !unsent.isEmpty();
  }

  /** Moves unsent requests into a message. */
  void addTo(Work.Builder work) {
    Request request;
    while ((request = unsent.poll()) != null) {
      work.addRequests(request);
    }
  }

  /** A new leader is known: nothing is sent before this node is attached. */
  void leaderChanged() {
    unsent.clear();
    expired.clear(); // what an earlier leader delivered is requeued by the new one
  }

  /** This node is attached to a new leader, which is sent all requests. */
  void resend() {
    unsent.clear();
    requests.values().forEach(pending -> unsent.add(pending.request()));
  }

  /**
   * The last operation before a pending purge. Later operations wait: a purge removes all messages
   * that it finds, and may have to be sent again.
   */
  long lastBeforePurge() {
    if (purges > 0) {
      for (Pending pending : requests.values()) {
        if (pending.request().hasPurge()) {
          return pending.request().getAfterSequence();
        }
      }
    }
    return Long.MAX_VALUE;
  }

  /** The first purge or deletion without a reply; {@code next} if there is none. */
  long firstNumbered(long next) {
    return numbered.isEmpty() ? next : numbered.iterator().next();
  }

  /** Whether the leader keeps the result of a request, since repeating it would do harm. */
  static boolean isNumbered(RequestOrBuilder request) {
    return request.hasPurge() || request.hasDelete();
  }

  // ---- replies

  boolean isEmpty() {
    return requests.isEmpty();
  }

  /** How many replies have arrived, late ones included. */
  long replies() {
    return replies;
  }

  /** Removes the request that a reply is for; null if its client does not wait any more. */
  @Nullable Pending remove(long id) {
    replies++;
    Pending pending = requests.remove(id);
    if (pending != null) {
      onRemoved(pending);
    }
    return pending;
  }

  @Nullable Pending removeExpired(long id) {
    return expired.remove(id);
  }

  /**
   * Removes and returns the requests that are older than {@code limit} calls of this method. The
   * wait for an outbox has no limit: its transaction is committed, and a client that were told so
   * early could overtake it.
   *
   * @param attached whether there is a leader that may still reply
   */
  List<Pending> expire(long limit, boolean attached) {
    ticks++;
    List<Pending> late =
        requests.values().stream()
            .filter(pending -> ticks - pending.tick() > limit && !pending.request().hasForwarded())
            .toList();
    for (Pending pending : late) {
      long id = pending.request().getId();
      requests.remove(id);
      if (attached && !unsent.remove(pending.request())) {
        expired.put(id, pending);
      }
      onRemoved(pending);
    }
    if (!attached) {
      unsent.clear(); // resend() adds the others
    }
    return late;
  }

  private void onRemoved(Pending removed) {
    numbered.remove(removed.request().getId());
    purges -= removed.request().hasPurge() ? 1 : 0;
  }

  /** The shard has lost the session: refuses all requests. */
  void restart(RefusedException reason, List<Runnable> callbacks) {
    for (Pending pending : requests.values()) {
      callbacks.add(() -> pending.future().completeExceptionally(reason));
    }
    requests.clear();
    unsent.clear();
    numbered.clear();
    purges = 0;
  }

  void close(List<Runnable> callbacks) {
    restart(Refusals.stopping(), callbacks);
  }
}
