package io.quorate.raftqueue.api.catalog;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All that one deletion has removed from the catalog. A deleted queue or exchange is the first one
 * of its list, and further exchanges are the auto-delete ones that went with it.
 *
 * @param vhost null unless a virtual host was deleted
 * @param queues of a deleted exchange, the exclusive queues that were bound to it
 * @param parameters their values can have passwords
 * @param users those with permissions or parameters in a deleted virtual host. They have only their
 *     names, their ids and these permissions
 */
public record SavedDefinitions(
    @Nullable VhostDefinition vhost,
    List<ExchangeDefinition> exchanges,
    List<QueueDefinition> queues,
    List<BindingDefinition> bindings,
    List<PolicyDefinition> policies,
    List<ParameterDefinition> parameters,
    List<UserDefinition> users) {

  /** A later user of the same name is another one. */
  public static boolean isSameUser(UserDefinition former, @Nullable UserDefinition present) {
    return present != null && present.id() == former.id();
  }

  /**
   * Whether the name of a parameter's user still means whom it meant. Its bridges have that user's
   * rights.
   *
   * @param present the user who has that name now
   */
  public boolean hasSameUser(ParameterDefinition parameter, @Nullable UserDefinition present) {
    return users.stream()
        .filter(former -> former.name().equals(parameter.user()))
        .findFirst()
        .map(former -> isSameUser(former, present))
        .orElse(present == null);
  }
}
