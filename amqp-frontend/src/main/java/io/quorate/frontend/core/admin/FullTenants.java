package io.quorate.frontend.core.admin;

import io.quorate.frontend.core.routing.Intake.Admitted;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Finds the copies of a repair whose tenants have no room in their targets. A tenant that was full
 * counts as full for the rest of the repair, so that its later messages overtake no earlier one.
 */
final class FullTenants {

  /** Further tenants are forgotten, and asked about again. */
  private static final int MAX_REMEMBERED = 10_000;

  private record Tenant(QueueRef queue, long id) {}

  private final Broker broker;
  private final Executor executor;
  private final Set<Tenant> full = new HashSet<>();

  FullTenants(Broker broker, Executor executor) {
    this.broker = broker;
    this.executor = executor;
  }

  /** Gives the copies that do not fit, if they are all stored in this order. */
  CompletableFuture<Set<Admitted>> excessOf(List<Admitted> copies) {
    Map<Admitted, Tenant> tenants = new HashMap<>();
    Map<QueueRef, Set<Long>> asked = new HashMap<>();
    for (Admitted copy : copies) {
      Tenant tenant = cappedTenantOf(copy);
      if (tenant != null) {
        tenants.put(copy, tenant);
        asked.computeIfAbsent(tenant.queue(), queue -> new HashSet<>()).add(tenant.id());
      }
    }
    Map<Tenant, Long> rooms = new ConcurrentHashMap<>();
    return CompletableFuture.allOf(
            asked.entrySet().stream()
                .map(one -> ask(one.getKey(), one.getValue(), rooms))
                .toArray(CompletableFuture<?>[]::new))
        .thenApplyAsync(
            all -> {
              Set<Admitted> excess = new HashSet<>();
              for (Admitted copy : copies) {
                Tenant tenant = tenants.get(copy);
                if (tenant != null && !takeRoom(tenant, rooms)) {
                  excess.add(copy);
                }
              }
              return excess;
            },
            executor);
  }

  private CompletableFuture<?> ask(QueueRef queue, Set<Long> ids, Map<Tenant, Long> rooms) {
    return broker
        .roomOfTenants(queue, ids)
        .thenAccept(found -> found.forEach((id, room) -> rooms.put(new Tenant(queue, id), room)));
  }

  private boolean takeRoom(Tenant tenant, Map<Tenant, Long> rooms) {
    long room = full.contains(tenant) ? 0 : rooms.getOrDefault(tenant, QueueSettings.UNLIMITED);
    if (room > 0) {
      rooms.put(tenant, room - 1);
    } else if (full.size() < MAX_REMEMBERED) {
      full.add(tenant);
    }
    return room > 0;
  }

  private @Nullable Tenant cappedTenantOf(Admitted copy) {
    QueueRef queue = copy.queues().get(0);
    QueueDefinition target = broker.catalog().queue(queue.id());
    QueueSettings settings =
        target == null ? QueueSettings.NONE : broker.catalog().settings(target);
    TenantSettings tenants = settings.tenants();
    return tenants == null || !settings.limitsTenantLength()
        ? null
        : new Tenant(
            queue, PublishOptions.tenant(tenants.nameOf(copy.message(), BasicFormat::header)));
  }
}
