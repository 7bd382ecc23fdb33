package io.quorate.raftqueue.catalog;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What release 0.1.0 accepted when it applied an entry. Its logs have refused changes too, and its
 * nodes may still be in a cluster of level 1, so these rules are frozen. They share no code with
 * {@link Validity} on purpose, and a test compares their outcomes with those of that release.
 */
final class Level1Rules {

  private static final long MAX_MILLIS = 315_360_000_000L;
  private static final long MAX_WEIGHT = Integer.MAX_VALUE;
  private static final Predicate<@Nullable Object> STRING = String.class::isInstance;
  private static final Predicate<@Nullable Object> BOOLEAN = Boolean.class::isInstance;

  private static final Map<String, Predicate<@Nullable Object>> ARGUMENTS =
      Map.ofEntries(
          Map.entry("x-queue-type", oneOf("classic", "quorum")),
          Map.entry("x-queue-mode", oneOf("default", "lazy")),
          Map.entry("x-queue-version", range(1, 2)),
          Map.entry("x-message-ttl", range(0, MAX_MILLIS)),
          Map.entry("x-expires", range(1, MAX_MILLIS)),
          Map.entry("x-consumer-timeout", range(0, MAX_MILLIS)),
          Map.entry("x-delayed-retry-type", oneOf("disabled", "all", "failed", "returned")),
          Map.entry("x-delayed-retry-min", range(1, MAX_MILLIS)),
          Map.entry("x-delayed-retry-max", range(1, MAX_MILLIS)),
          Map.entry("x-max-length", range(0, Long.MAX_VALUE)),
          Map.entry("x-max-length-bytes", range(0, Long.MAX_VALUE)),
          Map.entry("x-overflow", oneOf("drop-head", "reject-publish", "reject-publish-dlx")),
          Map.entry("x-max-priority", range(0, 255)),
          Map.entry("x-dead-letter-exchange", STRING),
          Map.entry("x-dead-letter-routing-key", STRING),
          Map.entry("x-dead-letter-strategy", oneOf("at-most-once", "at-least-once")),
          Map.entry("x-single-active-consumer", BOOLEAN),
          Map.entry("x-message-groups", BOOLEAN),
          Map.entry("x-last-value", BOOLEAN),
          Map.entry("x-transform", STRING),
          Map.entry("x-delivery-limit", range(Long.MIN_VALUE, Long.MAX_VALUE)),
          Map.entry("x-queue-leader-locator", oneOf("client-local", "balanced")),
          Map.entry("x-queue-master-locator", oneOf("client-local", "min-masters", "random")),
          Map.entry("x-quorum-initial-group-size", range(1, Long.MAX_VALUE)),
          Map.entry("x-quorum-target-group-size", range(1, Long.MAX_VALUE)));

  private static final Set<String> POLICY_TARGETS =
      Set.of("all", "queues", "classic_queues", "quorum_queues", "exchanges");

  /** Keys of policies and of operator policies. */
  private static final Set<String> LIMITS =
      Set.of(
          "message-ttl",
          "expires",
          "max-length",
          "max-length-bytes",
          "overflow",
          "delivery-limit",
          "delayed-retry-min",
          "delayed-retry-max",
          "consumer-timeout");

  /** Keys of policies only. */
  private static final Set<String> SETTINGS =
      Set.of(
          "dead-letter-exchange",
          "dead-letter-routing-key",
          "dead-letter-strategy",
          "delayed-retry-type",
          "transform");

