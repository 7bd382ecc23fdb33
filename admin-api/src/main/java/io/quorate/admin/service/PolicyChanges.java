package io.quorate.admin.service;

import io.quorate.admin.definitions.CatalogChanges;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Finds and changes policies and operator policies, by the rights of a user. Thread-safe. */
public final class PolicyChanges {

  private final Broker broker;
  private final CatalogChanges changes;

  PolicyChanges(Broker broker, CatalogChanges changes) {
    this.broker = broker;
    this.changes = changes;
  }

  public List<PolicyDefinition> visibleTo(UserDefinition user) {
    return broker.catalog().policies().stream()
        .filter(one -> Right.canSee(user, one.vhost()))
        .toList();
  }

  /** Looks in this node's copy of the catalog. */
  public @Nullable PolicyDefinition find(String vhost, String name, boolean isOperator) {
    return broker.catalog().policyNamed(vhost, name, isOperator);
  }

  public CompletableFuture<?> put(UserDefinition user, PolicyDefinition policy, boolean isPlan) {
    requireRight(user, policy.vhost(), policy.operator());
    return changes.by(user).make(new CatalogChange.PutPolicy(policy), isPlan);
  }

  public CompletableFuture<?> delete(
      UserDefinition user, String vhost, String name, boolean isOperator, boolean isPlan) {
    requireRight(user, vhost, isOperator);
    return changes.by(user).make(new CatalogChange.DeletePolicy(vhost, name, isOperator), isPlan);
  }

  /** A policymaker changes the policies of its virtual hosts. Throws ACCESS_REFUSED for others. */
  public static void requireRight(UserDefinition user, String vhost, boolean isOperator) {
    if (!Right.ADMINISTRATOR.isOf(user) && (isOperator || !user.permissions().containsKey(vhost))) {
      throw new RefusedException(
          RefusedException.Reason.ACCESS_REFUSED,
          "user '%s' may not change %s of vhost '%s': expected %s"
              .formatted(
                  user.name(),
                  isOperator ? "operator policies" : "policies",
                  vhost,
                  isOperator ? "the tag administrator" : "permissions in it"));
    }
  }
}
