package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.UserChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.catalog.CommandResult.Refused;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a change of a user leaves an administrator who can log in. The {@link Verdict}
 * names the users on which that rests, so that of two concurrent changes the second one fails.
 */
final class Administrators {

  private Administrators() {}

  /**
   * @param refusal null unless the change takes the last administrator away
   * @param reliedOn the revisions of users, of which one must be unchanged; empty if any may change
   */
  record Finding(@Nullable Refused refusal, Map<String, Long> reliedOn) {
    static final Finding HARMLESS = new Finding(null, Map.of());
  }

  static Finding check(CatalogChange change, Map<String, UserDefinition> users) {
    if (!(change instanceof UserChange ofUser) || ofUser.guard() == null) {
      return Finding.HARMLESS;
    } else if (removesAdministrator(ofUser, users)) {
      Map<String, Long> others = revisionsOfOthers(ofUser, users);
      return new Finding(others.isEmpty() ? refuseLast(ofUser.name()) : null, others);
    } else if (change instanceof CatalogChange.PutUser) {
      return Finding.HARMLESS; // it names the revision that it replaces
    }
    // The user could become the last administrator before its deletion is applied.
    Map<String, Long> revisions = revisionsOfOthers(ofUser, users);
    UserDefinition user = users.get(ofUser.name());
    revisions.put(ofUser.name(), user == null ? UserDefinition.NEW : user.revision());
    return new Finding(null, revisions);
  }

  private static Refused refuseLast(String name) {
    return Refusals.precondition(
        ("user '%s' is the last administrator who can log in: expected another user with the tag"
                + " administrator and a password. Create one first, or force the change of this user")
            .formatted(name));
  }

  private static boolean removesAdministrator(
      UserChange change, Map<String, UserDefinition> users) {
    UserDefinition before = users.get(change.name());
    return before != null
        && canLogIn(before, change)
        && !(change instanceof CatalogChange.PutUser put && canLogIn(put.user(), change));
  }

  private static Map<String, Long> revisionsOfOthers(
      UserChange change, Map<String, UserDefinition> users) {
    Map<String, Long> revisions = new TreeMap<>();
    users.values().stream()
        .filter(other -> !other.name().equals(change.name()) && canLogIn(other, change))
        .forEach(other -> revisions.put(other.name(), other.revision()));
    return revisions;
  }

  /** No user counts for a change without a guard. */
  private static boolean canLogIn(UserDefinition user, UserChange change) {
    CatalogChange.Guard guard = change.guard();
    return guard != null
        && user.tags().contains(UserDefinition.ADMINISTRATOR)
        && (user.password() != null
            || guard.hasRoles()
            || user.name().equals(guard.passwordlessUser()));
  }
}
