package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.io.IOException;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Valid and invalid changes, with values at the edges of every rule. The same seed gives the same
 * changes. It uses only classes that release 0.1.0 has, so that it can run with that release too.
 */
final class RandomChanges {

  private static final List<String> KEYS =
      List.of(
          ("queue-type queue-mode queue-version message-ttl expires consumer-timeout"
                  + " delayed-retry-type delayed-retry-min delayed-retry-max max-length max-length-bytes"
                  + " overflow max-priority dead-letter-exchange dead-letter-routing-key"
                  + " dead-letter-strategy single-active-consumer message-groups last-value transform"
                  + " delivery-limit queue-leader-locator queue-master-locator quorum-initial-group-size"
                  + " quorum-target-group-size max-in-memory-length max-in-memory-bytes max-age ha-mode"
                  + " ha-params ha-promote-on-failure ha-promote-on-shutdown ha-sync-batch-size"
                  + " ha-sync-mode target-group-size alternate-exchange federation-upstream-set other")
              .split(" "));
  private static final List<Object> VALUES =
      List.of(
          -1,
          0,
          (byte) 1,
          (short) 2,
          3,
          255,
          256,
          315_360_000_000L,
          315_360_000_001L,
          1.0,
          true,
          false,
          "classic",
          "quorum",
          "stream",
          "default",
          "lazy",
          "disabled",
          "all",
          "failed",
          "returned",
          "drop-head",
          "reject-publish",
          "reject-publish-dlx",
          "at-most-once",
          "at-least-once",
          "client-local",
          "balanced",
          "min-masters",
          "random");
  private static final List<String> TYPES =
      List.of(
          "direct",
          "fanout",
          "topic",
          "headers",
          "x-consistent-hash",
          "x-modulus-hash",
          "x-random",
          "x-delayed-message",
          "x-local-random",
          "x-recent-history");

  private final Random random;

  RandomChanges(long seed) {
    random = new Random(seed);
  }

  /** A hash of which changes a catalog accepts, and of its snapshots, for many short logs. */
  static String hashOfOutcomes() throws IOException, NoSuchAlgorithmException {
    MessageDigest hash = MessageDigest.getInstance("SHA-256");
    for (int seed = 0; seed < 1_000; seed++) {
      RandomChanges changes = new RandomChanges(seed);
      LocalCatalog catalog = new LocalCatalog(queue -> {});
      for (int index = 0; index < 60; index++) {
        CommandResult result = catalog.apply(index, List.of(changes.next())).get(0);
        hash.update((byte) (result instanceof CommandResult.Accepted ? 1 : 0));
      }
      catalog.capture().writeTo(new DigestOutputStream(OutputStream.nullOutputStream(), hash));
    }
    return HexFormat.of().formatHex(hash.digest());
  }

  CatalogChange next() {
    return switch (random.nextInt(12)) {
      case 0, 1, 2, 3, 4 ->
          new CatalogChange.DeclareQueue(
              "/",
              name("q"),
              !rarely(),
              rarely(),
              rarely(),
              rarely() ? null : "owner",
              0,
              queueArguments());
      case 5 -> new CatalogChange.PutQueueArguments(1 + random.nextInt(8), queueArguments());
      case 6, 7 ->
          new CatalogChange.DeclareExchange(
              new ExchangeDefinition(
                  "/", name("e"), pick(TYPES), true, false, false, exchangeArguments()));
      case 8 -> binding();
      case 9, 10 -> policy();
      default ->
          new CatalogChange.PutVhost(
              new VhostDefinition(
                  rarely() ? "/" : name("v"), Map.of("max-queues", (long) random.nextInt(12))));
    };
  }

  private CatalogChange binding() {
    String key =
        pick(List.of("", "a", "0", "1", "+01", "-1", "2147483647", "2147483648", "k".repeat(256)));
    Map<String, Object> arguments = new TreeMap<>();
    sometimes(arguments, "x-match", List.of("all", "any", "all-with-x", "any-with-x", "none", 1));
    return random.nextBoolean()
        ? new BindingDefinition("/", name("e"), true, name("q"), key, arguments).toBind()
        : new BindingDefinition("/", name("e"), false, "amq.topic", key, arguments).toBind();
  }

  private CatalogChange policy() {
    Map<String, Object> settings = new TreeMap<>();
    if (!rarely()) {
      settings.put(pick(KEYS), pick(VALUES));
    }
    String pattern =
        rarely() ? pick(List.of("(", "^(?!a)", "(?<=a)b", "(a)\\1", "a++", "[[:alpha:]]")) : ".*";
    String target =
        pick(List.of("all", "queues", "classic_queues", "quorum_queues", "exchanges", "streams"));
    return new CatalogChange.PutPolicy(
        new PolicyDefinition("/", name("p"), random.nextBoolean(), pattern, target, 0, settings));
  }

  private Map<String, Object> queueArguments() {
    Map<String, Object> arguments = new TreeMap<>();
    for (String flag : List.of("x-message-groups", "x-last-value")) {
      if (rarely()) {
        arguments.put(flag, true);
      }
    }
    sometimes(arguments, "x-queue-type", List.of("classic", "quorum"));
    sometimes(arguments, "x-dead-letter-exchange", List.of("e"));
    arguments.put("x-" + pick(KEYS), pick(VALUES));
    return arguments;
  }

  private Map<String, Object> exchangeArguments() {
    Map<String, Object> arguments = new TreeMap<>();
    sometimes(arguments, "x-delayed-type", TYPES);
    sometimes(arguments, "alternate-exchange", List.of("e0", "e1", 1));
    sometimes(arguments, "hash-header", List.of("h", 1));
    sometimes(
        arguments,
        "hash-property",
        List.of("message_id", "correlation_id", "timestamp", "type", 1));
    return arguments;
  }

  private String name(String prefix) {
    return rarely()
        ? pick(
            List.of(
                "",
                "amq.gen-a",
                "amq.rabbitmq.reply-to.a",
                "mqtt.retained",
                "ä".repeat(128),
                "a".repeat(255)))
        : prefix + random.nextInt(8);
  }

  private void sometimes(Map<String, Object> table, String key, List<?> values) {
    if (random.nextInt(3) == 0) {
      table.put(key, pick(values));
    }
  }

  private boolean rarely() {
    return random.nextInt(6) == 0;
  }

  private <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
