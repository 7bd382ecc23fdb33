package io.quorate.raftqueue.catalog;

import io.quorate.log.v1.CatalogProposal;
import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import org.jspecify.annotations.Nullable;

/**
 * Tells the shards that a purge or a deletion is for ever, so that they erase its messages. Unlike
 * {@link TrashLabels}, it depends on no setting, no policy and no kind of queue.
 */
public record ErasureLabels(LocalCatalog catalog) {

  /** For a purge or a trim. */
  public static final TrashLabel FOREVER =
      TrashLabel.newBuilder()
          .setDisposal(Disposal.newBuilder().setCause(Disposal.Cause.PURGED).setIsForever(true))
          .build();

  /** Null below level 5. */
  public @Nullable TrashLabel ofPurge() {
    return catalog.trashLabels().canErase() ? FOREVER : null;
  }

  /** Adds to the verdict on a deletion that it is for ever, if it is. */
  public CatalogProposal complete(
      CatalogProposal proposal, CatalogChange change, @Nullable String user) {
    if (!(change instanceof CatalogChange.Deletion deletion
        && deletion.isForever()
        && catalog.trashLabels().canErase())) {
      return proposal;
    }
    CatalogProposal.Builder completed = proposal.toBuilder();
    Disposal.Builder disposal =
        completed.getVerdictBuilder().getTrashBuilder().getDisposalBuilder().setIsForever(true);
    if (change instanceof CatalogChange.DeleteVhost) {
      disposal.setCause(Disposal.Cause.VHOST_DELETED);
    }
    if (user != null) {
      disposal.setUser(user);
    }
    return completed.build();
  }
}
