package io.quorate.raftqueue.api.catalog;

import io.quorate.raftqueue.api.catalog.SettingChoice.Rule;
import io.quorate.raftqueue.api.catalog.SettingChoice.Source;
import io.quorate.raftqueue.api.stream.StreamAge;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of {@code queue.declare} that have a meaning, one row for each: its valid values,
 * who can set it, and which value applies if several set it. Any other argument is stored with the
 * queue and has no effect. Source of the merge: RabbitMQ 4, {@code rabbit_policy} and {@code
 * rabbit_queue_type_util}.
 */
@SuppressWarnings("ImmutableEnumChecker") // the lists and maps are unmodifiable
public enum QueueArgument {
  TYPE(
      "queue-type",
      oneOf(Arrays.stream(QueueType.values()).map(QueueType::label).toArray()),
      Use.PROPERTY),
  MESSAGE_TTL("message-ttl", millis(0), Use.LIMIT, Merge.LOWEST),
  EXPIRES("expires", millis(1), Use.LIMIT, Merge.LOWEST),
  CONSUMER_TIMEOUT("consumer-timeout", millis(0), Use.LIMIT, Merge.LOWEST_ABOVE_0),
  MAX_LENGTH("max-length", atLeast(0), Use.LIMIT, Merge.LOWEST),
  MAX_LENGTH_BYTES("max-length-bytes", atLeast(0), Use.LIMIT, Merge.LOWEST),
  OVERFLOW(
      "overflow",
      oneOf("drop-head", "reject-publish", "reject-publish-dlx"),
      Use.LIMIT,
      Merge.ARGUMENT_IF_CLASSIC),
  DELIVERY_LIMIT("delivery-limit", Values.INTEGER, Use.LIMIT, Merge.LOWEST),
  MAX_DELIVERY_RATE("max-delivery-rate", Values.RATE, Use.LIMIT, Merge.LOWEST_RATE),
  MAX_UNACKED("max-unacked", atLeast(1), Use.LIMIT, Merge.LOWEST_ABOVE_0),
  TENANT_KEY("tenant-key", Values.TENANT_KEY, Use.SETTING),
  TENANT_MAX_UNACKED("tenant-max-unacked", atLeast(1), Use.LIMIT, Merge.LOWEST_ABOVE_0),
  TENANT_MAX_DELIVERY_RATE("tenant-max-delivery-rate", Values.RATE, Use.LIMIT, Merge.LOWEST_RATE),
  TENANT_MAX_LENGTH("tenant-max-length", atLeast(1), Use.LIMIT, Merge.LOWEST_ABOVE_0),
  RETRY_MIN("delayed-retry-min", millis(1), Use.LIMIT, Merge.LOWEST),
  RETRY_MAX("delayed-retry-max", millis(1), Use.LIMIT, Merge.LOWEST),
  RETRY_MULTIPLIER(
      "delayed-retry-multiplier", fraction(1, 1_000), Use.LIMIT, Merge.LOWEST_FRACTION),
  RETRY_JITTER("delayed-retry-jitter", fraction(0, 1), Use.LIMIT, Merge.LOWEST_FRACTION),
  RETRY_TYPE(
      "delayed-retry-type",
      oneOf("disabled", "all", "failed", "returned"),
      Use.LIMIT,
      Merge.POLICY),
  DEAD_LETTER_EXCHANGE("dead-letter-exchange", Values.STRING, Use.SETTING),
  DEAD_LETTER_ROUTING_KEY("dead-letter-routing-key", Values.STRING, Use.SETTING),
  DEAD_LETTER_STRATEGY("dead-letter-strategy", oneOf("at-most-once", "at-least-once"), Use.SETTING),
  TRANSFORMATION("transform", Values.STRING, Use.SETTING),
  MAX_PRIORITY(
      "max-priority",
      range(0, 255),
      Use.FIXED_SETTING,
      Merge.ARGUMENT,
      Map.of(QueueType.QUORUM, "quorum queues have the priorities 0 to 31")),
  SINGLE_ACTIVE_CONSUMER("single-active-consumer", Values.BOOLEAN, Use.FIXED_SETTING),
  MESSAGE_GROUPS("message-groups", Values.BOOLEAN, Use.FIXED_SETTING),
  LAST_VALUE("last-value", Values.BOOLEAN, Use.FIXED_SETTING),
  DEDUPLICATION("message-deduplication", Values.BOOLEAN, Use.SETTING),
  DEDUPLICATION_HEADER("deduplication-header", Values.STRING, Use.FIXED_SETTING),
  CACHE_SIZE("cache-size", range(1, KeyHeaders.MAX_KEYS), Use.LIMIT, Merge.LOWEST_ABOVE_0),
  CACHE_TTL("cache-ttl", millis(1), Use.LIMIT, Merge.LOWEST_ABOVE_0),

