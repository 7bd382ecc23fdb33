package io.quorate.bridge.migration;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.Migrations.Tally;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.MigrationParameter.Phase;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One page of the account of a migration. Each node keeps a page for its bridges, and the leader of
 * the catalog one for what RabbitMQ has left. Pages are parameters in the catalog, so the account
 * outlives leaders and the migration. For one thread.
 */
final class Account {

  private static final String PREFIX = "account-";

  /** The queues beyond this number share one entry without a name. */
  private static final int MAX_ENTRIES = 1_000;

  private static final long SAVE_MS = 10_000;
  private static final long SAVE_AT_END_MS = 500;

  /** If a node has failed, RabbitMQ has taken back the messages that were on their way. */
  private static final long STALE_MS = 2 * SAVE_MS;

  private static final int MAX_LOSSES = 50;
  private static final String LOSSES = "losses";
  private static final String AT_FAILURE = "losses-at-failure";

  private final Broker broker;
  private final String name;
  private final long startedAtMs;
  private final Map<QueueName, Tally> entries = new HashMap<>();
  private CompletableFuture<?> saving = CompletableFuture.completedFuture(true);
  private long savedMs;

  /** Texts about messages that no bridge has seen, and so no figure counts. */
  private final Set<String> losses = new TreeSet<>();

  /** A node that fails cannot write them down any more, so it does that in advance. */
  private List<String> lossesAtFailure = List.of();

  private Account(Broker broker, String page, Migration migration) {
    this.broker = broker;
    this.name = PREFIX + page;
    this.startedAtMs = migration.startedAtMs();
  }

  /** Continues the page of this node. */
  static Account ofNode(Broker broker, Migration migration) {
    Account account = new Account(broker, "shard" + broker.localShard(), migration);
    account.stored(true).forEach(entry -> merge(account.entries, entry));
    Stream.of(LOSSES, AT_FAILURE)
        .flatMap(key -> Migration.texts(account.page().get(key)).stream())
        .forEach(account::addLoss);
    return account;
  }

  static Account ofRabbit(Broker broker, Migration migration) {
    return new Account(broker, "rabbitmq", migration);
  }

  /** The sums of all pages; first the entries that do not balance. */
  static List<Tally> read(Catalog catalog, Migration migration) {
    Map<QueueName, Tally> sums = new HashMap<>();
    pages(catalog, migration)
        .flatMap(page -> decode(page, migration.phase().isOver()).stream())
        .forEach(
            entry -> sums.merge(new QueueName(entry.vhost(), entry.name()), entry, Tally::plus));
    return sums.values().stream()
        .sorted(
            Comparator.comparing(Tally::balances)
                .thenComparing(Tally::vhost)
                .thenComparing(Tally::name))
        .toList();
  }

  /** Why the account does not balance, whatever its figures say. */
  static List<String> losses(Catalog catalog, Migration migration) {
    return losses(catalog, migration, STALE_MS);
  }

  /**
   * @param staleMs a node whose page is older counts as failed
   */
  static List<String> losses(Catalog catalog, Migration migration, long staleMs) {
    Set<String> all = new TreeSet<>();
    for (Map<?, ?> page : pages(catalog, migration).toList()) {
      all.addAll(Migration.texts(page.get(LOSSES)));
      if (ageMs(page) > staleMs) {
        all.addAll(Migration.texts(page.get(AT_FAILURE)));
      }
    }
    return all.stream().map(text -> "the account does not balance: " + text).toList();
  }

  private static Stream<Map<?, ?>> pages(Catalog catalog, Migration migration) {
    return catalog.parameters().stream()
        .filter(
            page -> page.component().equals(Migrations.COMPONENT) && page.name().startsWith(PREFIX))
        .map(page -> content(page, migration.startedAtMs()));
  }

  void addLoss(String text) {
    if (losses.size() < MAX_LOSSES) {
      losses.add(text);
    }
  }

