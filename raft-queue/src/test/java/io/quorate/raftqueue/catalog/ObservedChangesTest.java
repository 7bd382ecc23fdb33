package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.BrokerObserver;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class ObservedChangesTest {
  private final LocalCatalog catalog = new LocalCatalog(queue -> {});

  /** Auto-delete exchanges and deleted virtual hosts change much that no request names. */
  @Property(tries = 50, seed = "43")
  void whoeverFollowsTheChangesKnowsTheCatalog(@ForAll long seed) {
    Random random = new Random(seed);
    Set<Object> known = new HashSet<>(definitions());
    for (int step = 0; step < 300; step++) {
      List<BrokerObserver.Change> changes = new ArrayList<>();
      long index = catalog.appliedIndex() + 1;
      catalog.applyProposals(index, List.of(catalog.propose(change(random))), Map.of(0, changes));

      for (BrokerObserver.Change change : changes) {
        assertThat(change.before() == null || known.remove(change.before()))
            .as("%s", change)
            .isTrue();
        assertThat(change.after() == null || known.add(change.after())).as("%s", change).isTrue();
      }
      assertThat(known).isEqualTo(definitions());
    }
  }

  private Set<Object> definitions() {
    Set<Object> all = new HashSet<>(catalog.queues());
    all.addAll(catalog.policies());
    for (VhostDefinition vhost : catalog.vhosts()) {
      all.add(vhost);
      all.addAll(catalog.exchanges(vhost.name()));
      all.addAll(catalog.bindings(vhost.name()));
    }
    return all;
  }

  private CatalogChange change(Random random) {
    String name = "n" + random.nextInt(3);
    BindingDefinition binding =
        new BindingDefinition(
            "v", name, random.nextBoolean(), "n" + random.nextInt(3), "k", Map.of());
    return switch (random.nextInt(14)) {
      case 0 -> new CatalogChange.PutVhost(new VhostDefinition("v", Map.of()));
      case 1 ->
          random.nextInt(4) == 0
              ? new CatalogChange.DeleteVhost("v")
              : new CatalogChange.DeletePolicy("v", name, false);
      case 2, 3, 4 ->
          new CatalogChange.DeclareExchange(
              new ExchangeDefinition(
                  "v", name, "direct", true, random.nextBoolean(), false, Map.of()));
      case 5 -> new CatalogChange.DeleteExchange("v", name, false);
      case 6 -> new CatalogChange.DeclareQueue("v", name, true, false, false, null, 0, Map.of());
      case 7 -> new CatalogChange.DeleteQueue(catalog.lastQueueId() - random.nextInt(3));
      case 8 ->
          new CatalogChange.PutPolicy(
              new PolicyDefinition(
                  "v", name, false, ".*", "all", random.nextInt(2), Map.of("max-length", 5L)));
      case 9 -> binding.toUnbind();
      default -> binding.toBind();
    };
  }
}
