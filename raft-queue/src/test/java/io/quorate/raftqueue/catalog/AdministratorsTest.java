package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.log.v1.CatalogProposal;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteUser;
import io.quorate.raftqueue.api.catalog.CatalogChange.Guard;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutUser;
import io.quorate.raftqueue.api.catalog.CatalogChange.UserChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.rights.PasswordHash;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AdministratorsTest {
  private static final Guard BY_PASSWORD = new Guard(false, "");
  private static final PasswordHash PASSWORD = PasswordHash.ofRandom("secret");
  private static final List<String> NAMES = List.of("ann", "bob", "eve");

  private static LocalCatalog newCatalog(int level) {
    LocalCatalog catalog = new LocalCatalog(queue -> {});
    catalog.apply(
        1,
        List.of(
            new CatalogChange.PutMembership(Membership.NONE.withLevel(level)),
            put(catalog, "ann", true, true)));
    return catalog;
  }

  private static PutUser put(
      LocalCatalog catalog, String name, boolean hasTag, boolean hasPassword) {
    UserDefinition old = catalog.user(name);
    return new PutUser(
        new UserDefinition(
            name,
            hasPassword ? PASSWORD : null,
            hasTag ? Set.of(UserDefinition.ADMINISTRATOR) : Set.of(),
            Map.of(),
            Map.of(),
            old == null ? UserDefinition.NEW : old.revision()));
  }

  private static boolean isAccepted(LocalCatalog catalog, CatalogProposal proposal) {
    return catalog.applyProposals(catalog.appliedIndex() + 1, List.of(proposal)).get(0)
        instanceof CommandResult.Accepted;
  }

  private static Set<String> findAdministrators(LocalCatalog catalog) {
    Set<String> names = new HashSet<>();
    for (UserDefinition user : catalog.users()) {
      if (user.password() != null && user.tags().contains(UserDefinition.ADMINISTRATOR)) {
        names.add(user.name());
      }
    }
    return names;
  }

  /** Each change is proposed on an older state than the one that it is applied to. */
  @Test
  void concurrentChangesLeaveAnAdministratorAndOnlyTheLastOneIsKept() {
    int kept = 0;
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      LocalCatalog catalog = newCatalog(Release.LEVEL_5);
      LocalCatalog replica = newCatalog(Release.LEVEL_5);
      List<UserChange> changes = new ArrayList<>();
      List<CatalogProposal> proposals = new ArrayList<>();
      List<Long> versions = new ArrayList<>();
      for (int step = 0; step < 60; step++) {
        if (changes.isEmpty() || random.nextBoolean()) {
          String name = NAMES.get(random.nextInt(NAMES.size()));
          UserChange change =
              random.nextInt(3) == 0
                  ? new DeleteUser(name)
                  : put(catalog, name, random.nextInt(4) > 0, random.nextInt(4) > 0);
          changes.add(change);
          proposals.add(catalog.propose(change.with(BY_PASSWORD)));
          versions.add(catalog.accessVersion());
          continue;
        }
        int next = random.nextInt(changes.size());
        UserChange change = changes.remove(next);
        CatalogProposal proposal = proposals.remove(next);
        boolean isCurrent = versions.remove(next) == catalog.accessVersion();
        boolean isLast = findAdministrators(catalog).equals(Set.of(change.name()));
        boolean isAccepted = isAccepted(catalog, proposal);
        assertThat(isAccepted(replica, proposal)).as("seed %d", seed).isEqualTo(isAccepted);
        assertThat(findAdministrators(catalog)).as("seed %d", seed).isNotEmpty();
        if (change instanceof DeleteUser && (isCurrent || isLast)) {
          assertThat(isAccepted).as("seed %d", seed).isEqualTo(!isLast);
          kept += isLast ? 1 : 0;
        }
      }
    }
    assertThat(kept).isPositive();
  }

  @Test
  void aChangeOfTheOnlyAdministratorDoesNotHinderTheDeletionOfAnotherUser() {
    LocalCatalog catalog = newCatalog(Release.LEVEL_5);
    assertThat(isAccepted(catalog, catalog.propose(put(catalog, "bob", false, true)))).isTrue();
    CatalogProposal deletion = catalog.propose(new DeleteUser("bob", BY_PASSWORD));
    assertThat(isAccepted(catalog, catalog.propose(put(catalog, "ann", true, false)))).isTrue();
    assertThat(isAccepted(catalog, deletion)).isTrue();
  }

  @Test
  void anAdministratorWithoutAPasswordCountsIfItIsKnownToLogIn() {
    LocalCatalog catalog = newCatalog(Release.LEVEL_5);
    assertThat(isAccepted(catalog, catalog.propose(put(catalog, "bob", true, false)))).isTrue();
    DeleteUser ann = new DeleteUser("ann");
    for (Guard guard : List.of(BY_PASSWORD, new Guard(false, "eve"))) {
      assertThat(catalog.check(List.of(ann.with(guard))).get(0).refusal()).isNotNull();
    }
    for (Guard guard : List.of(new Guard(false, "bob"), new Guard(true, ""))) {
      assertThat(catalog.check(List.of(ann.with(guard), new DeleteUser("bob").with(guard))))
          .map(effect -> effect.refusal() == null)
          .containsExactly(true, false);
    }
  }

  @Test
  void atLevel4TheRequestingNodeChecksAndTheLogHasNoGuard() {
    LocalCatalog catalog = newCatalog(Release.LEVEL_4);
    DeleteUser ann = new DeleteUser("ann", BY_PASSWORD);
    assertThatThrownBy(() -> catalog.propose(ann)).hasMessageContaining("the last administrator");
    assertThat(isAccepted(catalog, catalog.propose(put(catalog, "bob", true, true)))).isTrue();
    assertThat(catalog.propose(ann)).isEqualTo(catalog.propose(new DeleteUser("ann")));
  }
}