  MODE("queue-mode", oneOf("default", "lazy"), Use.PROPERTY),
  VERSION("queue-version", oneOf(1L, 2L), Use.PROPERTY),
  MAX_IN_MEMORY_LENGTH("max-in-memory-length", atLeast(0), Use.PROPERTY),
  MAX_IN_MEMORY_BYTES("max-in-memory-bytes", atLeast(0), Use.PROPERTY),
  LEADER_LOCATOR(
      "queue-leader-locator",
      oneOf("client-local", "balanced", "least-leaders", "min-masters", "random"),
      Use.PLACEMENT),
  MASTER_LOCATOR("queue-master-locator", Values.ANY, Use.PLACEMENT),
  INITIAL_GROUP_SIZE("quorum-initial-group-size", atLeast(1), Use.PLACEMENT),
  TARGET_GROUP_SIZE("quorum-target-group-size", Values.ANY, Use.PLACEMENT),
  MAX_AGE("max-age", Values.AGE, Use.OF_STREAMS, Merge.LOWEST_AGE),
  MAX_SEGMENT_SIZE("stream-max-segment-size-bytes", atLeast(0), Use.OF_STREAMS),
  INITIAL_CLUSTER_SIZE("initial-cluster-size", atLeast(1), Use.OF_STREAMS);

  /** What an argument does, and who can set it. */
  public enum Use {
    /** A setting that policies and operator policies can set too. */
    LIMIT,
    /** A setting that policies can set too. */
    SETTING,
    /** A setting that only the declaration can set. */
    FIXED_SETTING,
    /** No setting, but a later declaration must have the same value. */
    PROPERTY,
    /** It chooses the replicas of a new queue; a later declaration can have another value. */
    PLACEMENT,
    /** Only streams have it, so a new queue of another type is refused with it. */
    OF_STREAMS
  }

  /** Which value applies. A string of the operator policy always comes first. */
  private enum Merge {
    /** The lowest number; a negative number means no limit. */
    LOWEST,
    /** The lowest number; 0 means no limit. */
    LOWEST_ABOVE_0,
    /** The shortest {@link StreamAge}. */
    LOWEST_AGE,
    /** The lowest {@link #millionthsPerSecond}. */
    LOWEST_RATE,
    /** The lowest {@link #fractionOf}, in millionths. */
    LOWEST_FRACTION,
    ARGUMENT,
    POLICY,
    /** The argument for a classic queue, else the policy. */
    ARGUMENT_IF_CLASSIC
  }

  /**
   * The valid values of an argument, and how error texts describe them.
   *
   * @param type {@code Number} stands for the integers from {@code min} to {@code max}, and {@code
   *     Double} for all numbers between them
   * @param choices if there are any, only these are valid
   */
  public record Values(Class<?> type, long min, long max, List<Object> choices, String text) {
    static final Values ANY = new Values(Object.class, 0, 0, List.of(), "any value");
    static final Values STRING = new Values(String.class, 0, 0, List.of(), "a string");
    public static final Values AGE =
        new Values(String.class, 0, Long.MAX_VALUE, List.of(), StreamAge.EXPECTED);
    public static final Values RATE =
        new Values(
            Object.class,
            0,
            Long.MAX_VALUE,
            List.of(),
            "a number above 0 of messages a second, or a text such as '10/s', '10/m' or '10/h'");
    public static final Values TENANT_KEY =
        new Values(String.class, 0, 0, List.of(), "'header:NAME' or 'routing-key'");
    static final Values BOOLEAN = new Values(Boolean.class, 0, 0, List.of(), "a boolean");
    static final Values INTEGER =
        new Values(Number.class, Long.MIN_VALUE, Long.MAX_VALUE, List.of(), "an integer");

