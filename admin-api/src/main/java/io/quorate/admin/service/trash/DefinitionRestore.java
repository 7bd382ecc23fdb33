package io.quorate.admin.service.trash;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.RestoredDefinitions;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.SavedDefinitions;
import io.quorate.raftqueue.api.catalog.SavedQueue;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.trash.DefinitionEntry;
import io.quorate.raftqueue.api.trash.DefinitionEntry.Kind;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Returns a deleted queue, exchange or virtual host. The entry counts as restored only when nothing
 * was skipped, so that a later restore can add the rest.
 */
record DefinitionRestore(Services services, UserDefinition user, DefinitionEntry entry) {

  /**
   * @param to empty for the old name
   */
  CompletableFuture<RestoredDefinitions> run(String to) {
    String name = to.isEmpty() ? entry.name() : to;
    boolean hasVhost = services.catalog().vhost(entry.vhost()) != null;
    if (entry.kind() != Kind.QUEUE && !name.equals(entry.name())) {
      throw refusal("only a queue can return under another name");
    } else if (entry.isRestored() && !to.isEmpty() && !to.equals(entry.restoredAs())) {
      throw refusal("it has returned as '%s'".formatted(entry.restoredAs()));
    } else if (entry.isRestored()) {
      return completedFuture(RestoredDefinitions.getDefaultInstance());
    } else if (entry.kind() != Kind.VHOST && !hasVhost) {
      throw refusal("vhost '%s' was deleted; restore or add it first".formatted(entry.vhost()));
    }
    SavedDefinitions saved = entry.contents().get();
    return switch (entry.kind()) {
      case QUEUE -> markIfWhole(restoreQueue(saved, name), saved, name);
      case EXCHANGE -> markIfWhole(restoreExchange(saved), saved, name);
      case VHOST -> hasVhost ? fillLaterVhost(saved) : restoreVhost(saved);
    };
  }

  private RefusedException refusal(String problem) {
    return new RefusedException(
        Reason.PRECONDITION_FAILED,
        "cannot restore entry %s of %s '%s': %s"
            .formatted(entry.id(), entry.kind().label(), entry.name(), problem));
  }

  private CompletableFuture<RestoredDefinitions> markIfWhole(
      CompletableFuture<RestoredDefinitions> restore, SavedDefinitions saved, String name) {
    return restore.thenCompose(
        account ->
            account.getBindings() < saved.bindings().size()
                ? completedFuture(account)
                : change(new CatalogChange.MarkRestored(entry.number(), name))
                    .thenApply(marked -> account));
  }

  private CompletableFuture<?> change(CatalogChange change) {
    return services.changes().by(user).make(change, false);
  }

  private CompletableFuture<RestoredDefinitions> restoreQueue(SavedDefinitions saved, String name) {
    List<BindingDefinition> own =
        saved.bindings().stream().filter(BindingDefinition::toQueue).toList();
    return new TargetPreparation(
            services, user, new SavedQueue(saved.queues().get(0), own, own.size()), name)
        .runWithoutMessages()
        .thenApply(TargetPreparation.Prepared::definitions);
  }

  private CompletableFuture<RestoredDefinitions> restoreExchange(SavedDefinitions saved) {
    UserDefinition client = Right.asClient(user, entry.vhost());
    ExchangeDefinition exchange = saved.exchanges().get(0);
    boolean isNew = services.catalog().exchange(entry.vhost(), entry.name()) == null;
    CompletableFuture<?> declared =
        isNew
            ? services.restorations(client, entry.vhost()).declareExchange(exchange)
            : completedFuture(null);
    RestoreSteps steps = new RestoreSteps(services, client, entry.vhost());
    return declared
        .thenCompose(done -> steps.declareExchanges(saved.exchanges()))
        .thenCompose(done -> steps.bind(saved.bindings(), saved.queues()))
        .thenApply(
            done -> {
              RestoredDefinitions.Builder account = steps.account(saved.bindings().size());
              return account.setExchanges(account.getExchanges() + (isNew ? 1 : 0)).build();
            });
  }

  private CompletableFuture<RestoredDefinitions> restoreVhost(SavedDefinitions saved) {
    return change(new CatalogChange.RestoreVhost(entry.number()))
        .thenApplyAsync(done -> accountOfVhost(saved), services.executor());
  }

  private RestoredDefinitions accountOfVhost(SavedDefinitions saved) {
    RestoredDefinitions.Builder account =
        RestoredDefinitions.newBuilder()
            .setExchanges(saved.exchanges().size())
            .setQueues(saved.queues().size())
            .setBindings(saved.bindings().size())
            .setPolicies(saved.policies().size());
    for (UserDefinition former : saved.users()) {
      if (!SavedDefinitions.isSameUser(former, services.catalog().user(former.name()))) {
        addReason(
            account,
            "user '%s' was deleted, so its permissions have not returned".formatted(former.name()));
      } else if (!former.vhosts().isEmpty()) {
        account.setUsers(account.getUsers() + 1);
      }
    }
    for (ParameterDefinition one : saved.parameters()) {
      if (services.catalog().parameter(one.vhost(), one.component(), one.name()) == null) {
        addReason(
            account,
            "%s '%s' has not returned, because it had the rights of the former user '%s'"
                .formatted(one.component(), one.name(), one.user()));
      } else {
        account.setParameters(account.getParameters() + 1);
      }
    }
    return account.build();
  }

  private static void addReason(RestoredDefinitions.Builder account, String reason) {
    if (account.getReasonsCount() < RestoreSteps.MAX_REASONS) {
      account.addReasons(reason);
    }
  }

  /**
   * A later virtual host of the name can belong to others. Old permissions and shovels would reach
   * their messages, and old policies could remove them.
   */
  private CompletableFuture<RestoredDefinitions> fillLaterVhost(SavedDefinitions saved) {
    RestoreSteps steps =
        new RestoreSteps(
            services, user.withPermissions(entry.vhost(), Permissions.ALL), entry.vhost());
    return steps
        .declareExchanges(saved.exchanges())
        .thenCompose(done -> steps.declareQueues(saved.queues()))
        .thenCompose(done -> steps.bind(saved.bindings(), List.of()))
        .thenApply(
            done ->
                steps
                    .account(saved.bindings().size())
                    .addReasons(
                        "a later vhost '%s' exists, and keeps its own settings, policies, permissions and parameters; the old ones return only while no vhost has that name"
                            .formatted(entry.vhost()))
                    .build());
  }
}
