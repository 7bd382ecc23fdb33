package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.rights.Permissions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Compares the catalog with {@link Model} for random commands, and checks general properties. */
class CatalogModelTest {

  private static final List<Map<String, Object>> HEADERS =
      List.of(Map.of(), Map.of("h", 1), Map.of("g", 2L), Map.of("h", "1", "g", 2));

  @Provide
  Arbitrary<List<CatalogChange>> commands() {
    return Commands.lists();
  }

  @Property(tries = 250)
  void behavesLikeTheModel(@ForAll("commands") List<CatalogChange> commands) {
    Model model = new Model();
    List<Long> deleted = new ArrayList<>();
    LocalCatalog real = new LocalCatalog(queue -> deleted.add(queue.ref().id()));
    long index = 0;
    for (CatalogChange command : commands) {
      long version = Commands.changes(real);
      byte[] before = bytes(real, 0);
      CommandResult applied = real.apply(index++, List.of(command)).get(0);
      assertThat(text(applied)).as("%s", command).isEqualTo(model.apply(command));
      assertThat(Commands.changes(real) > version)
          .isEqualTo(!Arrays.equals(before, bytes(real, 0)));
      if (index % 10 == 0) {
        // In between as well: reads fill caches that later changes must clear.
        assertSameRoutes(real, model);
      }
    }
    assertThat(deleted).isEqualTo(model.deleted);
    assertSameCatalog(real, model);
    assertSameRoutes(real, model);
  }

  @Property(tries = 200)
  void commandsAreIdempotent(@ForAll("commands") List<CatalogChange> commands) {
    LocalCatalog once = new LocalCatalog(queue -> {});
    LocalCatalog twice = new LocalCatalog(queue -> {});
    for (int i = 0; i < commands.size(); i++) {
      once.apply(2L * i, List.of(commands.get(i)));
      twice.apply(2L * i, List.of(commands.get(i)));
      long version = Commands.changes(twice);
      twice.apply(2L * i + 1, List.of(commands.get(i)));
      assertThat(Commands.changes(twice)).as("%s", commands.get(i)).isEqualTo(version);
    }
    assertThat(bytes(twice, 0)).isEqualTo(bytes(once, 0));
  }

  @Property(tries = 200)
  void aSnapshotAndTheLaterEntriesGiveTheSameState(
      @ForAll("commands") List<CatalogChange> before, @ForAll("commands") List<CatalogChange> after)
      throws IOException {
    LocalCatalog straight = new LocalCatalog(queue -> {});
    Model model = new Model();
    before.forEach(model::apply);
    after.forEach(model::apply);
    straight.apply(0, before);
    CatalogSnapshot captured = straight.capture();
    List<CommandResult> expected = straight.apply(1, after);
    // Written after later changes, which the snapshot must not contain.
    CatalogSnapshot read = CatalogSnapshot.readFrom(new ByteArrayInputStream(written(captured)));
    LocalCatalog restored = new LocalCatalog(queue -> {});
    restored.restore(read);
    assertThat(restored.appliedIndex()).isZero();
    assertThat(written(restored.capture())).isEqualTo(written(captured));
    List<CatalogChange> decoded = CatalogCodecTest.roundTrip(after);
    assertThat(restored.apply(1, decoded)).hasToString(expected.toString());
    assertThat(written(restored.capture())).isEqualTo(written(straight.capture()));
    assertThat(restored.read(CatalogState::memory).longValue())
        .isEqualTo(straight.read(CatalogState::memory).longValue());
    assertSameRoutes(restored, model);
  }

