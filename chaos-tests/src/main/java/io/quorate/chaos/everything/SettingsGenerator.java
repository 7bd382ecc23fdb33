package io.quorate.chaos.everything;

import io.quorate.chaos.everything.journal.Action;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Draws the arguments of queues and the keys of policies, for the features of one scenario. */
final class SettingsGenerator {
  /** What the size limit of a stream allows for the properties of each message. */
  private static final int PROPERTY_BYTES = 100;

  private static final Pattern OF_OPERATORS =
      Pattern.compile(
          "message-ttl|expires|max-length.*|overflow|delivery-limit|consumer-timeout|delayed-retry-.*|max-delivery-rate|max-unacked|tenant-max-.*|cache-.*");
  static final int HOUR_MS = 3_600_000;

  private final Dice dice;
  private final Set<Feature> features;
  private final int batch;
  private final int bytes;

  /** Limits are drawn near the size of a publish: {@code batch} messages of {@code bytes}. */
  SettingsGenerator(Dice dice, Set<Feature> features, int batch, int bytes) {
    this.dice = dice;
    this.features = features;
    this.batch = batch;
    this.bytes = bytes;
  }

  /** The arguments of a queue whose dead letters may go to one of these queues or exchanges. */
  Map<String, Object> arguments(List<String> targets) {
    Map<String, Object> keys = Action.tableOf("queue-type", dice.text("classic", "quorum"));
    for (Feature feature : features) {
      if (dice.isWithin(features.contains(Feature.POLICIES) ? 25 : 60)) {
        keys.putAll(common(feature, targets));
        keys.putAll(argumentsOnly(feature, "classic".equals(keys.get("queue-type"))));
      }
    }
    if (keys.containsKey("message-groups")) {
      keys.keySet().removeAll(Set.of("max-priority", "last-value"));
    }
    if (keys.containsKey("message-groups") || keys.containsKey("last-value")) {
      keys.keySet().removeIf(key -> key.startsWith("tenant-"));
    }
    return asArguments(keys);
  }

  Map<String, Object> policy(List<String> targets, boolean ofOperator) {
    Map<String, Object> keys = new TreeMap<>();
    for (Feature feature : features) {
      if (dice.isWithin(70)) {
        keys.putAll(common(feature, targets));
        keys.putAll(policyOnly(feature));
      }
    }
    keys.keySet().removeIf(key -> ofOperator && !OF_OPERATORS.matcher(key).matches());
    return keys.isEmpty() ? Action.tableOf("message-ttl", HOUR_MS) : keys;
  }

  private Map<String, Object> common(Feature feature, List<String> targets) {
    return switch (feature) {
      case TIME_TO_LIVE -> Map.of("message-ttl", timeToLive());
      case EXPIRY -> Map.of("expires", dice.number(1_500, 3_000, HOUR_MS));
      case LENGTH -> Map.of("max-length", length());
      case BYTES -> Map.of("max-length-bytes", length() * bytes);
      case REFUSAL ->
          Map.of(
              "overflow",
              dice.text("reject-publish", "reject-publish", "reject-publish-dlx", "drop-head"));
      case DEAD_LETTERS -> deadLettersTo(dice.oneOf(targets));
      case DELIVERY_LIMIT -> Map.of("delivery-limit", dice.number(0, 1, 2, 5));
      case CONSUMER_TIMEOUT -> Map.of("consumer-timeout", dice.number(500, 1_000));
      case DELAYED_RETRY -> retryPauses();
      case DELIVERY_RATE -> Map.of("max-delivery-rate", rate());
      case UNACKED_LIMIT -> Map.of("max-unacked", unacked());
      case TENANTS -> tenants();
      case DEDUPLICATION ->
          dice.oneOf(
              List.of(
                  Action.tableOf("message-deduplication", true),
                  Action.tableOf("message-deduplication", true, "cache-size", length()),
                  Action.tableOf(
                      "message-deduplication", true, "cache-ttl", dice.number(200, HOUR_MS))));
      case TRANSFORMATION -> Map.of("transform", "set headers.key = routing_key");
      case KEYS_WITHOUT_EFFECT ->
          Map.of(
              "max-in-memory-length",
              1,
              "max-in-memory-bytes",
              1,
              "queue-mode",
              "lazy",
              "queue-version",
              2,
              "queue-leader-locator",
              dice.text("balanced", "client-local"),
              "queue-master-locator",
              "random");
      default -> Map.of();
    };
  }

