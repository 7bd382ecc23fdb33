package io.quorate.bridge.migration;

import io.quorate.bridge.PlainTables;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * A set of definitions that outlives restarts and an abort. Without it, a definition that was
 * deleted in one broker would look like a new one in the other. The catalog stores a hash of each,
 * in several parameters, so that a change writes only a part. For one thread.
 */
final class Ledger {

  /** The queues, exchanges and bindings that both brokers have had. */
  static final String MIRRORED = "mirrored";

  /** The other definitions that a start has brought from RabbitMQ. */
  static final String IMPORTED = "imported";

  private static final int PARTS = 32;
  private static final int REPLY_SECONDS = 30;

  /** Where the keys outlive this object. */
  interface Store {
    void save(Set<Long> keys) throws IOException;
  }

  private final Set<Long> keys;
  private final Set<Long> kept = new HashSet<>();
  private final Store store;
  private boolean isChanged;

  Ledger(Set<Long> keys, Store store) {
    this.keys = new HashSet<>(keys);
    this.store = store;
  }

  static Ledger load(Broker broker, String name) throws IOException {
    Blocking.await(broker.refreshCatalog(), REPLY_SECONDS);
    Set<Long> keys = new HashSet<>();
    for (int part = 0; part < PARTS; part++) {
      keys.addAll(read(broker.catalog(), name, part));
    }
    return new Ledger(keys, all -> write(broker, name, all));
  }

  private static List<Long> read(Catalog catalog, String name, int part) {
    ParameterDefinition stored = catalog.parameter("", Migrations.COMPONENT, name + "-" + part);
    return Migration.list(stored == null ? null : stored.value()).stream()
        .map(key -> ((Number) key).longValue())
        .toList();
  }

  private static void write(Broker broker, String name, Set<Long> keys) throws IOException {
    Map<Integer, List<Long>> parts =
        keys.stream().sorted().collect(Collectors.groupingBy(key -> Math.floorMod(key, PARTS)));
    List<CompletableFuture<?>> writes = new ArrayList<>();
    for (int part = 0; part < PARTS; part++) {
      List<Long> wanted = parts.getOrDefault(part, List.of());
      if (!wanted.equals(read(broker.catalog(), name, part))) {
        writes.add(broker.changeCatalog(Migration.put(name + "-" + part, wanted)));
      }
    }
    Blocking.await(
        CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new)), REPLY_SECONDS);
  }

  /** Keys are stored, so this function must not change. */
  static long key(Object... parts) {
    String text = Arrays.stream(parts).map(String::valueOf).collect(Collectors.joining("\0"));
    UUID hash = UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8));
    return hash.getMostSignificantBits() ^ hash.getLeastSignificantBits();
  }

  static long ofQueue(String vhost, String name) {
    return key("queue", vhost, name);
  }

  static long ofExchange(String vhost, String name) {
    return key("exchange", vhost, name);
  }

  static long of(BindingDefinition one) {
    return key(
        "binding",
        one.vhost(),
        one.source(),
        one.toQueue(),
        one.destination(),
        one.routingKey(),
        PlainTables.of(one.arguments()));
  }

  /** Reads only the part that would have the key. */
  static boolean has(Catalog catalog, String name, long key) {
    return read(catalog, name, Math.floorMod(key, PARTS)).contains(key);
  }

  boolean has(long key) {
    return keys.contains(key);
  }

  boolean isEmpty() {
    return keys.isEmpty();
  }

  /** Adds a key, or lets it survive the next {@link #sweep}. */
  void keep(long key) {
    isChanged |= keys.add(key);
    kept.add(key);
  }

  void forget(long key) {
    isChanged |= keys.remove(key);
  }

  /** Forgets the keys that were not kept since the last sweep. */
  void sweep() {
    isChanged |= keys.retainAll(kept);
    kept.clear();
  }

  void save() throws IOException {
    if (isChanged) {
      store.save(keys);
      isChanged = false;
    }
  }
}