  private static final Set<String> KEYS_WITH_ANY_VALUE =
      Set.of(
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

  private static final Predicate<@Nullable Object> ROUTING_TYPE =
      oneOf(
          "direct",
          "fanout",
          "topic",
          "headers",
          "x-consistent-hash",
          "x-modulus-hash",
          "x-random");

  private Level1Rules() {}

  /**
   * Whether a change may create or replace its definition.
   *
   * @param queues finds a queue by its id
   */
  static boolean accepts(CatalogChange change, LongFunction<@Nullable QueueDefinition> queues) {
    if (change instanceof CatalogChange.DeclareQueue c) {
      return isName(c.name())
          && (!c.exclusive() || c.owner() != null)
          && acceptsArguments(c.name(), c.durable() && !c.exclusive(), c.arguments());
    } else if (change instanceof CatalogChange.PutQueueArguments c) {
      QueueDefinition queue = queues.apply(c.id());
      return queue == null
          || acceptsArguments(queue.name(), queue.durable() && !queue.exclusive(), c.arguments());
    } else if (change instanceof CatalogChange.DeclareExchange c) {
      return acceptsExchange(c.exchange());
    } else if (change instanceof CatalogChange.Bind c) {
      return isShort(c.binding().routingKey());
    } else if (change instanceof CatalogChange.PutPolicy c) {
      return acceptsPolicy(c.policy());
    } else if (change instanceof CatalogChange.PutVhost c) {
      return isName(c.vhost().name());
    }
    return !(change instanceof CatalogChange.PutUser c) || isName(c.user().name());
  }

  /** The routing types of the exchanges that refuse a binding. */
  static Set<String> unfitSources(BindingDefinition binding) {
    Set<String> types = new HashSet<>();
    if (!isAbsentOr(
        binding.arguments(), "x-match", oneOf("all", "any", "all-with-x", "any-with-x"))) {
      types.add("headers");
    }
    String weight = binding.routingKey();
    if (!weight.matches("\\+?0*[1-9][0-9]{0,9}") || Long.parseLong(weight) > MAX_WEIGHT) {
      types.add("x-consistent-hash");
    }
    return types;
  }

  private static boolean acceptsArguments(
      String queue, boolean isReplicated, Map<String, Object> arguments) {
    boolean hasPriorities = arguments.containsKey("x-max-priority");
    boolean hasGroups = Boolean.TRUE.equals(arguments.get("x-message-groups"));
    return ARGUMENTS.entrySet().stream()
            .allMatch(rule -> isAbsentOr(arguments, rule.getKey(), rule.getValue()))
        && (arguments.containsKey("x-dead-letter-exchange")
            || !arguments.containsKey("x-dead-letter-routing-key"))
        && !(hasGroups && (hasPriorities || Boolean.TRUE.equals(arguments.get("x-last-value"))))
        && (!"quorum".equals(arguments.get("x-queue-type"))
            || (isReplicated && !hasPriorities && !queue.startsWith("amq.gen-")));
  }

  private static boolean acceptsExchange(ExchangeDefinition exchange) {
    Map<String, Object> arguments = exchange.arguments();
    Object type =
        exchange.type().equals("x-delayed-message")
            ? arguments.get("x-delayed-type")
            : exchange.type();
    return ROUTING_TYPE.test(type)
        && isName(exchange.name())
        && !exchange.name().startsWith("amq.")
        && isAbsentOr(arguments, "alternate-exchange", STRING)
        && (!"x-consistent-hash".equals(type) || acceptsHashSubject(arguments));
  }

  private static boolean acceptsHashSubject(Map<String, Object> arguments) {
    return isAbsentOr(arguments, "hash-header", STRING)
        && isAbsentOr(
            arguments, "hash-property", oneOf("message_id", "correlation_id", "timestamp"))
        && !(arguments.containsKey("hash-header") && arguments.containsKey("hash-property"));
  }

  private static boolean acceptsPolicy(PolicyDefinition policy) {
    try {
      Pattern.compile(policy.pattern());
    } catch (PatternSyntaxException e) {
      return false;
    }
    return isName(policy.name())
        && POLICY_TARGETS.contains(policy.appliesTo())
        && !policy.settings().isEmpty()
        && policy.settings().entrySet().stream()
            .allMatch(one -> acceptsSetting(policy.operator(), one.getKey(), one.getValue()));
  }

  private static boolean acceptsSetting(boolean isOperator, String key, @Nullable Object value) {
    if (LIMITS.contains(key) || (!isOperator && SETTINGS.contains(key))) {
      return Objects.requireNonNull(ARGUMENTS.get("x-" + key)).test(value);
    }
    return KEYS_WITH_ANY_VALUE.contains(key)
        || (!isOperator && key.equals("alternate-exchange") && value instanceof String);
  }

  private static boolean isAbsentOr(
      Map<String, Object> table, String key, Predicate<@Nullable Object> isValid) {
    return !table.containsKey(key) || isValid.test(table.get(key));
  }

  private static boolean isName(String name) {
    return !name.isEmpty() && isShort(name);
  }

  private static boolean isShort(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length <= 255;
  }

  private static Predicate<@Nullable Object> oneOf(String... values) {
    return value -> value instanceof String text && List.of(values).contains(text);
  }

  private static Predicate<@Nullable Object> range(long minimum, long maximum) {
    return value ->
        (value instanceof Long
                || value instanceof Integer
                || value instanceof Short
                || value instanceof Byte)
            && ((Number) value).longValue() >= minimum
            && ((Number) value).longValue() <= maximum;
  }
}
