package io.quorate.raftqueue.api.problems;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.FieldValues;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.QueueType;
import io.quorate.raftqueue.api.catalog.RestoreHold;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.catalog.RetryPauses;
import io.quorate.raftqueue.api.catalog.SettingSources;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.settings.Suggestions;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Says why an argument or a policy's key would do nothing in one queue, even without a rival. */
final class SettingRules {

  private static final String ONLY_RABBITMQ = "it only tunes RabbitMQ";

  private static final List<String> LABELS =
      Arrays.stream(QueueArgument.values()).map(QueueArgument::label).toList();

  /** A migration and federation mark their queues with arguments that begin so. */
  private static final List<String> OWN_MARKS = List.of("x-migration-", "x-internal-");

  private static final Set<String> OF_POLICIES_ONLY =
      Set.of(PolicyDefinition.HISTORY_STREAM, PolicyDefinition.TRASH);

  private final Catalog catalog;
  private final QueueDefinition queue;
  private final SettingSources sources;
  private final QueueSettings settings;

  /** The part of {@link #settings} that the feature level allows. */
  private final QueueSettings inForce;

  SettingRules(Catalog catalog, SettingSources sources, QueueSettings settings) {
    this.catalog = catalog;
    this.queue = sources.queue();
    this.sources = sources;
    this.settings = settings;
    this.inForce = settings.atLevel(catalog.membership().level());
  }

  // ---- names

  /** An application may keep notes of its own in arguments whose names lack the {@code x-}. */
  @Nullable String whyUnknown(String name) {
    if (queue.role() != QueueRole.ORDINARY || OWN_MARKS.stream().anyMatch(name::startsWith)) {
      return null;
    }
    String plain = name.toLowerCase(Locale.ROOT).replace('_', '-');
    boolean hasPrefix = plain.startsWith("x-");
    String key = hasPrefix ? plain.substring(2) : plain;
    if (isTuning(key)) {
      return ONLY_RABBITMQ;
    } else if (OF_POLICIES_ONLY.contains(key)) {
      return "only a policy can set " + key;
    }
    String unknown = "queues have no such argument";
    return Suggestions.nearest("x-" + key, LABELS)
        .map(label -> "%s (did you mean %s?)".formatted(unknown, label))
        .orElse(hasPrefix ? unknown : null);
  }

  private static boolean isTuning(String key) {
    return PolicyDefinition.WITHOUT_EFFECT.contains(key)
        || PolicyDefinition.OF_MISSING_FEATURES.contains(key);
  }

  @Nullable String whyKey(String key, Object value) {
    if (isTuning(key)) {
      return ONLY_RABBITMQ;
    } else if (key.equals(PolicyDefinition.ALTERNATE)) {
      return "only exchanges have it";
    } else if (key.equals(PolicyDefinition.HISTORY_STREAM)) {
      QueueDefinition stream = catalog.queue(queue.vhost(), String.valueOf(value));
      return stream != null && stream.isStream() ? null : "there is no stream '" + value + "'";
    }
    QueueArgument row = QueueArgument.find("x-" + key);
    return row == null ? null : whyNotInForce(row, value);
  }

  // ---- values

  @Nullable String whyArgument(QueueArgument row) {
    Object value = queue.arguments().get(row.label());
    if (isInvalid(row, value)) {
      return "its value is not " + row.validValues().text();
    }
    return whyNotInForce(row, value);
  }

