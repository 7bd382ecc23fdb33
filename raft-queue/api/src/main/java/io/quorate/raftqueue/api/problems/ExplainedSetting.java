package io.quorate.raftqueue.api.problems;

import org.jspecify.annotations.Nullable;

/**
 * One value of a queue's setting, with where it comes from and whether it applies.
 *
 * @param key as in a policy, such as {@code max-length}; an unknown argument keeps its name
 * @param origin {@code argument}, {@code policy} or {@code operator_policy}; for a default {@code
 *     queue_type}, {@code vhost} or {@code node}
 * @param policy the name of the policy or the operator policy that has the value
 * @param state {@link #APPLIES}, {@link #OVERRIDDEN} or {@link #NO_EFFECT}
 * @param reason a clause that says why it does not apply, or what is special about how it applies
 */
public record ExplainedSetting(
    String key,
    @Nullable Object value,
    String origin,
    @Nullable String policy,
    String state,
    @Nullable String reason) {

  public static final String APPLIES = "applies";
  public static final String OVERRIDDEN = "overridden";
  public static final String NO_EFFECT = "no_effect";
}
