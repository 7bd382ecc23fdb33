package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.catalog.CommandResult.Refused;
import io.quorate.raftqueue.catalog.routing.Forward;
import io.quorate.raftqueue.pattern.NamePattern;
import io.quorate.raftqueue.pattern.PolicyPatternCost;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What the node that requests a change checks. Replicas must not: an entry has the same result on
 * each version of this product, and of Java.
 */
public final class RequestCheck {

  private RequestCheck() {}

  /**
   * Checks a change.
   *
   * @param transformationProblem what is wrong with a transformation; null if it is valid
   * @throws RefusedException if this version does not support it
   */
  public static void require(
      CatalogChange change, Function<String, @Nullable String> transformationProblem) {
    Refused refused =
        change instanceof CatalogChange.DeclareQueue declare
            ? QueueArguments.checkTransformation(declare, transformationProblem)
            : change instanceof CatalogChange.Bind bind
                ? checkForward(bind.binding())
                : change instanceof CatalogChange.PutPolicy put
                    ? checkPolicy(put.policy(), transformationProblem)
                    : change instanceof CatalogChange.PutUser put
                        ? checkUser(put.user())
                        : change instanceof CatalogChange.PutVhost put
                            ? checkVhost(put.vhost())
                            : null;
    if (refused != null) {
      throw refused.toException();
    }
  }

  private static @Nullable Refused checkForward(BindingDefinition binding) {
    if (binding.toQueue() || !binding.arguments().containsKey(Forward.TEMPLATE)) {
      return null;
    }
    String problem = Forward.problem(binding.arguments().get(Forward.TEMPLATE));
    return problem == null
        ? null
        : Refusals.precondition("invalid arg '" + Forward.TEMPLATE + "' of a binding: " + problem);
  }

  private static @Nullable Refused checkPolicy(
      PolicyDefinition policy, Function<String, @Nullable String> transformationProblem) {
    String cost = PolicyPatternCost.problem(policy.pattern());
    if (cost != null) {
      return Refusals.precondition("invalid policy '" + policy.name() + "': its pattern: " + cost);
    }
    String problem =
        policy.settings().get(QueueArguments.TRANSFORMATION.substring(2)) instanceof String text
            ? transformationProblem.apply(text)
            : null;
    return problem == null
        ? null
        : Refusals.precondition("invalid policy '" + policy.name() + "': transform: " + problem);
  }

  private static @Nullable Refused checkVhost(VhostDefinition vhost) {
    Long body = vhost.limits().get(VhostDefinition.MAX_MESSAGE_BYTES);
    if (body != null && (body < LargeBodies.MAX_INLINE_BYTES || body > LargeBodies.MAX_BYTES)) {
      return Refusals.precondition(
          "invalid limit max-message-bytes of vhost '%s': expected %d to %d, got %d"
              .formatted(vhost.name(), LargeBodies.MAX_INLINE_BYTES, LargeBodies.MAX_BYTES, body));
    }
    String type = vhost.defaultQueueType();
    return type == null || QueueArguments.isDefaultType(type)
        ? checkLimits("vhost", vhost.name(), vhost.limits(), VhostDefinition.LIMITS)
        : Refusals.precondition(
            "invalid default queue type of vhost '%s': expected classic or quorum, got %s"
                .formatted(vhost.name(), type));
  }

  private static @Nullable Refused checkUser(UserDefinition user) {
    for (Permissions permissions : user.permissions().values()) {
      for (NamePattern pattern :
          List.of(permissions.configure(), permissions.write(), permissions.read())) {
        Refused refused = checkPattern(user, pattern.toString());
        if (refused != null) {
          return refused;
        }
      }
    }
    for (String vhost : user.vhosts()) {
      for (Permissions.TopicPermissions topic : user.topics(vhost).values()) {
        Refused refused = checkPattern(user, withoutPlaceholders(topic.write()));
        refused = refused == null ? checkPattern(user, withoutPlaceholders(topic.read())) : refused;
        if (refused != null) {
          return refused;
        }
      }
    }
    return checkLimits("user", user.name(), user.limits(), UserDefinition.LIMITS);
  }

  /** Names replace them, which are no expressions. */
  private static String withoutPlaceholders(String pattern) {
    return pattern.replace("{username}", "x").replace("{vhost}", "x").replace("{client_id}", "x");
  }

  private static @Nullable Refused checkPattern(UserDefinition user, String pattern) {
    String problem = NamePattern.problem(pattern);
    return problem == null
        ? null
        : Refusals.precondition("invalid permissions of user '" + user.name() + "': " + problem);
  }

  private static @Nullable Refused checkLimits(
      String kind, String name, Map<String, Long> limits, List<String> known) {
    for (Map.Entry<String, Long> limit : limits.entrySet()) {
      if (!known.contains(limit.getKey()) || limit.getValue() < 0) {
        return Refusals.precondition(
            "invalid limit of %s '%s': expected one of %s with a number from 0 on, got %s=%d"
                .formatted(kind, name, known, limit.getKey(), limit.getValue()));
      }
    }
    return null;
  }
}
