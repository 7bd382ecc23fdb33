package io.quorate.bridge.migration;

import io.quorate.bridge.Context;
import io.quorate.frontend.message.Addresses;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Copies the queue that a request names in {@code reply-to}, before the request crosses. A server
 * replies within milliseconds, long before the {@link Mirror} would have found a new queue.
 */
final class ReplyQueues implements AutoCloseable {

  private static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final int MAX_REMEMBERED = 10_000;
  private static final CompletableFuture<Long> NOT_NEEDED = CompletableFuture.completedFuture(0L);

  private final RabbitSide rabbit;
  private final QuorateSide quorate;

  /** Each bridge waits for at most one task. */
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(DaemonThreads.named("migration-replies"));

  /** Each completes with the time of its end. */
  private final Map<List<Object>, CompletableFuture<Long>> recent = new HashMap<>();

  ReplyQueues(Context context, Rabbit address) {
    this.rabbit = new RabbitSide(context, address);
    this.quorate = new QuorateSide(context.broker());
  }

  /** Completes when the request can cross. For the thread of the bridges. */
  CompletableFuture<?> declare(String vhost, String replyTo, boolean isPull, Traffic traffic) {
    String name = Objects.requireNonNullElse(Addresses.queue(replyTo), replyTo);
    QueueDefinition local = quorate.broker().catalog().queue(vhost, name);
    boolean isHere = local != null && !quorate.broker().isLost(local.ref());
    if (isHere == isPull || name.isEmpty() || name.startsWith("amq.")) {
      return NOT_NEEDED;
    }
    List<Object> key = List.of(vhost, name, isPull, local == null ? 0L : local.ref().id());
    CompletableFuture<Long> known = recent.get(key);
    long now = System.nanoTime();
    if (known != null
        && !known.isCompletedExceptionally()
        && now - known.getNow(now) < VALID_NANOS) {
      return known;
    }
    if (recent.size() >= MAX_REMEMBERED) {
      recent.clear();
    }
    CompletableFuture<Long> done = new CompletableFuture<>();
    try {
      thread.execute(() -> copy(vhost, name, isPull ? null : local, traffic, done));
    } catch (RejectedExecutionException migrationHasEnded) {
      return NOT_NEEDED;
    }
    recent.put(key, done);
    return done;
  }

  /**
   * @param local null to copy RabbitMQ's queue
   */
  private void copy(
      String vhost,
      String name,
      @Nullable QueueDefinition local,
      Traffic traffic,
      CompletableFuture<Long> done) {
    try {
      Topology.Queue queue = local == null ? rabbit.find(vhost, name) : Topology.Queue.of(local);
      if (queue.isTemporary()) {
        traffic.hasLostReply = true;
      }
      // If both brokers have had a lasting queue, only the mirror knows whether it was deleted.
      if (queue.isShared()
          && !(queue.isLasting()
              && Ledger.has(
                  quorate.broker().catalog(), Ledger.MIRRORED, Ledger.ofQueue(vhost, name)))) {
        (local == null ? quorate : rabbit).declare(vhost, queue.copy());
      }
      done.complete(System.nanoTime());
    } catch (RefusedException e) {
      if (e.reason() == RefusedException.Reason.UNAVAILABLE) {
        done.completeExceptionally(e);
      } else { // it is missing, or the mirror reports it
        done.complete(System.nanoTime());
      }
    } catch (IOException | RuntimeException e) {
      done.completeExceptionally(e);
    }
  }

  @Override
  public synchronized void close() {
    if (!thread.isShutdown()) {
      thread.execute(rabbit::close);
      thread.shutdown();
    }
  }
}
