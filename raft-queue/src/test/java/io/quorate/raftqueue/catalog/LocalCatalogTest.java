package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.ConnectionClosed;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteReplacedQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteUser;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteVhost;
import io.quorate.raftqueue.api.catalog.CatalogChange.NodeStarted;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutUser;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.rights.PasswordHash;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LocalCatalogTest {

  private static final int NODE_1 = QueueRef.localShard(1);
  private static final int NODE_2 = QueueRef.localShard(2);
  private final List<String> deleted = new ArrayList<>();
  private final LocalCatalog catalog =
      new LocalCatalog(queue -> deleted.add(queue.name() + (read(queue) == null ? "" : " exists")));

  /** The listener can read, which takes the lock. */
  private QueueDefinition read(QueueDefinition queue) {
    return catalog.queue(queue.ref().id());
  }

  @Test
  void changesAreCheckedInTheirOrderOnACopy() {
    apply(queue("/", "old", Map.of()));
    CatalogChange bind =
        new BindingDefinition("/", "amq.topic", true, "new", "k", Map.of()).toBind();
    List<Catalog.Effect> effects =
        catalog.check(
            List.of(
                bind,
                queue("/", "new", Map.of()),
                bind,
                bind,
                queue("/", "ring", Map.of("x-queue-type", "ring")),
                queue("/", "old", Map.of("x-max-length", 1)),
                queue("none", "new", Map.of())));
    assertThat(effects)
        .extracting(
            effect ->
                effect.refusal() == null
                    ? "" + effect.isChange()
                    : effect.refusal().getMessage().split(":")[0])
        .containsExactly(
            "no queue 'new' in vhost '/'",
            "true",
            "true",
            "false",
            "invalid arg 'x-queue-type' for queue 'ring' in vhost '/'",
            "inequivalent arg 'x-max-length' for queue 'old' in vhost '/'",
            "no vhost 'none'");
    assertThat(catalog.queues()).extracting(QueueDefinition::name).containsExactly("old");
    assertThat(catalog.bindings("/")).isEmpty();
  }

  @Test
  void aQueueWithoutATypeGetsThatOfItsVirtualHost() {
    apply(
        new CatalogChange.PutVhost(new VhostDefinition("v", Map.of(), "", List.of(), "quorum", 0)));
    apply(queue("v", "old", Map.of("x-queue-type", "classic")));
    assertThat(typeOf(queue("v", "new", Map.of("a", 1)))).isEqualTo("quorum");
    assertThat(typeOf(queue("v", "named", Map.of("x-queue-type", "classic")))).isEqualTo("classic");
    assertThat(typeOf(queue("v", "old", Map.of()))).isEqualTo("classic");
    assertThat(typeOf(queue("v", "amq.gen-1", Map.of()))).isNull();
    assertThat(typeOf(queue("/", "new", Map.of()))).isNull();
    assertThat(
            typeOf(new DeclareQueue("v", "temporary", false, false, false, null, NODE_1, Map.of())))
        .isNull();
  }

  private Object typeOf(DeclareQueue declaration) {
    return ((DeclareQueue) catalog.read(state -> state.withQueueType(declaration, null)))
        .arguments()
        .get("x-queue-type");
  }

  private static DeclareQueue queue(String vhost, String name, Map<String, Object> arguments) {
    return new DeclareQueue(vhost, name, true, false, false, null, 0, arguments);
  }

  @Test
  void theEmptyStateHasOneVhostAndNoUser() {
    assertThat(catalog.vhosts()).containsExactly(new VhostDefinition("/", Map.of()));
    assertThat(catalog.users()).isEmpty();
    assertThat(catalog.exchanges("/"))
        .extracting(ExchangeDefinition::name, ExchangeDefinition::type)
        .extracting(Object::toString)
        .containsExactly(
            "(\"\", \"direct\")",
            "(\"amq.direct\", \"direct\")",
            "(\"amq.fanout\", \"fanout\")",
            "(\"amq.headers\", \"headers\")",
            "(\"amq.match\", \"headers\")",
            "(\"amq.topic\", \"topic\")");
    assertThat(catalog.appliedIndex()).isEqualTo(-1);
    assertThat(catalog.exchanges("none")).isEmpty();
    assertThat(catalog.route("none", "", "q", Map::of)).isNull();
  }

  @Test
  void deletedQueuesAreReportedInOrderWhenReadersSeeTheDeletion() {
    apply(queue("a", "me", NODE_1), queue("b", "me", NODE_1), queue("c", "you", NODE_2));
    apply(new ConnectionClosed("me"));
    apply(new NodeStarted(2, 7));
    assertThat(deleted).containsExactly("a", "b", "c");
    assertThat(catalog.lastQueueId()).isEqualTo(3);
  }

  @Test
  void unreplicatedQueuesAreDeletedWhenTheirNodeRestarts() {
    apply(new NodeStarted(1, 5));
    apply(queue("kept", null, 1), queue("other", null, NODE_2), queue("lost", null, NODE_1));
    apply(new NodeStarted(1, 5), new NodeStarted(1, 4));
    assertThat(catalog.queues()).hasSize(3);
    apply(new NodeStarted(1, 6));
    assertThat(catalog.queues()).extracting(QueueDefinition::name).containsExactly("kept", "other");
    assertThat(Commands.incarnation(catalog, 1)).isEqualTo(6);
    assertThat(Commands.incarnation(catalog, 9)).isZero();
  }

  @Test
  void hashExchangesRouteTheSameAfterARestore() throws IOException {
    for (String type : List.of("x-consistent-hash", "x-modulus-hash")) {
      apply(
          new DeclareExchange(
              new ExchangeDefinition("/", type, type, true, false, false, Map.of())));
    }
    for (int i = 9; i > 0; i--) {
      apply(queue("q" + i, null, 0));
      apply(
          new BindingDefinition("/", "x-consistent-hash", true, "q" + i, "" + i, Map.of())
              .toBind());
      apply(
          new BindingDefinition("/", "x-modulus-hash", true, "q" + i, "k" + i, Map.of()).toBind());
    }
    byte[] snapshot = CatalogModelTest.written(catalog.capture());
    LocalCatalog restored = new LocalCatalog(queue -> {});
    restored.restore(CatalogSnapshot.readFrom(new ByteArrayInputStream(snapshot)));
    for (String type : List.of("x-consistent-hash", "x-modulus-hash")) {
      for (int i = 0; i < 200; i++) {
        assertThat(restored.route("/", type, "key" + i, Map::of))
            .hasSize(1)
            .isEqualTo(catalog.route("/", type, "key" + i, Map::of));
      }
    }
  }

  @Test
  void idsAreNeverReused() throws IOException {
    apply(queue("a", null, 0), new DeleteQueue(1));
    byte[] snapshot = CatalogModelTest.written(catalog.capture());
    catalog.restore(CatalogSnapshot.readFrom(new ByteArrayInputStream(snapshot)));
    apply(queue("a", null, 0));
    assertThat(catalog.queues()).extracting(q -> q.ref().id()).containsExactly(2L);
  }

  @Test
  void autoDeleteExchangesAreDeletedWithTheirLastBindingAlongTheChain() {
    apply(exchange("a", true), exchange("b", true), exchange("c", false), queue("q", null, 0));
    apply(
        new BindingDefinition("/", "a", false, "b", "", Map.of()).toBind(),
        new BindingDefinition("/", "b", true, "q", "", Map.of()).toBind(),
        new BindingDefinition("/", "c", true, "q", "", Map.of()).toBind());
    apply(new DeleteQueue(1));
    assertThat(catalog.exchange("/", "a")).isNull();
    assertThat(catalog.exchange("/", "b")).isNull();
    assertThat(catalog.exchange("/", "c")).isNotNull();
    apply(exchange("never-bound", true), exchange("x", false));
    apply(new DeleteExchange("/", "x", false));
    assertThat(catalog.exchange("/", "never-bound")).isNotNull();
  }

  private static PutUser user(String name, PasswordHash password, long revision) {
    return new PutUser(new UserDefinition(name, password, Set.of(), Map.of(), Map.of(), revision));
  }

  @Test
  void aUserIsNotReplacedByAnOlderChange() {
    PasswordHash password = PasswordHash.ofRandom("p");
    apply(user("guest", password, UserDefinition.FIRST));
    UserDefinition first = Objects.requireNonNull(catalog.user("guest"));
    apply(new PutUser(first.withTags(Set.of("a"))));
    apply(new PutUser(first.withTags(Set.of("b"))));
    assertThat(Objects.requireNonNull(catalog.user("guest")).tags()).containsExactly("a");

    apply(new DeleteUser("guest"), user("guest", password, UserDefinition.FIRST));
    assertThat(catalog.user("guest")).as("a delayed request of a node that started").isNull();
  }

  @Test
  void aVirtualHostIsNotReplacedByAnOlderChange() {
    VhostDefinition created = new VhostDefinition("v", Map.of());
    apply(new CatalogChange.PutVhost(created));
    VhostDefinition first = Objects.requireNonNull(catalog.vhost("v"));
    apply(new CatalogChange.PutVhost(first.withLimits(Map.of("max-queues", 1L))));
    apply(new CatalogChange.PutVhost(first.withLimits(Map.of("max-connections", 2L))));
    apply(new CatalogChange.PutVhost(created));
    assertThat(Objects.requireNonNull(catalog.vhost("v")).limits()).containsOnlyKeys("max-queues");

    apply(new DeleteVhost("v"), new CatalogChange.PutVhost(first.withLimits(Map.of())));
    assertThat(catalog.vhost("v")).as("a change of one that was deleted").isNull();
  }

  @Test
  void listenersHearOfChangesOfUsersAndVhostsOnly() {
    AtomicInteger calls = new AtomicInteger();
    catalog.onAccessChanged(calls::incrementAndGet);
    apply(queue("q", null, 0));
    assertThat(calls.get()).isZero();
    apply(user("u", PasswordHash.ofRandom("p"), UserDefinition.NEW));
    apply(new DeleteVhost("/"));
    assertThat(calls.get()).isEqualTo(2);
    assertThat(deleted).containsExactly("q");
  }

  @Test
  void entriesDoNotGoBack() {
    apply(queue("a", null, 0));
    assertThatThrownBy(() -> catalog.apply(0, List.of()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("entry 0 comes after entry 0 was applied");
  }

  @Test
  void aDamagedSnapshotIsNotRestored() {
    apply(
        queue("a", null, 0),
        new BindingDefinition("/", "amq.fanout", true, "a", "", Map.of()).toBind());
    byte[] whole = CatalogModelTest.written(catalog.capture());
    for (int length = 0; length < whole.length; length++) {
      byte[] cut = Arrays.copyOf(whole, length);
      assertThatThrownBy(() -> CatalogSnapshot.readFrom(new ByteArrayInputStream(cut)))
          .as("cut to %d bytes", length)
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void restoringNothingEmptiesTheState() {
    apply(queue("a", null, 0));
    catalog.restore(null);
    assertThat(catalog.queues()).isEmpty();
    assertThat(catalog.appliedIndex()).isEqualTo(-1);
  }

  /**
   * Each entry moves a queue's binding from one exchange to the other: a reader must never see both
   * or none.
   */
  @Test
  void readersSeeAllOfAnEntryOrNothing() {
    apply(exchange("left", false), exchange("right", false), exchange("both", false));
    apply(
        queue("q", null, 0), new BindingDefinition("/", "left", true, "q", "k", Map.of()).toBind());
    apply(
        new BindingDefinition("/", "both", false, "left", "k", Map.of()).toBind(),
        new BindingDefinition("/", "both", false, "right", "k", Map.of()).toBind());
    AtomicBoolean stop = new AtomicBoolean();
    List<CompletableFuture<Long>> readers =
        Stream.generate(() -> CompletableFuture.supplyAsync(() -> readUntil(stop)))
            .limit(2)
            .toList();
    // Makes the entry longer, so that readers run concurrently.
    CatalogChange nothing =
        new BindingDefinition("/", "left", true, "none", "", Map.of()).toUnbind();
    List<CatalogChange> pause = Collections.nCopies(500, nothing);
    for (int i = 0; i < 2_000; i++) {
      String from = i % 2 == 0 ? "left" : "right";
      String to = i % 2 == 0 ? "right" : "left";
      List<CatalogChange> entry = new ArrayList<>(pause);
      entry.add(0, new BindingDefinition("/", from, true, "q", "k", Map.of()).toUnbind());
      entry.add(new BindingDefinition("/", to, true, "q", "k", Map.of()).toBind());
      apply(entry.toArray(CatalogChange[]::new));
    }
    stop.set(true);
    assertThat(readers).allSatisfy(reader -> assertThat(reader.join()).isPositive());
  }

  private long readUntil(AtomicBoolean stop) {
    long reads = 0;
    while (!stop.get() || reads == 0) {
      assertThat(catalog.route("/", "both", "k", Map::of)).hasSize(1);
      long before = Commands.changes(catalog);
      List<QueueRef> left = catalog.route("/", "left", "k", Map::of);
      List<QueueRef> right = catalog.route("/", "right", "k", Map::of);
      if (Commands.changes(catalog) == before) {
        assertThat(Objects.requireNonNull(left).size() + Objects.requireNonNull(right).size())
            .isEqualTo(1);
      }
      reads++;
    }
    return reads;
  }

  /**
   * A client that has lost its node declares an exchange again, then its queue: the exchange went
   * with the lost queue's binding, and could not be bound to.
   */
  @Test
  void anExchangeStaysWhenALostQueueIsReplaced() {
    apply(exchange("x", true), queue("q", null, NODE_1));
    apply(new BindingDefinition("/", "x", true, "q", "k", Map.of()).toBind());
    apply(exchange("x", true), new DeleteReplacedQueue(1), queue("q", null, NODE_2));
    apply(new BindingDefinition("/", "x", true, "q", "k", Map.of()).toBind());
    assertThat(catalog.route("/", "x", "k", Map::of)).containsExactly(new QueueRef(2, NODE_2));

    apply(new DeleteQueue(2));
    assertThat(catalog.exchange("/", "x")).isNull();
  }

  private void apply(CatalogChange... commands) {
    catalog.apply(catalog.appliedIndex() + 1, List.of(commands));
  }

  private static DeclareQueue queue(String name, String owner, int shard) {
    return new DeclareQueue("/", name, false, owner != null, false, owner, shard, Map.of());
  }

  private static DeclareExchange exchange(String name, boolean autoDelete) {
    return new DeclareExchange(
        new ExchangeDefinition("/", name, "direct", true, autoDelete, false, Map.of()));
  }
}
