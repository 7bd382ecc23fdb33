package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What the {@link Planner} has decided for one definition.
 *
 * @param definition as the file has it; as the cluster has it if the file lacks it
 * @param before the state that the file's definition meets; null without one
 * @param change what is tried on a copy of the catalog. Null if the step is refused, or if a
 *     binding goes with one of its ends
 * @param obstacle why the step is refused, or why the definition stays different; else empty
 */
record Step(
    Action action,
    Definition definition,
    @Nullable Definition before,
    @Nullable CatalogChange change,
    String obstacle) {

  enum Action {
    /** The cluster has it as the file says. */
    KEEP,
    ADD,
    CHANGE,
    /** A queue or an exchange exists with other properties, and stays as it is. */
    DIFFER,
    REMOVE,
    /** The file contradicts itself. */
    REFUSE
  }

  /**
   * The steps of a stage need those of the earlier stages. All additions precede all removals. An
   * apply sends the {@link FallbackRoutes} before its policies, and the policies of {@link
   * MovedSettings} after its changed queues.
   */
  enum Stage {
    VHOSTS,
    POLICIES,
    EXCHANGES,
    QUEUES,
    BINDINGS,
    /** A new limit makes dead letters at once, and they need their new route. */
    CHANGED_QUEUES,
    USERS,
    /** The catalog keeps the last administrator at each step, so the successors come first. */
    DEMOTED_USERS,
    PARAMETERS,
    REMOVED_BINDINGS,
    /** They precede their queues, so that each has an entry of its own in the trash. */
    REMOVED_EXCHANGES,
    REMOVED_QUEUES,
    REMOVED_POLICIES
  }

  /** A step that sends the definition as it is. */
  static Step of(Action action, Definition definition, @Nullable Definition before) {
    return new Step(action, definition, before, definition.change(), "");
  }

  static Step refusal(Definition definition, String obstacle) {
    return new Step(Action.REFUSE, definition, null, null, obstacle);
  }

  static Step removal(Definition definition, @Nullable CatalogChange change) {
    return new Step(Action.REMOVE, definition, null, change, "");
  }

  /** Whether the cluster gets its change. */
  boolean isSent() {
    return change != null && action != Action.KEEP && action != Action.DIFFER;
  }

  CatalogChange requireChange() {
    return Objects.requireNonNull(change);
  }

  Stage stage() {
    boolean isRemoval = action == Action.REMOVE;
    return switch (definition.kind()) {
      case VHOSTS -> Stage.VHOSTS;
      case POLICIES -> isRemoval ? Stage.REMOVED_POLICIES : Stage.POLICIES;
      case EXCHANGES -> isRemoval ? Stage.REMOVED_EXCHANGES : Stage.EXCHANGES;
      case QUEUES ->
          isRemoval
              ? Stage.REMOVED_QUEUES
              : action == Action.CHANGE ? Stage.CHANGED_QUEUES : Stage.QUEUES;
      case BINDINGS -> isRemoval ? Stage.REMOVED_BINDINGS : Stage.BINDINGS;
      case USERS -> isDemotion() ? Stage.DEMOTED_USERS : Stage.USERS;
      case PARAMETERS -> Stage.PARAMETERS;
    };
  }

  /** Whether a user loses the tag or the password of an administrator. */
  private boolean isDemotion() {
    return before != null
        && before.change() instanceof CatalogChange.PutUser old
        && change instanceof CatalogChange.PutUser put
        && old.user().tags().contains(UserDefinition.ADMINISTRATOR)
        && (!put.user().tags().contains(UserDefinition.ADMINISTRATOR)
            || (old.user().password() != null && put.user().password() == null));
  }
}
