package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.CatalogProposal;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.SavedDefinitions;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.trash.DefinitionEntry;
import io.quorate.raftqueue.cluster.trash.DeletedDefinitions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DefinitionTrashTest {

  private static final String SHOP = "shop";

  private final LocalCatalog catalog = new LocalCatalog(queue -> {});
  private final LocalCatalog restarted = new LocalCatalog(queue -> {});
  private long nowMs;
  private final DeletedDefinitions trash = new DeletedDefinitions(catalog, () -> nowMs, 1_000);

  @BeforeEach
  void start() {
    setLevel(4);
    catalog.trashLabels().enable(() -> nowMs);
    apply(new CatalogChange.PutVhost(new VhostDefinition(SHOP, Map.of("max-queues", 5_000L))));
  }

  private void setLevel(int level) {
    Membership now = catalog.membership();
    apply(
        new CatalogChange.PutMembership(
            new Membership(
                now.version() + 1,
                level,
                now.nodes(),
                now.shards(),
                now.founding(),
                now.clusterId())));
  }

  private CommandResult apply(CatalogChange change) {
    return apply(change, "alice");
  }

  private CommandResult apply(CatalogChange change, @Nullable String user) {
    List<CatalogProposal> entry =
        List.of(catalog.trashLabels().complete(catalog.propose(change), change, user));
    long index = catalog.appliedIndex() + 1;
    restarted.applyProposals(index, entry);
    return catalog.applyProposals(index, entry).get(0);
  }

  private long declare(String name, Map<String, Object> arguments) {
    apply(new CatalogChange.DeclareQueue(SHOP, name, true, false, false, null, 0, arguments));
    return catalog.queue(SHOP, name).ref().id();
  }

  private void declareAndDelete(String name) {
    apply(new CatalogChange.DeleteQueue(declare(name, Map.of())));
  }

  private void declareExchange(String name, boolean isAutoDelete) {
    apply(
        new CatalogChange.DeclareExchange(
            new ExchangeDefinition(
                SHOP, name, "topic", true, isAutoDelete, false, Map.of("a", 1))));
  }

  private void addUser(String name) {
    apply(
        new CatalogChange.PutUser(
            new UserDefinition(name, null, Set.of(), Map.of(), Map.of(), UserDefinition.NEW)));
  }

  private void grantAndAddShovel(String user) {
    apply(
        new CatalogChange.PutUser(
            catalog
                .user(user)
                .withPermissions(SHOP, Permissions.ALL)
                .withTopics(
                    SHOP, Map.of("amq.topic", new Permissions.TopicPermissions("a", "b")))));
    apply(
        new CatalogChange.PutParameter(
            new ParameterDefinition(SHOP, "shovel", user, Map.of("uri", "x"), user, false, 0)));
  }

  private List<String> names() {
    return trash.list(null, null).stream().map(DefinitionEntry::name).toList();
  }

  private DefinitionEntry latest() {
    List<DefinitionEntry> all = trash.list(null, null);
    return all.get(all.size() - 1);
  }

  /** A restored queue has another id. */
  private static Object withoutId(QueueDefinition queue) {
    return queue.toDeclaration();
  }

  private Set<Object> definitions() {
    Set<Object> all = new HashSet<>(catalog.exchanges(SHOP));
    all.add(catalog.vhost(SHOP).withRevision(0));
    catalog.queues(SHOP).forEach(queue -> all.add(withoutId(queue)));
    all.addAll(catalog.bindings(SHOP));
    all.addAll(catalog.policies());
    catalog.parameters().forEach(one -> all.add(one.withRevision(0)));
    catalog.users().forEach(one -> all.add(one.withRevision(0)));
    return all;
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void anEntryHasExactlyWhatItsDeletionHasRemoved(long seed) throws IOException {
    setLevel(5);
    addUser("bob");
    grantAndAddShovel("bob");
    apply(
        new CatalogChange.PutPolicy(
            new PolicyDefinition(SHOP, "cap", true, "^q", "queues", 1, Map.of("max-length", 5L))));
    Random random = new Random(seed);
    for (int step = 0; step < 400; step++) {
      String queue = "q" + random.nextInt(4);
      int exchange = random.nextInt(6);
      long id = declare(queue, Map.of("x-max-priority", 3));
      declareExchange("e" + exchange, exchange > 1);
      Set<Object> before = definitions();
      switch (random.nextInt(16)) {
        case 0 -> {
          apply(new CatalogChange.DeleteVhost(SHOP));
          apply(new CatalogChange.RestoreVhost(latest().number()));
          assertThat(definitions()).isEqualTo(before);
        }
        case 1, 2, 3 -> assertKept(new CatalogChange.DeleteQueue(id), before);
        case 4, 5 ->
            assertKept(new CatalogChange.DeleteExchange(SHOP, "e" + exchange, false), before);
        default -> {
          boolean toQueue = random.nextBoolean();
          String destination = toQueue ? queue : "e" + random.nextInt(6);
          String key = "k" + random.nextInt(3);
          apply(
              new BindingDefinition(SHOP, "e" + exchange, toQueue, destination, key, Map.of())
                  .toBind());
        }
      }
      assertSameAfterRestart();
    }
  }

  private void assertKept(CatalogChange deletion, Set<Object> before) {
    apply(deletion);
    before.removeAll(definitions());
    SavedDefinitions saved = latest().contents().get();
    Set<Object> kept = new HashSet<>(saved.exchanges());
    saved.queues().forEach(queue -> kept.add(withoutId(queue)));
    kept.addAll(saved.bindings());
    assertThat(kept).isEqualTo(before);
    assertThat(saved.bindings()).doesNotHaveDuplicates();
  }

  private void assertSameAfterRestart() throws IOException {
    assertThat(restarted.capture().deleted()).isEqualTo(catalog.capture().deleted());
    restarted.restore(
        CatalogSnapshot.readFrom(
            new ByteArrayInputStream(CatalogModelTest.written(restarted.capture()))));
  }

  @Test
  void aLaterUserOfTheSameNameGetsNothingAndLendsNothing() {
    setLevel(5);
    for (String user : List.of("bob", "eve")) {
      addUser(user);
      grantAndAddShovel(user);
    }
    apply(new CatalogChange.DeleteVhost(SHOP));
    apply(new CatalogChange.DeleteUser("eve"));
    addUser("eve");

    apply(new CatalogChange.RestoreVhost(latest().number()));

    assertThat(catalog.user("bob").vhosts()).containsExactly(SHOP);
    assertThat(catalog.user("eve").vhosts()).isEmpty();
    assertThat(catalog.parameters()).extracting(ParameterDefinition::user).containsExactly("bob");
  }

  @Test
  void aLaterVirtualHostOfTheSameNameIsNotChanged() {
    setLevel(5);
    addUser("bob");
    grantAndAddShovel("bob");
    apply(new CatalogChange.DeleteVhost(SHOP));
    apply(new CatalogChange.PutVhost(new VhostDefinition(SHOP, Map.of())));
    Set<Object> before = definitions();

    assertThat(apply(new CatalogChange.RestoreVhost(latest().number())))
        .isInstanceOf(CommandResult.Refused.class);
    assertThat(definitions()).isEqualTo(before);
  }

  @Test
  void aProgramKeepsFewEntriesAndSparesThoseOfItsUser() throws IOException {
    setLevel(5);
    for (int i = 0; i < 1_000; i++) {
      declareAndDelete(i == 300 ? "orders" : "job." + i);
      if (i % 50 == 0) {
        assertSameAfterRestart();
      }
    }

    assertThat(names()).contains("orders", "job.999").hasSize(1 + DefinitionTrash.FEW_TEMPORARY);
  }

  @Test
  void youngQueuesThatExistedTogetherAllStay() {
    setLevel(5);
    declareAndDelete("earlier");
    List<Long> ids = IntStream.range(0, 500).mapToObj(i -> declare("q" + i, Map.of())).toList();

    ids.forEach(id -> apply(new CatalogChange.DeleteQueue(id)));

    assertThat(names()).hasSize(501);
  }

  @Test
  void aUserWithLargeDefinitionsPushesOutOnlyItsOwn() {
    setLevel(5);
    apply(new CatalogChange.DeleteQueue(declare("orders", Map.of())), "bob");
    Map<String, Object> large = Map.of("note", "x".repeat(1 << 20));

    for (int i = 0; i < 40; i++) {
      apply(new CatalogChange.DeleteQueue(declare("large" + i, large)));
    }

    assertThat(names())
        .contains("orders", "large39")
        .hasSizeLessThanOrEqualTo(1 + (DefinitionTrash.MAX_BYTES >> 20));
  }

  @Test
  void aQueueThatExpiresByAChangeLeavesAnEntry() {
    setLevel(5);
    Map<String, Object> hour = Map.of("x-expires", 3_600_000);
    changeAndExpire("added", Map.of(), hour);
    changeAndExpire("lowered", hour, Map.of("x-expires", 3_600));
    changeAndExpire("asDeclared", hour, Map.of("x-expires", 3_600_000L, "x-max-length", 1));

    assertThat(names()).containsExactlyInAnyOrder("added", "lowered");
  }

  private void changeAndExpire(String name, Map<String, Object> from, Map<String, Object> to) {
    long id = declare(name, from);
    apply(new CatalogChange.ChangeQueue(id, from, to, false));
    apply(new CatalogChange.DeleteQueue(id), null);
  }

  @Test
  void whatIsNotMeantToReturnLeavesNoEntry() {
    declareAndDelete("atLevel4");
    setLevel(5);
    apply(new CatalogChange.DeleteQueue(declare("brief", Map.of("x-expires", 1_000))), null);
    long raced = declare("raced", Map.of());
    apply(new CatalogChange.DeleteQueue(raced));
    apply(new CatalogChange.DeleteQueue(raced, true));
    apply(
        new CatalogChange.PutPolicy(
            new PolicyDefinition(
                SHOP, "erase", false, "^secret", "all", 0, Map.of("trash", false))));
    declareAndDelete("secret");
    declareExchange("secret", false);
    apply(new CatalogChange.DeleteExchange(SHOP, "secret", false));
    assertThat(names()).isEmpty();

    declare("secret", Map.of());
    declareExchange("secret", false);
    apply(new BindingDefinition(SHOP, "amq.topic", true, "secret", "", Map.of()).toBind());
    apply(new CatalogChange.DeleteVhost(SHOP));

    SavedDefinitions saved = latest().contents().get();
    assertThat(List.of(saved.queues(), saved.exchanges(), saved.bindings()))
        .allMatch(List::isEmpty);
  }

  @Test
  void expiredEntriesAreHiddenAtOnceAndRemovedTogether() {
    setLevel(5);
    declareAndDelete("a");
    nowMs = 5;
    declareAndDelete("b");
    nowMs = 1_000;
    assertThat(names()).containsExactly("b");
    assertThat(trash.findOverdue()).isEmpty();

    nowMs = 1_010;
    apply(new CatalogChange.DropDefinitions(trash.findOverdue()));

    assertThat(catalog.capture().deleted()).isEmpty();
  }
}