  void setLossesAtFailure(List<String> texts) {
    lossesAtFailure = texts.stream().sorted().limit(MAX_LOSSES).toList();
  }

  private boolean areLossesSaved() {
    return Migration.texts(page().get(LOSSES)).equals(List.copyOf(losses))
        && Migration.texts(page().get(AT_FAILURE)).equals(lossesAtFailure);
  }

  void add(QueueName queue, long stored, long returned, long dropped) {
    if (stored + returned + dropped > 0) {
      merge(entries, new Tally(queue.vhost(), queue.name(), stored, stored, returned, 0, dropped));
    }
  }

  private static void merge(Map<QueueName, Tally> all, Tally entry) {
    QueueName queue = new QueueName(entry.vhost(), entry.name());
    if (all.size() < MAX_ENTRIES || all.containsKey(queue)) {
      all.merge(queue, entry, Tally::plus);
    } else {
      all.merge(new QueueName("", ""), new Tally("", "", 0, 0, 0, 0, 0).plus(entry), Tally::plus);
    }
  }

  /** Does not wait. A page that was not saved is tried again. */
  void saveIfDue(List<Tally> present, Phase phase) {
    long now = System.currentTimeMillis();
    if (saving.isDone()
        && Math.abs(now - savedMs)
            >= (phase == Phase.RUNNING && areLossesSaved() ? SAVE_MS : SAVE_AT_END_MS)) {
      savedMs = now;
      saving = save(present);
    }
  }

  /**
   * @param present figures of this moment, which the next page does not keep
   */
  CompletableFuture<?> save(List<Tally> present) {
    Map<QueueName, Tally> all = new HashMap<>(entries);
    present.forEach(entry -> merge(all, entry));
    // While a failure would lose something, the time of the page shows that the node lives.
    if (lossesAtFailure.isEmpty()
        && areLossesSaved()
        && Set.copyOf(all.values()).equals(Set.copyOf(stored(false)))) {
      return CompletableFuture.completedFuture(true);
    }
    List<List<Object>> rows =
        all.values().stream()
            .map(
                one ->
                    List.<Object>of(
                        one.vhost(),
                        one.name(),
                        one.taken(),
                        one.stored(),
                        one.returned(),
                        one.left(),
                        one.dropped()))
            .toList();
    return broker.changeCatalog(
        Migration.put(
            name,
            Map.of(
                "started",
                startedAtMs,
                "at",
                System.currentTimeMillis(),
                "rows",
                rows,
                LOSSES,
                List.copyOf(losses),
                AT_FAILURE,
                lossesAtFailure)));
  }

  private List<Tally> stored(boolean hasStopped) {
    return decode(page(), hasStopped);
  }

  private Map<?, ?> page() {
    return content(broker.catalog().parameter("", Migrations.COMPONENT, name), startedAtMs);
  }

  /** Empty for a page of another migration. */
  private static Map<?, ?> content(@Nullable ParameterDefinition page, long startedAtMs) {
    return page != null
            && page.value() instanceof Map<?, ?> value
            && number(value.get("started")) == startedAtMs
        ? value
        : Map.of();
  }

  private static long ageMs(Map<?, ?> page) {
    return System.currentTimeMillis() - number(page.get("at"));
  }

  private static List<Tally> decode(Map<?, ?> value, boolean hasStopped) {
    boolean isStale = hasStopped || ageMs(value) > STALE_MS;
    return Migration.list(value.get("rows")).stream()
        .map(Migration::list)
        .map(
            row ->
                new Tally(
                    String.valueOf(row.get(0)),
                    String.valueOf(row.get(1)),
                    number(row.get(isStale ? 3 : 2)),
                    number(row.get(3)),
                    number(row.get(4)),
                    number(row.get(5)),
                    number(row.get(6))))
        .toList();
  }

  private static long number(@Nullable Object value) {
    return value instanceof Number number ? number.longValue() : 0;
  }
}
