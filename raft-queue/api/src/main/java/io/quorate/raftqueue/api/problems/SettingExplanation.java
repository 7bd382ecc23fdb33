package io.quorate.raftqueue.api.problems;

import static io.quorate.raftqueue.api.problems.ExplainedSetting.APPLIES;
import static io.quorate.raftqueue.api.problems.ExplainedSetting.NO_EFFECT;
import static io.quorate.raftqueue.api.problems.ExplainedSetting.OVERRIDDEN;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ExtraRoom;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.catalog.RetryPauses;
import io.quorate.raftqueue.api.catalog.SettingChoice;
import io.quorate.raftqueue.api.catalog.SettingChoice.Given;
import io.quorate.raftqueue.api.catalog.SettingChoice.Loss;
import io.quorate.raftqueue.api.catalog.SettingChoice.Source;
import io.quorate.raftqueue.api.catalog.SettingSources;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Puts into words what {@link SettingSources} has decided for one queue. It chooses no value
 * itself, and reads each number that applies from the queue's {@link QueueSettings}.
 */
final class SettingExplanation {

  /**
   * @param unused null unless the value does less than its author can have meant
   */
  record Entry(ExplainedSetting setting, @Nullable UnusedSetting unused) {}

  /** A declaration can have thousands of arguments. */
  private static final int MAX_UNKNOWN_ARGUMENTS = 100;

  private final QueueDefinition queue;
  private final SettingSources sources;
  private final QueueSettings settings;
  private final SettingRules rules;

  /** What a consumer without a timeout of its own gets. */
  private final long consumerTimeout;

  /**
   * @param nodeTimeoutMs the node's default for consumers; 0 without one
   */
  SettingExplanation(
      Catalog catalog,
      QueueDefinition queue,
      @Nullable PolicyDefinition policy,
      @Nullable PolicyDefinition operator,
      long nodeTimeoutMs) {
    VhostDefinition vhost = catalog.vhost(queue.vhost());
    RetryCounts counts = vhost == null ? RetryCounts.ALL : vhost.retryCounts();
    this.queue = queue;
    this.sources = new SettingSources(queue, policy, operator, counts);
    this.settings = sources.settings();
    this.rules = new SettingRules(catalog, sources, settings);
    this.consumerTimeout = settings.timeoutOfConsumer(0, nodeTimeoutMs, () -> queue);
  }

  /** By name. The type is no setting, and the notes of an application are none either. */
  List<Entry> ofArguments() {
    List<Entry> found = new ArrayList<>();
    int unknown = 0;
    for (Map.Entry<String, Object> argument : new TreeMap<>(queue.userArguments()).entrySet()) {
      String name = argument.getKey();
      Object value = argument.getValue();
      QueueArgument row = QueueArgument.find(name);
      if (row == null) {
        String reason = unknown++ < MAX_UNKNOWN_ARGUMENTS ? rules.whyUnknown(name) : null;
        if (reason != null) {
          found.add(entry(name, Source.ARGUMENT, value, NO_EFFECT, reason, true));
        }
      } else if (row != QueueArgument.TYPE) {
        found.add(explain(row.policyKey(), Source.ARGUMENT, value, rules.whyArgument(row)));
      }
    }
    return found;
  }

  /** By key, without those that are meant for the exchanges that the policy matches too. */
  List<Entry> ofPolicy(boolean isOperator) {
    Source source = isOperator ? Source.OPERATOR_POLICY : Source.POLICY;
    PolicyDefinition policy = policyOf(source);
    if (policy == null) {
      return List.of();
    }
    return new TreeMap<>(policy.settings())
        .entrySet().stream()
            .filter(
                one ->
                    !(one.getKey().equals(PolicyDefinition.ALTERNATE)
                        && policy.appliesTo().equals("all")))
            .map(
                one ->
                    explain(
                        one.getKey(),
                        source,
                        one.getValue(),
                        rules.whyKey(one.getKey(), one.getValue())))
            .toList();
  }

  /**
   * @param whyIdle why the value would do nothing even if it won; null if it would work
   */
  private Entry explain(
      String key, Source source, @Nullable Object value, @Nullable String whyIdle) {
    if (whyIdle != null) {
      return entry(key, source, value, NO_EFFECT, whyIdle, true);
    }
    SettingChoice choice = sources.choose(key);
    for (Loss loss : choice.losses()) {
      if (loss.loser().source() == source) {
        return ofLoser(key, value, loss);
      }
    }
    Given winner = choice.winner();
    return winner != null && winner.source() == source
        ? ofWinner(key, source, value)
        : entry(key, source, value, NO_EFFECT, "the queue does not take it from there", true);
  }

  private Entry ofLoser(String key, @Nullable Object value, Loss loss) {
    Source source = loss.loser().source();
    // An integer has several types.
    boolean isSame = String.valueOf(value).equals(loss.winner().value().toString());
    String rule =
        switch (loss.rule()) {
          case LOWER -> "has a lower limit";
          case FIRST -> "comes first";
          case FIRST_IN_TYPE ->
              "comes first in a " + (queue.isStream() ? "stream" : queue.type() + " queue");
          case OFF -> "turns it off";
        };
    String reason =
        name(loss.winner().source(), key) + (isSame ? " has the same value" : " " + rule);
    boolean capsOwnTimeouts =
        key.equals(QueueArgument.CONSUMER_TIMEOUT.policyKey())
            && source != Source.ARGUMENT
            && value instanceof Number ms
            && ms.longValue() == settings.maxConsumerTimeout();
    if (capsOwnTimeouts) {
      reason += "; it still limits consumers that have a timeout of their own";
    }
    // An operator policy is a cap, which is meant to leave lower limits alone.
    boolean isMeant = isSame || capsOwnTimeouts || source == Source.OPERATOR_POLICY;
    return entry(key, source, value, OVERRIDDEN, reason, !isMeant);
  }

