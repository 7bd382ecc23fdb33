package io.quorate.admin.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.definitions.CatalogChanges;
import io.quorate.admin.definitions.Slips;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.problems.EffectiveSettings;
import io.quorate.raftqueue.api.problems.PolicyReach;
import io.quorate.raftqueue.api.problems.Slip;
import io.quorate.raftqueue.api.rights.AnswerPendingException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds and changes policies and operator policies, by the rights of a user. Thread-safe. */
public final class PolicyChanges {

  private final Broker broker;
  private final CatalogChanges changes;
  private final Executor executor;

  PolicyChanges(Broker broker, CatalogChanges changes, Executor executor) {
    this.executor = executor;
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
    return requireAccess(user, policy.vhost(), policy.name(), policy)
        .thenCompose(granted -> changes.by(user).make(new CatalogChange.PutPolicy(policy), isPlan));
  }

  /** Where a policy with a valid pattern applies, or would if it were set. */
  public PolicyReach reachOf(PolicyDefinition policy) {
    return new PolicyReach(broker.catalog(), policy);
  }

  /** As {@link #reachOf}, as far as a user may know of the other policies. */
  public PolicyReach.Summary preview(UserDefinition user, PolicyDefinition policy) {
    return Right.seesPolicies(user)
        ? reachOf(policy).summary()
        : PolicyReach.alone(broker.catalog(), policy);
  }

  /** The name of an exchange's policy; null without one, or if the user may not know it. */
  public @Nullable String nameOf(UserDefinition user, ExchangeDefinition exchange) {
    PolicyDefinition policy = Right.seesPolicies(user) ? broker.catalog().policy(exchange) : null;
    return policy == null ? null : policy.name();
  }

  /** Explains the settings of queues, as far as a user may know of their policies. */
  public EffectiveSettings settingsFor(UserDefinition user) {
    return new EffectiveSettings(broker.catalog(), Right.seesPolicies(user));
  }

  /** What the author of a policy that {@link #put} has accepted should know about it. */
  public List<String> warningsOf(PolicyDefinition policy) {
    return Stream.concat(slipsIn(policy), reachOf(policy).warnings().stream()).toList();
  }

  /** Those of the {@link #warningsOf} that are about the policy's own keys and values. */
  public List<String> doubtsAbout(PolicyDefinition policy) {
    return Stream.concat(slipsIn(policy), reachOf(policy).keysWithoutEffect().stream()).toList();
  }

  private Stream<String> slipsIn(PolicyDefinition policy) {
    return Slips.of(broker.catalog(), new CatalogChange.PutPolicy(policy)).stream().map(Slip::text);
  }

  public CompletableFuture<?> delete(
      UserDefinition user, String vhost, String name, boolean isOperator, boolean isPlan) {
    requireRight(user, vhost, isOperator);
    CatalogChange change = new CatalogChange.DeletePolicy(vhost, name, isOperator);
    return requireAccess(user, vhost, name, null)
        .thenCompose(granted -> changes.by(user).make(change, isPlan));
  }

  /**
   * Checks the permissions for the stored policy of a name, and for its successor. An administrator
   * needs none, as for an import, since it can grant itself all of them.
   */
  private CompletableFuture<?> requireAccess(
      UserDefinition user, String vhost, String name, @Nullable PolicyDefinition next) {
    if (Right.ADMINISTRATOR.isOf(user)) {
      return completedFuture(null);
    }
    Supplier<CompletableFuture<Boolean>> check =
        () -> {
          Access access = Objects.requireNonNull(Access.of(broker.catalog(), user, vhost));
          PolicyDefinition stored = find(vhost, name, false);
          if (stored != null) {
            access.changePolicy(stored);
          }
          if (next != null) {
            access.setPolicy(next);
          }
          return completedFuture(true);
        };
    return broker
        .refreshCatalog()
        .thenComposeAsync(refreshed -> AnswerPendingException.repeat(check, executor), executor);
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