  /** Also for a replica that learns of each change by a snapshot. */
  @Property(tries = 30, seed = "64")
  void idsLastUntilTheDeletionAndNeverReturn(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    LocalCatalog real = new LocalCatalog(queue -> {});
    int upgrade = random.nextInt(20);
    Set<Long> used = new HashSet<>(Set.of(0L));
    for (int step = 0; step < 60; step++) {
      Map<String, Long> before = accessIds(real);
      CatalogChange change =
          step == upgrade
              ? new CatalogChange.PutMembership(real.membership().withLevel(Release.LEVEL_3))
              : accessChange(real, random);
      assertThat(real.apply(step, List.of(change)).get(0))
          .isInstanceOf(CommandResult.Accepted.class);
      real.restore(CatalogSnapshot.readFrom(new ByteArrayInputStream(written(real.capture()))));
      for (Map.Entry<String, Long> now : accessIds(real).entrySet()) {
        if (step < upgrade || before.containsKey(now.getKey())) {
          assertThat(now.getValue()).isEqualTo(before.getOrDefault(now.getKey(), 0L));
        } else {
          assertThat(now.getValue()).isNotIn(used);
        }
        used.add(now.getValue());
      }
    }
  }

  private static Map<String, Long> accessIds(LocalCatalog catalog) {
    Map<String, Long> ids = new HashMap<>();
    catalog.users().forEach(user -> ids.put(user.name(), user.id()));
    catalog.vhosts().forEach(vhost -> ids.put(vhost.name(), vhost.id()));
    return ids;
  }

  private static CatalogChange accessChange(LocalCatalog catalog, Random random) {
    UserDefinition user = catalog.user("u");
    VhostDefinition vhost = catalog.vhost("v");
    Map<String, Long> limits = Map.of("max-connections", random.nextLong(3));
    Map<String, Permissions> granted = vhost == null ? Map.of() : Map.of("v", Permissions.ALL);
    return switch (random.nextInt(6)) {
      case 0 -> new CatalogChange.DeleteUser("u");
      case 1 -> new CatalogChange.DeleteVhost("v");
      case 2, 3 ->
          new CatalogChange.PutUser(
              new UserDefinition(
                      "u", null, Set.of(), granted, limits, user == null ? 0 : user.revision())
                  .withId(random.nextInt(3)));
      default ->
          new CatalogChange.PutVhost(
              new VhostDefinition("v", limits)
                  .withRevision(vhost == null ? 0 : vhost.revision())
                  .withId(random.nextInt(3)));
    };
  }

  /** Each look-up by an index finds what a scan finds. */
  private static void assertIndexesAgree(LocalCatalog real) {
    List<QueueDefinition> all = real.queues();
    long after = real.lastQueueId() / 2;
    List<QueueDefinition> later = all.stream().filter(queue -> queue.ref().id() > after).toList();
    assertThat(real.queuesAfter(after)).containsExactlyInAnyOrderElementsOf(later);
    assertThat(real.countQueues(shard -> true)).isEqualTo(real.countedQueues().size());
    for (int shard : all.stream().map(queue -> queue.ref().shard()).distinct().toList()) {
      assertThat(real.queuesOf(shard, after, 2))
          .isEqualTo(
              later.stream().filter(queue -> queue.ref().shard() == shard).limit(2).toList());
    }
    for (String vhost : real.vhosts().stream().map(one -> one.name()).toList()) {
      assertThat(real.queues(vhost))
          .isEqualTo(all.stream().filter(queue -> queue.vhost().equals(vhost)).toList());
      var bindings = real.bindings(vhost);
      for (String name : Commands.EXCHANGES) {
        assertThat(real.bindingsFrom(vhost, name))
            .isEqualTo(bindings.stream().filter(one -> one.source().equals(name)).toList());
        assertThat(real.bindingsTo(vhost, name))
            .containsExactlyInAnyOrderElementsOf(
                bindings.stream()
                    .filter(one -> !one.toQueue() && one.destination().equals(name))
                    .toList());
      }
    }
  }