  /** RabbitMQ, or an earlier release, accepts any value for these arguments. */
  private boolean isInvalid(QueueArgument row, @Nullable Object value) {
    QueueSettings alone = QueueSettings.of(only(row.label(), value), Map.of(), Map.of());
    long number = value instanceof Number given ? given.longValue() : 0;
    return switch (row) {
      case CONSUMER_TIMEOUT ->
          alone.consumerTimeout() == QueueSettings.UNLIMITED
              && !(FieldValues.isInteger(value) && number == 0);
      case DELIVERY_LIMIT ->
          alone.deliveryLimit() == QueueSettings.UNLIMITED && !FieldValues.isInteger(value);
      case RETRY_MULTIPLIER, RETRY_JITTER -> row.validValues().fraction(value) == null;
      case MAX_DELIVERY_RATE, TENANT_MAX_DELIVERY_RATE ->
          QueueArgument.millionthsPerSecond(value) == 0;
      case MAX_UNACKED, TENANT_MAX_UNACKED, TENANT_MAX_LENGTH ->
          !FieldValues.isInteger(value) || number < 1;
      case TENANT_KEY -> !TenantSettings.isKey(value);
      default -> false;
    };
  }

  private static Map<String, Object> only(String name, @Nullable Object value) {
    return value == null ? Map.of() : Map.of(name, value);
  }

  /** Why a setting does nothing, whichever source it comes from. */
  private @Nullable String whyNotInForce(QueueArgument row, @Nullable Object value) {
    return switch (row) {
      case MODE,
          VERSION,
          MAX_IN_MEMORY_LENGTH,
          MAX_IN_MEMORY_BYTES,
          MASTER_LOCATOR,
          INITIAL_GROUP_SIZE,
          TARGET_GROUP_SIZE,
          MAX_SEGMENT_SIZE,
          INITIAL_CLUSTER_SIZE ->
          ONLY_RABBITMQ;
      case LEADER_LOCATOR -> unless(queue.ref().replicated(), "the queue is not replicated");
      case CONSUMER_TIMEOUT -> unless(!queue.isStream(), "the readers of a stream have no timeout");
      case OVERFLOW ->
          unless(
              settings.limitsLength()
                  || (settings.limitsTenantLength() && "reject-publish-dlx".equals(value)),
              "the queue has neither max-length nor max-length-bytes");
      case RETRY_TYPE, RETRY_MIN, RETRY_MAX, RETRY_MULTIPLIER, RETRY_JITTER -> {
        String reason = "disabled".equals(value) ? null : whyNoPauses();
        yield reason != null ? reason : whyNotInPauses(row);
      }
      case DEAD_LETTER_EXCHANGE -> whyNoDeadLetters(value);
      case DEAD_LETTER_ROUTING_KEY, DEAD_LETTER_STRATEGY ->
          unless(settings.deadLetterExchange() != null, "the queue has no dead-letter-exchange");
      case MESSAGE_GROUPS -> whyNoGroups();
      case MAX_UNACKED ->
          unless(
              inForce.maxUnacked() == settings.maxUnacked(),
              "the cap holds only after 'quorate cluster upgrade'");
      case TENANT_KEY, TENANT_MAX_DELIVERY_RATE, TENANT_MAX_LENGTH -> whyNoTenants();
      case TENANT_MAX_UNACKED -> {
        String reason = whyNoTenants();
        TenantSettings tenants = settings.tenants();
        yield reason != null || tenants == null
            ? reason
            : unless(tenants.maxUnacked() <= settings.maxUnacked(), "max-unacked is lower");
      }
      case DEDUPLICATION_HEADER -> whyNoDeduplication();
      case CACHE_SIZE, CACHE_TTL ->
          // The queue's window also holds the keys that come through a deduplicating exchange.
          isBehindDeduplicatingExchange() ? null : whyNoDeduplication();
      default -> null;
    };
  }

  private static @Nullable String unless(boolean hasEffect, String reason) {
    return hasEffect ? null : reason;
  }

  /** Why the value that applies acts as another one. */
  @Nullable String whyOnlyInPart(QueueArgument row, @Nullable Object value) {
    return switch (row) {
      case OVERFLOW ->
          unless(
              !"reject-publish-dlx".equals(value) || settings.deadLettersRefused(),
              "the queue has no dead-letter-exchange, so it acts as reject-publish");
      case RETRY_TYPE ->
          unless(
              settings.retryCounts() != RetryCounts.ALL
                  || !("failed".equals(value) || "returned".equals(value)),
              "the virtual host counts all requeues (retry-counts), so it acts as 'all'");
      default -> null;
    };
  }