    private Values inMillis() {
      return new Values(type, min, max, choices, text + " (milliseconds)");
    }

    /** For the type {@code Double}: a value to six decimal places; null if it is invalid. */
    public @Nullable Double fraction(@Nullable Object value) {
      double fraction = fractionOf(value);
      return fraction >= min && fraction <= max ? Math.round(fraction * 1e6) / 1e6 : null;
    }
  }

  /** Ten years. */
  public static final long MAX_MILLIS = 315_360_000_000L;

  private static final Pattern FRACTION = Pattern.compile("[0-9]{1,15}(?:\\.[0-9]{1,15})?");
  private static final Pattern RATE = Pattern.compile("(" + FRACTION + ")(/s|/m|/h|)");

  private static final Map<String, QueueArgument> BY_LABEL =
      Arrays.stream(values()).collect(Collectors.toMap(QueueArgument::label, row -> row));

  private final String policyKey;
  private final String label;
  private final Values validValues;
  private final Use use;
  private final Merge merge;
  private final Map<QueueType, String> refusals;

  QueueArgument(String key, Values values, Use use) {
    this(key, values, use, Merge.ARGUMENT);
  }

  QueueArgument(String key, Values values, Use use, Merge merge) {
    this(key, values, use, merge, Map.of());
  }

  QueueArgument(String key, Values values, Use use, Merge merge, Map<QueueType, String> refusals) {
    this.policyKey = key;
    this.label = "x-" + key;
    this.validValues = values;
    this.use = use;
    this.merge = merge;
    this.refusals = refusals;
  }

  /** The argument with a name such as {@code x-expires}; null if the name has no meaning. */
  public static @Nullable QueueArgument find(String label) {
    return BY_LABEL.get(label);
  }

  /** The name in a declaration. */
  public String label() {
    return label;
  }

  /** The name in a policy. */
  public String policyKey() {
    return policyKey;
  }

  /**
   * Whether the key of a policy can remove messages, keys or a queue while no client uses the
   * queue.
   */
  public static boolean canActOnIdleQueue(String policyKey) {
    return Stream.of(
            EXPIRES, MAX_LENGTH, MAX_LENGTH_BYTES, MAX_AGE, DEDUPLICATION, CACHE_SIZE, CACHE_TTL)
        .anyMatch(row -> row.policyKey().equals(policyKey));
  }

  public Values validValues() {
    return validValues;
  }

  /** A policy can have any time, however long. */
  public Values validPolicyValues() {
    return validValues.max() == MAX_MILLIS ? atLeast(validValues.min()).inMillis() : validValues;
  }

  public Use use() {
    return use;
  }

  /** False for an argument of streams and a queue, and for one of queues and a stream. */
  public boolean isOf(QueueType type) {
    return switch (this) {
      case TYPE,
          MAX_LENGTH_BYTES,
          TRANSFORMATION,
          LEADER_LOCATOR,
          CONSUMER_TIMEOUT,
          TARGET_GROUP_SIZE ->
          true;
      default -> (use == Use.OF_STREAMS) == (type == QueueType.STREAM);
    };
  }

  /** Why queues of a type cannot have this argument; null if they can. */
  public @Nullable String refusal(QueueType type) {
    return refusals.get(type);
  }

  /**
   * Whether a new queue of a type is refused if the value is invalid. Where RabbitMQ does not check
   * the value, an invalid one sets no limit.
   */
  public boolean isChecked(QueueType type) {
    return switch (this) {
      case CONSUMER_TIMEOUT -> false;
      case DELIVERY_LIMIT -> type != QueueType.QUORUM;
      default -> true;
    };
  }

  /**
   * Whether a declaration must have the same value as the existing queue of a type. Of the
   * arguments that it knows, RabbitMQ compares only those that the type can have.
   */
  public boolean isCompared(QueueType type) {
    return switch (this) {
      case CONSUMER_TIMEOUT -> false;
      // Programs for RabbitMQ's plugin can differ in them.
      case DEDUPLICATION, DEDUPLICATION_HEADER, CACHE_SIZE, CACHE_TTL -> false;
      case MAX_IN_MEMORY_LENGTH, MAX_IN_MEMORY_BYTES -> type == QueueType.QUORUM;
      case MAX_PRIORITY, MODE, VERSION -> type == QueueType.CLASSIC;
      default -> use != Use.PLACEMENT && isOf(type);
    };
  }