  private static void assertSameCatalog(LocalCatalog real, Model model) {
    assertThat(real.vhosts()).containsExactlyElementsOf(model.vhosts.values());
    assertThat(real.users()).containsExactlyElementsOf(model.users.values());
    assertThat(real.accessVersion()).isEqualTo(model.accessVersion);
    assertThat(real.queues()).isEqualTo(model.queues);
    assertThat(real.lastQueueId()).isEqualTo(model.lastId);
    assertIndexesAgree(real);
    assertThat(real.capture().bindings()).hasSameSizeAs(model.edges);
    model.incarnations.forEach(
        (node, i) -> assertThat(Commands.incarnation(real, node)).isEqualTo(i));
    for (String vhost : model.vhosts.keySet()) {
      assertThat(real.exchanges(vhost))
          .isEqualTo(
              model.exchanges.stream()
                  .filter(e -> e.vhost().equals(vhost))
                  .sorted(Comparator.comparing(e -> e.name()))
                  .toList());
      for (String name : Commands.EXCHANGES) {
        assertThat(real.exchange(vhost, name)).isEqualTo(model.exchange(vhost, name));
      }
      for (String name : Commands.QUEUES) {
        QueueDefinition queue = real.queue(vhost, name);
        assertThat(queue).isEqualTo(model.queue(vhost, name));
        if (queue != null) {
          assertThat(real.queue(queue.ref().id())).isEqualTo(queue);
        }
      }
    }
  }

  private static void assertSameRoutes(LocalCatalog real, Model model) {
    for (String vhost : Commands.VHOSTS) {
      for (String exchange : Commands.EXCHANGES) {
        for (String key : Commands.KEYS) {
          for (Map<String, Object> headers : HEADERS) {
            // Twice: the second read can use a cache that the first one filled.
            for (int i = 0; i < 2; i++) {
              assertThat(ids(real.route(vhost, exchange, key, () -> headers)))
                  .as("%s to '%s' with '%s' and %s", vhost, exchange, key, headers)
                  .isEqualTo(model.route(vhost, exchange, key, headers));
            }
          }
        }
      }
    }
  }

  private static Set<Long> ids(List<QueueRef> queues) {
    if (queues == null) {
      return null;
    }
    assertThat(queues).doesNotHaveDuplicates();
    return queues.stream().map(QueueRef::id).collect(Collectors.toCollection(HashSet::new));
  }

  private static String text(CommandResult applied) {
    if (applied instanceof CommandResult.Refused refused) {
      return refused.reason().name();
    }
    CatalogResult result = ((CommandResult.Accepted) applied).result();
    return result instanceof CatalogResult.Queue queue
        ? "queue " + queue.queue().ref().id() + (queue.created() ? " new" : " old")
        : "done";
  }

  /** The state as bytes, as if {@code index} had been applied last. */
  private static byte[] bytes(LocalCatalog catalog, long index) {
    CatalogSnapshot s = catalog.capture();
    return written(
        new CatalogSnapshot(
            index,
            s.lastQueueId(),
            s.accessVersion(),
            s.vhosts(),
            s.exchanges(),
            s.queues(),
            s.bindings(),
            s.users(),
            s.incarnations(),
            s.policies(),
            s.parameters(),
            s.moves(),
            s.membership(),
            s.deduplicationIds(),
            s.tombstones(),
            s.lastDeletedNumber(),
            s.deleted()));
  }

  static byte[] written(CatalogSnapshot snapshot) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      snapshot.writeTo(out);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return out.toByteArray();
  }

  @Property(tries = 1)
  void theGeneratorReachesRefusalsAndSuccesses() {
    Set<String> answers = new HashSet<>();
    Commands.lists()
        .sampleStream()
        .limit(200)
        .forEach(
            commands -> {
              Model model = new Model();
              commands.forEach(command -> answers.add(model.apply(command).split(" ")[0]));
            });
    assertThat(answers)
        .containsExactlyInAnyOrder(
            "done",
            "queue",
            "NOT_FOUND",
            "ACCESS_REFUSED",
            "COMMAND_INVALID",
            "PRECONDITION_FAILED",
            "PROTECTED",
            "RESOURCE_LOCKED");
  }
}