  /** A restore would wait at a full tenant. */
  private Map<String, Object> tenants() {
    String header = "header:" + Publishing.TENANT_HEADER;
    Map<String, Object> keys =
        Action.tableOf("tenant-key", dice.text(header, header, "routing-key"));
    if (dice.isWithin(50)) {
      keys.put("tenant-max-unacked", unacked());
    }
    if (dice.isWithin(30)) {
      keys.put("tenant-max-delivery-rate", rate());
    }
    if (dice.isWithin(40) && !features.contains(Feature.RESTORES)) {
      keys.put("tenant-max-length", length());
    }
    return keys;
  }

  /** Only short pauses have the room to grow by a factor. */
  private Map<String, Object> retryPauses() {
    String type = dice.text("all", "failed", "returned", "disabled");
    int minMs = dice.number(20, 200);
    Map<String, Object> keys =
        Action.tableOf(
            "delayed-retry-type", type, "delayed-retry-min", minMs, "delayed-retry-max", 500);
    if (minMs < 100) {
      keys.putAll(Map.of("delayed-retry-multiplier", 3, "delayed-retry-jitter", "0.5"));
    }
    return keys;
  }

  private Map<String, Object> argumentsOnly(Feature feature, boolean isClassic) {
    return switch (feature) {
      case PRIORITIES -> isClassic ? Map.of("max-priority", 5) : Map.of();
      case GROUPS -> Map.of("message-groups", true);
      case SINGLE_CONSUMER -> Map.of("single-active-consumer", true);
      case LAST_VALUE -> Map.of("last-value", true);
      case DEDUPLICATION ->
          dice.isWithin(30)
              ? Map.of("deduplication-header", Publishing.OTHER_KEY_HEADER)
              : Map.of();
      case KEYS_WITHOUT_EFFECT ->
          Map.of("quorum-initial-group-size", 3, "quorum-target-group-size", 3);
      default -> Map.of();
    };
  }

  private Map<String, Object> policyOnly(Feature feature) {
    return switch (feature) {
      // As an argument, such a limit could keep dead letters waiting for ever.
      case LENGTH -> dice.isWithin(35) ? Map.of("max-length", dice.below(2)) : Map.of();
      case RESTORES -> Map.of("trash", dice.isWithin(75));
      case STREAM -> Map.of("history-stream", Generator.STREAM);
      case FEDERATION ->
          dice.oneOf(
              List.of(
                  Action.tableOf("federation-upstream", Generator.UPSTREAM),
                  Action.tableOf("federation-upstream-set", "all"),
                  Action.tableOf("federation-upstream-pattern", ".")));
      case KEYS_WITHOUT_EFFECT ->
          Map.of(
              "ha-mode",
              "exactly",
              "ha-params",
              2,
              "ha-promote-on-failure",
              "always",
              "ha-promote-on-shutdown",
              "always",
              "ha-sync-batch-size",
              1,
              "ha-sync-mode",
              "automatic",
              "consumer-disconnected-timeout",
              60_000,
              "target-group-size",
              3);
      default -> Map.of();
    };
  }

  Map<String, Object> deadLettersTo(String target) {
    Map<String, Object> keys =
        target.startsWith(Action.EXCHANGE)
            ? Action.tableOf("dead-letter-exchange", target)
            : Action.tableOf("dead-letter-exchange", "", "dead-letter-routing-key", target);
    if (dice.isWithin(70)) {
      keys.put("dead-letter-strategy", dice.isWithin(85) ? "at-least-once" : "at-most-once");
    }
    return keys;
  }

  Map<String, Object> retention() {
    return switch (dice.below(3)) {
      case 0 -> Action.tableOf("max-age", dice.text("1s", "1h"));
      case 1 -> Action.tableOf("max-length-bytes", length() * (bytes + PROPERTY_BYTES));
      default ->
          Action.tableOf(
              "stream-max-segment-size-bytes",
              100_000,
              "initial-cluster-size",
              3,
              "stream-filter-size-bytes",
              16);
    };
  }

  int timeToLive() {
    return dice.number(0, 100, 500, 2_000, HOUR_MS);
  }

  private int length() {
    return dice.number(batch / 2, batch, 2 * batch, 5 * batch);
  }

  private int rate() {
    return batch * dice.number(5, 20);
  }

  /** A lower limit would keep a large scenario from draining in time. */
  private int unacked() {
    return dice.number(batch / 6, batch / 2);
  }

  static Map<String, Object> asArguments(Map<String, Object> keys) {
    Map<String, Object> arguments = new TreeMap<>();
    keys.forEach((key, value) -> arguments.put("x-" + key, value));
    return arguments;
  }
}