  /** Whether level 1 has stored it without a meaning, and has not compared it. */
  public boolean wasIgnored() {
    return switch (this) {
      case MAX_DELIVERY_RATE, DEDUPLICATION, DEDUPLICATION_HEADER, CACHE_SIZE, CACHE_TTL -> true;
      default -> false;
    };
  }

  /** Whether release 0.4.0 stores it without a meaning, and does not compare it. */
  public boolean isOfLevel5() {
    return this == RETRY_MULTIPLIER || this == RETRY_JITTER || this == MAX_UNACKED || isOfTenants();
  }

  /** Whether it is a part of {@link TenantSettings}. */
  public boolean isOfTenants() {
    return switch (this) {
      case TENANT_KEY, TENANT_MAX_UNACKED, TENANT_MAX_DELIVERY_RATE, TENANT_MAX_LENGTH -> true;
      default -> false;
    };
  }

  /** Whether it is a part of {@link QueueSettings}. */
  public boolean isSetting() {
    return use == Use.FIXED_SETTING || isPolicyKey(false);
  }

  public boolean isPolicyKey(boolean ofOperator) {
    return use == Use.LIMIT || this == MAX_AGE || (use == Use.SETTING && !ofOperator);
  }

  /** The keys of a policy and an operator policy, sorted, each with the value that applies. */
  public static Map<String, Object> effectivePolicy(
      @Nullable PolicyDefinition policy, @Nullable PolicyDefinition operatorPolicy) {
    Map<String, Object> effective = new TreeMap<>();
    if (policy != null) {
      effective.putAll(policy.settings());
    }
    if (operatorPolicy != null) {
      for (Map.Entry<String, Object> setting : operatorPolicy.settings().entrySet()) {
        QueueArgument row = find("x-" + setting.getKey());
        Merge merge = row == null ? Merge.LOWEST : row.merge;
        SettingChoice cap = SettingChoice.of(Source.OPERATOR_POLICY, setting.getValue());
        SettingChoice own = SettingChoice.of(Source.POLICY, effective.get(setting.getKey()));
        SettingChoice choice =
            setting.getKey().equals(PolicyDefinition.TRASH)
                ? SettingSources.chooseTrash(policy, operatorPolicy)
                : prefer(merge, cap, own, Rule.FIRST);
        effective.put(setting.getKey(), choice.value());
      }
    }
    return effective;
  }

  /** Decides which value applies to a queue. */
  SettingChoice choose(
      QueueType type,
      Map<String, Object> arguments,
      Map<String, Object> policy,
      Map<String, Object> operatorPolicy) {
    // An ignored number must not win over a policy as the lower one.
    Object argument =
        isIgnored(arguments.get(label)) ? QueueSettings.UNLIMITED : arguments.get(label);
    SettingChoice declared = SettingChoice.of(Source.ARGUMENT, argument);
    SettingChoice ofPolicy =
        SettingChoice.of(Source.POLICY, isPolicyKey(false) ? policy.get(policyKey) : null);
    Rule rule = merge == Merge.ARGUMENT_IF_CLASSIC ? Rule.FIRST_IN_TYPE : Rule.FIRST;
    SettingChoice own;
    if (type == QueueType.STREAM && this != TRANSFORMATION) {
      // As in RabbitMQ, a policy can also lengthen the retention.
      own = ofPolicy.over(declared, Rule.FIRST_IN_TYPE);
    } else if (merge == Merge.POLICY
        || (merge == Merge.ARGUMENT_IF_CLASSIC && type != QueueType.CLASSIC)) {
      own = prefer(merge, ofPolicy, declared, rule);
    } else {
      own = prefer(merge, declared, ofPolicy, rule);
    }
    Object cap = isPolicyKey(true) ? operatorPolicy.get(policyKey) : null;
    return prefer(merge, SettingChoice.of(Source.OPERATOR_POLICY, cap), own, Rule.FIRST);
  }

  /** The limit that a value sets. A time of more than ten years, as a policy can have, is none. */
  long limitOf(@Nullable Object value) {
    long limit = isIgnored(value) ? QueueSettings.UNLIMITED : limitOf(merge, value);
    return merge != Merge.LOWEST_FRACTION && limit > validValues.max()
        ? QueueSettings.UNLIMITED
        : limit;
  }

