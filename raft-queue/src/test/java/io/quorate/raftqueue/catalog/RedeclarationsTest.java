package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.CatalogProposal;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Which changes a node may answer without an entry. */
class RedeclarationsTest {

  @Provide
  Arbitrary<List<CatalogChange>> commands() {
    return Commands.lists();
  }

  @Property(tries = 150, seed = "37")
  void exactlyTheAcceptedDeclarationsThatChangeNothingAreFound(
      @ForAll("commands") List<CatalogChange> commands) {
    LocalCatalog catalog = new LocalCatalog(queue -> {});
    raiseLevel(catalog);
    for (CatalogChange command : commands) {
      compareWithApply(catalog, command);
      compareWithApply(catalog, command); // now it often exists
    }
  }

  private static void compareWithApply(LocalCatalog catalog, CatalogChange command) {
    CatalogProposal proposal;
    try {
      proposal = catalog.propose(command);
    } catch (RefusedException e) {
      return; // never reaches the log
    }
    long index = catalog.appliedIndex();
    long version = Commands.changes(catalog);
    long memory = catalog.read(CatalogState::memory).longValue();

    LocalCatalog.Unchanged found = catalog.findUnchanged(proposal);

    assertThat(catalog.read(CatalogState::memory).longValue())
        .as("after looking for %s", command)
        .isEqualTo(memory);
    CommandResult applied = catalog.applyProposals(index + 1, List.of(proposal)).get(0);
    LocalCatalog.Unchanged expected =
        Redeclarations.isDeclaration(command)
                && Commands.changes(catalog) == version
                && applied instanceof CommandResult.Accepted accepted
            ? new LocalCatalog.Unchanged(index, accepted.result())
            : null;
    assertThat(found).as("%s", command).isEqualTo(expected);
  }

  private static void raiseLevel(LocalCatalog catalog) {
    catalog.apply(
        catalog.appliedIndex() + 1,
        List.of(
            new CatalogChange.PutMembership(
                Membership.NONE.withLevel(Release.LOWEST_SERVED_LEVEL))));
  }
}
