package io.quorate.raftqueue.api.problems;

import org.jspecify.annotations.Nullable;

/**
 * An argument or a policy's key that has no effect in a queue.
 *
 * @param policy the name of the policy or the operator policy that has the key; null for an
 *     argument
 * @param reason a clause that follows "because"
 */
public record UnusedSetting(String key, @Nullable String policy, String reason) {

  /** Names the setting as the subject of a sentence. */
  public String subject() {
    return policy == null ? key : "%s of policy '%s'".formatted(key, policy);
  }
}