  /** The messages that a value of {@link Values#RATE} allows; 0 if it is invalid. */
  public static long millionthsPerSecond(@Nullable Object value) {
    double rate = value instanceof Number number ? number.doubleValue() : 0;
    Matcher text = RATE.matcher(value instanceof String string ? string : "");
    if (text.matches()) {
      int seconds = "/h".equals(text.group(2)) ? 3_600 : "/m".equals(text.group(2)) ? 60 : 1;
      rate = Double.parseDouble(text.group(1)) / seconds;
    }
    return Math.max(0, Math.round(rate * 1e6));
  }

  /** Text counts too, since some clients cannot send fractions. NaN if the value is no number. */
  private static double fractionOf(@Nullable Object value) {
    if (value instanceof String text && FRACTION.matcher(text).matches()) {
      return Double.parseDouble(text);
    }
    return value instanceof Number number ? number.doubleValue() : Double.NaN;
  }

  /** Of RabbitMQ's arguments, only a delivery limit can be a fraction. */
  private boolean isIgnored(@Nullable Object value) {
    if (merge == Merge.LOWEST_FRACTION) { // release 0.4.0 has stored any value
      return value != null && validValues.fraction(value) == null;
    }
    if (merge == Merge.LOWEST_RATE) {
      return false;
    }

    if (value instanceof Double || value instanceof Float) {
      return this != DELIVERY_LIMIT || !(((Number) value).doubleValue() >= 0); // also NaN
    }
    return value instanceof BigDecimal;
  }

  private static long limitOf(Merge merge, @Nullable Object value) {
    if (merge == Merge.LOWEST_AGE) {
      long age = value instanceof String text ? StreamAge.parseMs(text) : StreamAge.INVALID;
      return age == StreamAge.INVALID ? QueueSettings.UNLIMITED : age;
    }
    if (merge == Merge.LOWEST_RATE) {
      long rate = millionthsPerSecond(value);
      return rate == 0 ? QueueSettings.UNLIMITED : rate;
    }
    if (merge == Merge.LOWEST_FRACTION) {
      double fraction = fractionOf(value);
      return Double.isNaN(fraction) ? QueueSettings.UNLIMITED : Math.round(fraction * 1e6);
    }
    long least = merge == Merge.LOWEST_ABOVE_0 ? 1 : 0;
    return value instanceof Number number && number.longValue() >= least
        ? number.longValue()
        : QueueSettings.UNLIMITED;
  }

  /** The lower limit wins. If neither is lower, the first value wins by the given rule. */
  private static SettingChoice prefer(
      Merge merge, SettingChoice first, SettingChoice second, Rule rule) {
    int order = Long.compare(limitOf(merge, first.value()), limitOf(merge, second.value()));
    return order > 0
        ? second.over(first, Rule.LOWER)
        : first.over(second, order < 0 ? Rule.LOWER : rule);
  }

  private static Values millis(long min) {
    return range(min, MAX_MILLIS).inMillis();
  }

  private static Values range(long min, long max) {
    return new Values(Number.class, min, max, List.of(), "an integer from " + min + " to " + max);
  }

  private static Values fraction(long min, long max) {
    return new Values(Double.class, min, max, List.of(), "a number from " + min + " to " + max);
  }

  private static Values atLeast(long min) {
    return new Values(
        Number.class, min, Long.MAX_VALUE, List.of(), "an integer of at least " + min);
  }

  private static Values oneOf(Object... choices) {
    String texts =
        Arrays.stream(choices)
            .map(value -> value instanceof String ? "'" + value + "'" : value.toString())
            .collect(Collectors.joining(", "));
    int last = texts.lastIndexOf(", ");
    String text = texts.substring(0, last) + " or " + texts.substring(last + 2);
    return new Values(Object.class, 0, 0, List.of(choices), text);
  }

  /** Whether a queue with these arguments is to be placed without regard to its clients. */
  public static boolean asksForBalance(Map<String, Object> arguments) {
    // RabbitMQ takes the values of its older releases, such as least-leaders, for balanced.
    Object locator = arguments.get(LEADER_LOCATOR.label());
    return locator != null && !locator.equals("client-local");
  }
}
