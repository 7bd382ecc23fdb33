package io.quorate.admin.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.v1.ListTenantsResponse;
import io.quorate.admin.v1.MessageSelector;
import io.quorate.admin.v1.Tenant;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.stats.QueueTenants;
import java.util.concurrent.CompletableFuture;

/**
 * The largest tenants of a queue, for a user who may read its messages. Refusals are thrown at
 * once, or fail the future.
 */
public record TenantOperations(Services services, UserDefinition user, String vhost, String name) {

  private static final int DEFAULT_LIMIT = 20;

  /**
   * @param limit 0 for the default
   */
  public CompletableFuture<ListTenantsResponse> largest(long limit) {
    if (limit < 0 || limit > QueueTenants.MAX_LISTED) {
      throw new RefusedException(
          RefusedException.Reason.COMMAND_INVALID,
          "invalid limit: expected 1 to %d, got %d".formatted(QueueTenants.MAX_LISTED, limit));
    }
    return services
        .operations(user, vhost, false)
        .readableQueue(name)
        .thenCompose(queue -> ask(queue, limit == 0 ? DEFAULT_LIMIT : (int) limit));
  }

  private CompletableFuture<ListTenantsResponse> ask(QueueDefinition queue, int limit) {
    TenantSettings settings = services.catalog().settings(queue).tenants();
    if (settings == null || queue.isStream()) {
      return completedFuture(ListTenantsResponse.getDefaultInstance());
    }
    return services
        .broker()
        .tenants(queue.ref(), limit)
        .thenApply(
            found ->
                ListTenantsResponse.newBuilder()
                    .setHasKey(true)
                    .setCount(found.count())
                    .addAllTenants(
                        found.largest().stream().map(one -> describe(one, settings)).toList())
                    .build());
  }

  private static Tenant describe(QueueTenants.Tenant one, TenantSettings settings) {
    Tenant.Builder tenant =
        Tenant.newBuilder()
            .setWithoutKey(one.isWithoutKey())
            .setReady(one.ready())
            .setUnacked(one.unacked())
            .setOldestMs(one.oldestMs())
            .setFull(one.isFull());
    String cap = one.heldBy();
    if (cap != null) {
      tenant.setHeldBy(cap);
    }
    String tenantName = one.name();
    if (tenantName != null) {
      tenant.setName(tenantName);
      // The start of a longer name could be the whole name of another tenant.
      if (tenantName.length() < QueueTenants.MAX_NAME_LENGTH) {
        tenant.setSelector(selectorOf(tenantName, settings));
      }
    }
    return tenant.build();
  }

  private static MessageSelector.Builder selectorOf(String tenant, TenantSettings settings) {
    String header = settings.header();
    return header == null
        ? MessageSelector.newBuilder().setRoutingKey(tenant)
        : MessageSelector.newBuilder().setHeader(header).setHeaderValue(tenant);
  }
}
