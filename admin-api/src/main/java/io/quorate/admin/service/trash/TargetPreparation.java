package io.quorate.admin.service.trash;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.RestoredDefinitions;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.SavedDefinitions;
import io.quorate.raftqueue.api.catalog.SavedQueue;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.trash.DefinitionEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Declares and binds the queue that gets saved messages, with the rights of the user who restores
 * them. Each step can be repeated.
 */
final class TargetPreparation {

  record Prepared(QueueDefinition target, RestoredDefinitions definitions) {}

  private final Services services;
  private final SavedQueue saved;
  private final QueueDefinition old;
  private final String vhost;
  private final String name;
  private volatile UserDefinition user;

  /**
   * @param name of the target; empty for that of the queue whose messages these are
   */
  TargetPreparation(Services services, UserDefinition caller, SavedQueue saved, String name) {
    this.services = services;
    this.saved = saved;
    this.old = saved.definition();
    this.vhost = old.vhost();
    this.name = name.isEmpty() ? old.name() : name;
    this.user = Right.asClient(caller, vhost);
  }

  /** The queue that has the target's name now, if any. */
  @Nullable QueueDefinition existing() {
    return services.catalog().queue(vhost, name);
  }

  /**
   * @param bytes what the restore is going to add
   */
  CompletableFuture<Prepared> run(long bytes) {
    return createVhost()
        .thenComposeAsync(
            created -> {
              services.access(user, vhost).fillQueue(name);
              QueueDefinition existing = existing();
              CompletableFuture<QueueDefinition> target =
                  existing == null ? declare() : requireRoom(requireFit(existing), bytes);
              return target.thenComposeAsync(
                  queue -> bind(queue, existing == null), services.executor());
            },
            services.executor());
  }

  /** For a queue that was deleted empty, whose user needs no right to fill it. */
  CompletableFuture<Prepared> runWithoutMessages() {
    QueueDefinition existing = existing();
    return (existing == null ? declare() : completedFuture(requireFit(existing)))
        .thenComposeAsync(queue -> bind(queue, existing == null), services.executor());
  }

  private CompletableFuture<?> createVhost() {
    if (services.catalog().vhost(vhost) != null || !Right.ADMINISTRATOR.isOf(user)) {
      return completedFuture(null);
    }
    return services
        .accounts()
        .putVhost(user, vhost, false, UnaryOperator.identity())
        .thenRun(() -> user = user.withPermissions(vhost, Permissions.ALL));
  }

  private VhostOperations operations() {
    return services.restorations(user, vhost);
  }

  private CompletableFuture<QueueDefinition> declare() {
    return operations()
        .putQueue(NewQueue.restored(old, name))
        .thenCompose(isNew -> services.findQueue(vhost, name))
        .thenApply(this::requireFit);
  }

  private QueueDefinition requireFit(QueueDefinition target) {
    if (!target.ref().replicated()) {
      throw refusal("it is exclusive or transient");
    } else if (!target.has(QueueRole.Rule.MAY_BE_FILLED)) {
      throw refusal("only the broker fills it");
    } else if (target.isStream() != old.isStream()) {
      throw refusal(
          old.isStream() ? "expected a stream, got a queue" : "expected a queue, got a stream");
    }
    return target;
  }

  /**
   * The leader of a queue refuses what does not fit, but that of a stream removes its oldest
   * records.
   */
  private CompletableFuture<QueueDefinition> requireRoom(QueueDefinition target, long bytes) {
    if (!target.isStream() || bytes == 0) {
      return completedFuture(target);
    }
    return services
        .broker()
        .stats(target.ref())
        .thenApply(
            stats -> {
              if (stats.ready() > 0
                  && bytes > services.catalog().settings(target).maxBytes() - stats.bytes()) {
                throw refusal("its limit of bytes would remove the records that it has");
              }
              return target;
            });
  }

  RefusedException refusal(String problem) {
    return new RefusedException(
        Reason.PRECONDITION_FAILED,
        "cannot restore into '%s' in vhost '%s': %s; choose another name"
            .formatted(name, vhost, problem));
  }

  /**
   * A purge has removed no binding. And beside a queue of the old name, a bound target would get a
   * copy of each new message.
   */
  private CompletableFuture<Prepared> bind(QueueDefinition target, boolean isNew) {
    QueueDefinition namesake = services.catalog().queue(vhost, old.name());
    if (namesake != null && (namesake.ref().id() == old.ref().id() || !name.equals(old.name()))) {
      return completedFuture(
          new Prepared(target, RestoredDefinitions.newBuilder().setQueueDeclared(isNew).build()));
    }
    RestoreSteps steps = new RestoreSteps(services, user, vhost);
    List<BindingDefinition> all = new ArrayList<>();
    for (BindingDefinition one : saved.bindings()) {
      all.add(
          new BindingDefinition(
              vhost, one.source(), true, name, one.routingKey(), one.arguments()));
    }
    int lost = saved.bindingCount() - all.size();
    if (lost > 0) {
      steps.addReason("only the first %d bindings were kept".formatted(all.size()));
    }
    SavedDefinitions deleted = findDeletion();
    CompletableFuture<?> sources = completedFuture(null);
    if (deleted != null) {
      sources = steps.declareExchanges(deleted.exchanges());
      deleted.bindings().stream().filter(one -> !one.toQueue()).forEach(all::add);
    }
    return sources
        .thenCompose(done -> steps.bind(all, List.of()))
        .thenApply(
            done ->
                new Prepared(
                    target, steps.account(all.size() + lost).setQueueDeclared(isNew).build()));
  }

  /**
   * It has the auto-delete exchanges that went with the queue. A backup can have the ids of another
   * cluster, so the names count too.
   */
  private @Nullable SavedDefinitions findDeletion() {
    DefinitionEntry entry = services.broker().trash().definitions().ofQueue(old.ref().id());
    return entry != null && entry.vhost().equals(vhost) && entry.name().equals(old.name())
        ? entry.contents().get()
        : null;
  }
}
