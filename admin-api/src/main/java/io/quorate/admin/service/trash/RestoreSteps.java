package io.quorate.admin.service.trash;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.Services;
import io.quorate.admin.v1.RestoredDefinitions;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.rights.AnswerPendingException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Declares saved definitions with the rights of one user, and keeps the account. A refused one is
 * skipped, and an existing one stays as it is. Each step can be repeated.
 */
final class RestoreSteps {

  static final int MAX_REASONS = 10;

  private final Services services;
  private final UserDefinition user;
  private final String vhost;
  private final Set<String> reasons = new ConcurrentSkipListSet<>();
  private final AtomicInteger exchanges = new AtomicInteger();
  private final AtomicInteger queues = new AtomicInteger();
  private final AtomicInteger bound = new AtomicInteger();

  RestoreSteps(Services services, UserDefinition user, String vhost) {
    this.services = services;
    this.user = user;
    this.vhost = vhost;
  }

  private VhostOperations operations(@Nullable String connection) {
    return new VhostOperations(services.broker(), services.access(user, vhost), vhost, connection);
  }

  CompletableFuture<?> declareExchanges(List<ExchangeDefinition> saved) {
    return attemptAll(
        saved.stream()
            .filter(one -> services.catalog().exchange(vhost, one.name()) == null)
            .toList(),
        one -> operations(null).declareExchange(one),
        exchanges);
  }

  CompletableFuture<?> declareQueues(List<QueueDefinition> saved) {
    return attemptAll(
        saved.stream().filter(one -> services.catalog().queue(vhost, one.name()) == null).toList(),
        one -> operations(null).putQueue(NewQueue.restored(one, one.name())),
        queues);
  }

  /**
   * @param former the queues as they were. An exclusive one gets its bindings back while the same
   *     connection owns it
   */
  CompletableFuture<?> bind(List<BindingDefinition> saved, List<QueueDefinition> former) {
    Map<String, String> owners =
        former.stream()
            .filter(queue -> queue.owner() != null)
            .collect(
                Collectors.toMap(QueueDefinition::name, queue -> String.valueOf(queue.owner())));
    return attemptAll(saved, one -> operations(owners.get(one.destination())).bind(one), bound);
  }

  void addReason(String reason) {
    reasons.add(reason);
  }

  /**
   * @param bindings how many there were
   */
  RestoredDefinitions.Builder account(int bindings) {
    return RestoredDefinitions.newBuilder()
        .setExchanges(exchanges.get())
        .setQueues(queues.get())
        .setBindings(bound.get())
        .setBindingsSkipped(bindings - bound.get())
        .addAllReasons(reasons.stream().limit(MAX_REASONS).toList());
  }

  private <T> CompletableFuture<?> attemptAll(
      List<T> all, Function<T, CompletableFuture<?>> change, AtomicInteger made) {
    return Batches.run(all, one -> attempt(one, change, made), services.executor());
  }

  private <T> CompletableFuture<?> attempt(
      T definition, Function<T, CompletableFuture<?>> change, AtomicInteger made) {
    return AnswerPendingException.repeat(
            () -> change.apply(definition).thenRun(made::incrementAndGet), services.executor())
        .exceptionallyCompose(
            failure -> {
              if (RefusedException.cause(failure) instanceof RefusedException refusal
                  && refusal.reason() != Reason.UNAVAILABLE) {
                reasons.add(String.valueOf(refusal.getMessage()));
                return completedFuture(null);
              }
              return CompletableFuture.failedFuture(failure);
            });
  }
}
