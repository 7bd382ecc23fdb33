package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.log.v1.CatalogProposal;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.Creation;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CreationsTest {

  private static final Creation EXCHANGE =
      new Creation(
          DefinitionName.ofExchange("/", "a"),
          new CatalogChange.DeclareExchange(
              new ExchangeDefinition("/", "a", "direct", true, false, false, Map.of())));

  /** Each has the same name, which only its kind distinguishes. */
  private static final Map<Creation, CatalogChange> DELETIONS =
      Map.of(
          EXCHANGE,
          new CatalogChange.DeleteExchange("/", "a", false),
          new Creation(
              DefinitionName.ofVhost("a"),
              new CatalogChange.PutVhost(new VhostDefinition("a", Map.of()))),
          new CatalogChange.DeleteVhost("a"),
          new Creation(
              DefinitionName.ofUser("a"),
              new CatalogChange.PutUser(
                  new UserDefinition("a", null, Set.of(), Map.of(), Map.of(), UserDefinition.NEW))),
          new CatalogChange.DeleteUser("a"),
          new Creation(
              DefinitionName.ofParameter("/", "shovel", "a"),
              new CatalogChange.PutParameter(
                  new ParameterDefinition(
                      "/", "shovel", "a", Map.of(), "", false, ParameterDefinition.ANY))),
          new CatalogChange.DeleteParameter("/", "shovel", "a", ParameterDefinition.ANY));

  private static LocalCatalog newCatalog(int level) {
    LocalCatalog catalog = new LocalCatalog(queue -> {});
    catalog.apply(1, List.of(new CatalogChange.PutMembership(Membership.NONE.withLevel(level))));
    return catalog;
  }

  private static boolean isAccepted(LocalCatalog catalog, CatalogProposal proposal) {
    return catalog.applyProposals(catalog.appliedIndex() + 1, List.of(proposal)).get(0)
        instanceof CommandResult.Accepted;
  }

  /** Each creation is proposed on an older state than the one that it is applied to. */
  @Test
  void aCreationSucceedsExactlyIfItsNameIsFreeWhenItIsApplied() {
    List<Creation> all =
        DELETIONS.keySet().stream().sorted(Comparator.comparing(one -> one.name().kind())).toList();
    for (int seed = 0; seed < 100; seed++) {
      Random random = new Random(seed);
      LocalCatalog catalog = newCatalog(Release.LEVEL_5);
      Set<Creation> existing = new HashSet<>();
      List<Map.Entry<Creation, CatalogProposal>> pending = new ArrayList<>();
      for (int step = 0; step < 60; step++) {
        Creation chosen = all.get(random.nextInt(all.size()));
        if (pending.isEmpty() || random.nextBoolean()) {
          CatalogProposal proposal = catalog.propose(chosen);
          assertThat(catalog.findUnchanged(proposal)).as("seed %d", seed).isNull();
          pending.add(Map.entry(chosen, proposal));
        } else if (random.nextInt(3) == 0) {
          assertThat(
                  isAccepted(
                      catalog, catalog.propose(Objects.requireNonNull(DELETIONS.get(chosen)))))
              .isTrue();
          existing.remove(chosen);
        } else {
          Map.Entry<Creation, CatalogProposal> next =
              pending.remove(random.nextInt(pending.size()));
          assertThat(isAccepted(catalog, next.getValue()))
              .as("seed %d", seed)
              .isEqualTo(existing.add(next.getKey()));
        }
      }
    }
  }

  @Test
  void atLevel4TheRequestingNodeChecksAndTheLogHasNoName() {
    LocalCatalog catalog = newCatalog(Release.LEVEL_4);
    assertThat(catalog.propose(EXCHANGE)).isEqualTo(catalog.propose(EXCHANGE.change()));
    assertThat(isAccepted(catalog, catalog.propose(EXCHANGE))).isTrue();
    assertThatThrownBy(() -> catalog.propose(EXCHANGE))
        .hasMessage("exchange 'a' in vhost '/' exists already");
  }
}