  /** Null unless a {@link RestoreHold} suspends the setting. */
  @Nullable String whyHeld(QueueArgument row) {
    boolean isSuspended =
        switch (row) {
          case MESSAGE_TTL, EXPIRES, MAX_AGE -> true;
          case MAX_LENGTH_BYTES -> queue.isStream();
          default -> false;
        };
    return unless(
        !isSuspended || !settings.isHeld(),
        "it removes nothing of a restore until you run '" + RestoreHold.RELEASE + "'");
  }

  private @Nullable String whyNoPauses() {
    if (!isSet(QueueArgument.RETRY_TYPE)) {
      return "the queue has no delayed-retry-type";
    } else if (!isSet(QueueArgument.RETRY_MIN)) {
      return "the queue has no delayed-retry-min";
    } else if (settings.retryPauses().equals(RetryPauses.NONE)) {
      return "delayed-retry-type is 'disabled'";
    } else if (!inForce.canPauseForRetry()) {
      return "message groups wait for retries only after 'quorate cluster upgrade'";
    }
    // If only failures count, the other requeues still lead to retries.
    boolean hasRetries = settings.deliveryLimit() > 0 || settings.retryCounts() != RetryCounts.ALL;
    return unless(hasRetries, "a delivery-limit of 0 allows no retry");
  }

  private @Nullable String whyNotInPauses(QueueArgument row) {
    RetryPauses pauses = settings.retryPauses();
    return switch (row) {
      case RETRY_MIN -> unless(pauses.minMs() <= pauses.maxMs(), "delayed-retry-max is lower");
      case RETRY_MULTIPLIER, RETRY_JITTER ->
          unless(pauses.minMs() < pauses.maxMs(), "every pause is as long as delayed-retry-max");
      default -> null;
    };
  }

  private @Nullable String whyNoTenants() {
    if (settings.messageGroups()) {
      return "the queue has message groups, which take turns in place of tenants";
    } else if (settings.lastValue()) {
      return "a queue that keeps only last values has no tenants";
    } else if (settings.tenants() == null) {
      return "the queue has no valid tenant-key";
    }
    return unless(
        inForce.tenants() != null, "tenants take turns only after 'quorate cluster upgrade'");
  }

  /** With a single active consumer, groups still keep their order around a retry. */
  private @Nullable String whyNoGroups() {
    if (!settings.messageGroups()
        || !settings.singleActiveConsumer()
        || !settings.retryPauses().equals(RetryPauses.NONE)) {
      return null;
    }
    return "the single active consumer gets the messages of all groups"
        + (queue.queueType() == QueueType.QUORUM ? ", so it only turns priorities off" : "");
  }

  private @Nullable String whyNoDeadLetters(@Nullable Object value) {
    String exchange = settings.deadLetterExchange();
    boolean isMissing =
        exchange != null
            && exchange.equals(value)
            && !exchange.isEmpty()
            && catalog.exchange(queue.vhost(), exchange) == null;
    return unless(!isMissing, "there is no exchange '" + exchange + "'");
  }

  private @Nullable String whyNoDeduplication() {
    return unless(settings.deduplicationHeader() != null, "message-deduplication is not true");
  }

  private boolean isBehindDeduplicatingExchange() {
    String vhost = queue.vhost();
    Set<String> seen = new HashSet<>();
    Deque<BindingDefinition> next = new ArrayDeque<>(catalog.bindings(queue));
    while (!next.isEmpty()) {
      String source = next.remove().source();
      if (catalog.deduplicationId(vhost, source) >= 0) {
        return true;
      } else if (seen.add(source)) {
        next.addAll(catalog.bindingsTo(vhost, source));
      }
    }
    return false;
  }

  private boolean isSet(QueueArgument row) {
    return sources.choose(row.policyKey()).winner() != null;
  }
}
