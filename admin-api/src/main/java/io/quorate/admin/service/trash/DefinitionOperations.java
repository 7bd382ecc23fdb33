package io.quorate.admin.service.trash;

import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.trash.TrashOperations.RestoreView;
import io.quorate.admin.service.trash.TrashOperations.SavedBindingView;
import io.quorate.admin.service.trash.TrashOperations.TrashEntryView;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.SavedDefinitions;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.trash.DefinitionEntry;
import io.quorate.raftqueue.api.trash.DefinitionEntry.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * The deleted definitions as one user sees them. An entry needs the right that its deletion has
 * needed, and the reader of a queue may see it too.
 */
record DefinitionOperations(Services services, UserDefinition user) {

  private DefinitionEntry.Source source() {
    return services.broker().trash().definitions();
  }

  private boolean isOfDeletedVhost(DefinitionEntry entry) {
    VhostDefinition present = services.catalog().vhost(entry.vhost());
    return present == null || present.id() != entry.vhostId();
  }

  private boolean isForAdministrators(DefinitionEntry entry) {
    return entry.kind() == Kind.VHOST || isOfDeletedVhost(entry);
  }

  private Access access(DefinitionEntry entry) {
    return services.access(Right.asClient(user, entry.vhost()), entry.vhost());
  }

  boolean isVisible(DefinitionEntry entry) {
    if (isForAdministrators(entry)) {
      return Right.ADMINISTRATOR.isOf(user);
    }
    try {
      requireRightToSee(access(entry).ongoing(), entry);
      return true;
    } catch (RefusedException e) {
      return false;
    }
  }

  private static void requireRightToSee(Access access, DefinitionEntry entry) {
    if (entry.kind() == Kind.QUEUE && access.mayReadQueue(entry.name())) {
      access.inspectQueue(entry.name());
    } else {
      requireRightToDelete(access, entry);
    }
  }

  private static void requireRightToDelete(Access access, DefinitionEntry entry) {
    if (entry.kind() == Kind.QUEUE) {
      access.deleteQueue(entry.name());
    } else {
      access.deleteExchange(entry.name());
    }
  }

  /** Unlike a list, this also asks a backend that decides rights. Throws NOT_FOUND. */
  DefinitionEntry get(long number) {
    DefinitionEntry entry = source().find(number);
    if (entry == null || !isVisible(entry)) {
      throw DefinitionEntry.notFound(number);
    } else if (!isForAdministrators(entry)) {
      requireRightToSee(access(entry), entry);
    }
    return entry;
  }

  DefinitionEntry requireRightToChange(DefinitionEntry entry) {
    if (!isForAdministrators(entry)) {
      requireRightToDelete(access(entry), entry);
    }
    return entry;
  }

  CompletableFuture<RestoreView> restore(DefinitionEntry entry, String to) {
    return new DefinitionRestore(services, user, requireRightToChange(entry))
        .run(to)
        .thenApplyAsync(
            account -> {
              if (!entry.isRestored()) {
                new TrashAudit(user).restored(entry);
              }
              DefinitionEntry after =
                  Objects.requireNonNullElse(source().find(entry.number()), entry);
              return new RestoreView(summarize(after), account);
            },
            services.executor());
  }

  TrashEntryView summarize(DefinitionEntry entry) {
    return view(entry, Map.of(), List.of(), List.of());
  }

  TrashEntryView show(DefinitionEntry entry) {
    SavedDefinitions saved = entry.contents().get();
    Map<String, Object> arguments =
        switch (entry.kind()) {
          case QUEUE -> saved.queues().get(0).userArguments();
          case EXCHANGE -> saved.exchanges().get(0).arguments();
          case VHOST -> Map.of();
        };
    return view(entry, arguments, saved.bindings(), nameContents(entry, saved));
  }

  /** Only names, because the value of a parameter can have passwords. */
  private static List<String> nameContents(DefinitionEntry entry, SavedDefinitions saved) {
    List<String> names = new ArrayList<>();
    saved.exchanges().stream()
        .skip(entry.kind() == Kind.EXCHANGE ? 1 : 0)
        .forEach(one -> names.add("exchange '%s' (%s)".formatted(one.name(), one.type())));
    if (entry.kind() == Kind.VHOST) {
      saved.queues().forEach(one -> names.add("queue '%s' (%s)".formatted(one.name(), one.type())));
    }
    saved
        .policies()
        .forEach(
            one ->
                names.add((one.operator() ? "operator policy '" : "policy '") + one.name() + "'"));
    saved.parameters().forEach(one -> names.add("%s '%s'".formatted(one.component(), one.name())));
    saved.users().stream()
        .filter(one -> !one.vhosts().isEmpty())
        .forEach(one -> names.add("permissions of user '%s'".formatted(one.name())));
    return names;
  }

  private TrashEntryView view(
      DefinitionEntry entry,
      Map<String, Object> arguments,
      List<BindingDefinition> bindings,
      List<String> contents) {
    return new TrashEntryView(
        entry.id(),
        entry.kind().label(),
        entry.name(),
        entry.vhost(),
        isOfDeletedVhost(entry),
        entry.kind() == Kind.QUEUE ? entry.name() : "",
        entry.type(),
        entry.cause().label(),
        "",
        "",
        entry.user(),
        entry.timeMs(),
        entry.timeMs(),
        entry.expiresMs(),
        0,
        0,
        0,
        0,
        entry.isRestored() ? "restored" : "kept",
        entry.restoredAs(),
        "",
        arguments,
        bindings.stream().map(SavedBindingView::of).toList(),
        contents);
  }
}
