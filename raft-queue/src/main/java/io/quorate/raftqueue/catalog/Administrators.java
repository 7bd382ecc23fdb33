package io.quorate.raftqueue.catalog;

import io.quorate.log.v1.AdministratorGuard;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.catalog.CommandResult.Refused;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a change of a user after which no administrator can log in. Apply asks here, so that of
 * two concurrent changes the second one sees the first.
 */
final class Administrators {

  private Administrators() {}

  /** The guard for the verdict on a change; null if it has none. */
  static @Nullable AdministratorGuard guard(CatalogChange change) {
    CatalogChange.Guard guard = change instanceof CatalogChange.UserChange c ? c.guard() : null;
    return guard == null
        ? null
        : AdministratorGuard.newBuilder()
            .setHasRoles(guard.hasRoles())
            .setPasswordlessUser(guard.passwordlessUser())
            .build();
  }

  /** Returns null unless the change takes the last administrator away. */
  static @Nullable Refused check(
      CatalogChange.UserChange change,
      @Nullable AdministratorGuard guard,
      Map<String, UserDefinition> users) {
    UserDefinition before = users.get(change.name());
    if (guard == null
        || before == null
        || !canLogIn(before, guard)
        || (change instanceof CatalogChange.PutUser put && canLogIn(put.user(), guard))
        || users.values().stream()
            .anyMatch(other -> !other.name().equals(before.name()) && canLogIn(other, guard))) {
      return null;
    }
    return Refusals.precondition(
        ("user '%s' is the last administrator who can log in: expected another user with the tag"
                + " administrator and a password. Create one first, or force the change of this user")
            .formatted(before.name()));
  }

  private static boolean canLogIn(UserDefinition user, AdministratorGuard guard) {
    return user.tags().contains(UserDefinition.ADMINISTRATOR)
        && (user.password() != null
            || guard.getHasRoles()
            || user.name().equals(guard.getPasswordlessUser()));
  }
}
