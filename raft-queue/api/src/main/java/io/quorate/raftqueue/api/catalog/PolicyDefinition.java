package io.quorate.raftqueue.api.catalog;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Settings for all queues whose name matches. A queue has the policy of the highest priority, and
 * the operator policy of the highest priority; of equals, the first by name.
 *
 * @param operator whether it is an operator policy: it can only lower the limits of others
 * @param pattern a regular expression in the syntax of Perl that is found anywhere in the name
 * @param appliesTo {@code all}, {@code queues}, {@code classic_queues}, {@code quorum_queues},
 *     {@code streams} or {@code exchanges}
 * @param settings values by key, such as {@code message-ttl}
 */
public record PolicyDefinition(
    String vhost,
    String name,
    boolean operator,
    String pattern,
    String appliesTo,
    int priority,
    Map<String, Object> settings) {

  /** How long RabbitMQ 4.3 waits for a consumer whose node is cut off. From level 5 on. */
  public static final String DISCONNECTED_TIMEOUT = "consumer-disconnected-timeout";

  /**
   * Keys of RabbitMQ that are valid and have no effect: they replicate, place or store queues,
   * which Quorate does by its own rules. A policy with such keys alone still keeps those of lower
   * priority from its queues.
   */
  public static final Set<String> WITHOUT_EFFECT =
      Set.of(
          DISCONNECTED_TIMEOUT,
          "ha-mode",
          "ha-params",
          "ha-promote-on-failure",
          "ha-promote-on-shutdown",
          "ha-sync-batch-size",
          "ha-sync-mode",
          "max-in-memory-bytes",
          "max-in-memory-length",
          "queue-leader-locator",
          "queue-master-locator",
          "queue-mode",
          "queue-version",
          "target-group-size");

  /**
   * Keys of RabbitMQ for the tuning of streams, which Quorate does not have. From level 2 on they
   * are valid and have no effect, as those of {@link #WITHOUT_EFFECT}.
   */
  public static final Set<String> OF_MISSING_FEATURES =
      Set.of("initial-cluster-size", "stream-filter-size-bytes", "stream-max-segment-size-bytes");

  /** As in RabbitMQ, a policy with one of these keys applies to no queue but a stream. */
  private static final Set<String> OF_STREAMS_ONLY =
      Set.of("initial-cluster-size", "max-age", "stream-max-segment-size-bytes");

  /**
   * Names the stream that keeps the acked messages of a queue. It is no argument of queues, since
   * who may declare a queue need not be allowed to write to that stream.
   */
  public static final String HISTORY_STREAM = "history-stream";

  /**
   * With false, purges and deletions remove the messages at once. An operator policy can have it
   * too.
   */
  public static final String TRASH = "trash";

  /** Keys of queues that no row of {@link QueueArgument} marks as such. */
  private static final Set<String> OF_QUEUES_ONLY =
      Set.of(
          "ha-mode",
          "ha-params",
          "ha-promote-on-failure",
          "ha-promote-on-shutdown",
          "ha-sync-mode",
          "target-group-size",
          DISCONNECTED_TIMEOUT,
          HISTORY_STREAM);

  /** Names the exchange for unroutable messages. The argument of an exchange has the same name. */
  public static final String ALTERNATE = "alternate-exchange";

  /** The values of {@link #appliesTo}. */
  public static final Set<String> TARGETS =
      Set.of("all", "queues", "classic_queues", "quorum_queues", "streams", "exchanges");

  public static final String UPSTREAM = "federation-upstream";
  public static final String UPSTREAM_SET = "federation-upstream-set";
  public static final String UPSTREAM_PATTERN = "federation-upstream-pattern";

  /** The keys that name the upstreams of exchanges and queues, from level 2 on. */
  public static final List<String> OF_FEDERATION =
      List.of(UPSTREAM, UPSTREAM_SET, UPSTREAM_PATTERN);

  /** The order in which policies are tried. */
  public static final Comparator<PolicyDefinition> ORDER =
      Comparator.comparingInt(PolicyDefinition::priority)
          .reversed()
          .thenComparing(PolicyDefinition::name);

  public PolicyDefinition withSettings(Map<String, Object> others) {
    return new PolicyDefinition(vhost, name, operator, pattern, appliesTo, priority, others);
  }

  /** Whether the value of a key is true or false. */
  public static boolean isBoolean(String key) {
    QueueArgument row = QueueArgument.find("x-" + key);
    return row == null ? key.equals(TRASH) : row.validValues().type() == Boolean.class;
  }

  public static boolean isOfExchanges(String key) {
    return key.equals(ALTERNATE) || OF_FEDERATION.contains(key);
  }

  /** Whether a policy with these keys passes over all classic and quorum queues. */
  public static boolean isForStreams(Set<String> keys) {
    return !Collections.disjoint(keys, OF_STREAMS_ONLY);
  }

  /**
   * Whether it can apply to a queue of a type. As in RabbitMQ, one key that does not fit rules that
   * out: a length limit that is meant for queues must not remove the records of a stream.
   */
  public boolean fits(QueueType type) {
    return type == QueueType.STREAM
        ? settings.keySet().stream().noneMatch(PolicyDefinition::isOfQueuesOnly)
        : !isForStreams(settings.keySet());
  }

  private static boolean isOfQueuesOnly(String key) {
    QueueArgument row = QueueArgument.find("x-" + key);
    return row == null
        ? OF_QUEUES_ONLY.contains(key)
        : row != QueueArgument.VERSION && !row.isOf(QueueType.STREAM);
  }
}