  private Entry ofWinner(String key, Source source, @Nullable Object value) {
    QueueArgument row = QueueArgument.find("x-" + key);
    String partly = row == null ? null : rules.whyOnlyInPart(row, value);
    Long used = row == null ? null : numberInUse(row);
    if (used == null || (value instanceof Number given && given.doubleValue() == used)) {
      String reason = partly == null && row != null ? rules.whyHeld(row) : partly;
      return entry(key, source, value, APPLIES, reason, partly != null);
    } else if (used != QueueSettings.UNLIMITED) {
      String reason =
          (row == QueueArgument.MAX_LENGTH || row == QueueArgument.MAX_LENGTH_BYTES)
                  && !ExtraRoom.of(queue.arguments()).equals(ExtraRoom.NONE)
              ? "a migration has added room to " + value
              : "the queue takes %s for %d".formatted(value, used);
      return entry(key, source, used, APPLIES, reason, false);
    }
    return row == QueueArgument.CONSUMER_TIMEOUT && hasNodeTimeout()
        ? entry(key, source, value, OVERRIDDEN, "it sets no limit, and the node has one", false)
        : entry(key, source, value, APPLIES, "it means no limit", false);
  }

  /** Null for the settings that the queue uses as they are given. */
  private @Nullable Long numberInUse(QueueArgument row) {
    return switch (row) {
      case MESSAGE_TTL -> settings.messageTtl();
      case EXPIRES -> settings.expires();
      case CONSUMER_TIMEOUT -> settings.consumerTimeout();
      case MAX_LENGTH -> settings.maxLength();
      case MAX_LENGTH_BYTES -> settings.maxBytes();
      case DELIVERY_LIMIT -> settings.deliveryLimit();
      case RETRY_MAX -> settings.retryPauses().maxMs();
      case MAX_PRIORITY -> (long) settings.maxPriority();
      case CACHE_SIZE -> settings.cacheSize() == 0 ? QueueSettings.UNLIMITED : settings.cacheSize();
      case CACHE_TTL -> settings.cacheTtl() == 0 ? QueueSettings.UNLIMITED : settings.cacheTtl();
      default -> null;
    };
  }

  private boolean hasNodeTimeout() {
    return !queue.isStream() && consumerTimeout != settings.consumerTimeout();
  }

  /** The values that nobody has given to this queue, as far as they change what it does. */
  List<ExplainedSetting> defaults() {
    RetryPauses pauses = settings.retryPauses();
    boolean limitsDeliveries = settings.deliveryLimit() != QueueSettings.UNLIMITED;
    boolean dropsHead = settings.overflow() == QueueSettings.Overflow.DROP_HEAD;
    return Stream.of(
            ofType(QueueArgument.DELIVERY_LIMIT, limitsDeliveries, settings.deliveryLimit()),
            ofType(QueueArgument.MAX_PRIORITY, settings.maxPriority() > 0, settings.maxPriority()),
            ofType(
                QueueArgument.OVERFLOW,
                dropsHead && settings.limitsLength() && !queue.isStream(),
                "drop-head"),
            ofType(
                QueueArgument.DEAD_LETTER_STRATEGY,
                settings.deadLetterExchange() != null && !settings.keepsDeadLetters(),
                "at-most-once"),
            ofType(QueueArgument.RETRY_JITTER, pauses.jitter() > 0, pauses.jitter()),
            ofType(
                QueueArgument.DEDUPLICATION_HEADER,
                settings.deduplicationHeader() != null,
                settings.deduplicationHeader()),
            limitsDeliveries || !pauses.equals(RetryPauses.NONE)
                ? byDefault("retry-counts", settings.retryCounts().label(), "vhost")
                : null,
            hasNodeTimeout()
                ? byDefault(QueueArgument.CONSUMER_TIMEOUT.policyKey(), consumerTimeout, "node")
                : null)
        .filter(Objects::nonNull)
        .toList();
  }

  private @Nullable ExplainedSetting ofType(
      QueueArgument row, boolean isInUse, @Nullable Object value) {
    return isInUse && sources.choose(row.policyKey()).winner() == null
        ? byDefault(row.policyKey(), value, "queue_type")
        : null;
  }

  private static ExplainedSetting byDefault(String key, @Nullable Object value, String origin) {
    return new ExplainedSetting(key, value, origin, null, APPLIES, null);
  }

  private Entry entry(
      String key,
      Source source,
      @Nullable Object value,
      String state,
      @Nullable String reason,
      boolean isUnused) {
    PolicyDefinition policy = policyOf(source);
    String policyName = policy == null ? null : policy.name();
    boolean lacksPrefix = source == Source.ARGUMENT && !queue.arguments().containsKey(key);
    return new Entry(
        new ExplainedSetting(key, value, originOf(source), policyName, state, reason),
        isUnused && reason != null
            ? new UnusedSetting(lacksPrefix ? "x-" + key : key, policyName, reason)
            : null);
  }

  static String originOf(Source source) {
    return source.name().toLowerCase(Locale.ROOT);
  }

  private @Nullable PolicyDefinition policyOf(Source source) {
    return switch (source) {
      case ARGUMENT -> null;
      case POLICY -> sources.policy();
      case OPERATOR_POLICY -> sources.operator();
    };
  }

  private String name(Source source, String key) {
    PolicyDefinition policy = policyOf(source);
    return policy == null ? "the argument x-" + key : PolicyReach.name(policy);
  }
}
