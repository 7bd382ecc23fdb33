package io.quorate.raftqueue.cluster.trash;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Removes the expired definitions from the trash while this node leads the catalog. One thread at a
 * time calls {@link #tick}.
 */
final class DefinitionSweeper {

  private final NodeParts node;
  private final DeletedDefinitions definitions;
  private CompletableFuture<?> round = CompletableFuture.completedFuture(null);

  DefinitionSweeper(NodeParts node, DeletedDefinitions definitions) {
    this.node = node;
    this.definitions = definitions;
  }

  void tick() {
    if (round.isDone() && node.leads(RaftGroup.CATALOG)) {
      List<Long> overdue = definitions.findOverdue();
      if (!overdue.isEmpty()) {
        round = node.broker().get().changeCatalog(new CatalogChange.DropDefinitions(overdue));
      }
    }
  }
}
