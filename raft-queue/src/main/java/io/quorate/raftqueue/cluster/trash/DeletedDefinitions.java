package io.quorate.raftqueue.cluster.trash;

import io.quorate.log.v1.DeletedDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.RestoreHold;
import io.quorate.raftqueue.api.trash.DefinitionEntry;
import io.quorate.raftqueue.api.trash.TrashEntry;
import io.quorate.raftqueue.catalog.DefinitionTrash;
import io.quorate.raftqueue.catalog.LocalCatalog;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads this node's copy of the {@link DefinitionTrash}. An expired entry is hidden at once, so
 * that its removal can wait for others. Thread-safe.
 */
public record DeletedDefinitions(LocalCatalog catalog, LongSupplier clockMs, long retentionMs)
    implements DefinitionEntry.Source {

  @Override
  public List<DefinitionEntry> list(@Nullable String vhost, @Nullable String name) {
    return catalog.trashLabels().readDefinitions(trash -> List.copyOf(trash.all())).stream()
        .filter(entry -> vhost == null || vhost.equals(entry.getVhost()))
        .filter(entry -> name == null || name.equals(entry.getName()))
        .filter(entry -> !isExpired(entry))
        .map(this::decode)
        .toList();
  }

  @Override
  public @Nullable DefinitionEntry find(long number) {
    return unlessExpired(
        catalog
            .trashLabels()
            .<@Nullable DeletedDefinition>readDefinitions(trash -> trash.get(number)));
  }

  @Override
  public @Nullable DefinitionEntry ofQueue(long queueId) {
    return unlessExpired(
        catalog
            .trashLabels()
            .<@Nullable DeletedDefinition>readDefinitions(trash -> trash.ofQueue(queueId)));
  }

  /**
   * The numbers of the expired entries, once the oldest is overdue by a hundredth of the retention.
   * So their removal takes at most about a hundred entries of the log in that time.
   */
  public List<Long> findOverdue() {
    return catalog
        .trashLabels()
        .readDefinitions(
            trash ->
                trash.all().stream()
                        .limit(1)
                        .anyMatch(oldest -> ageMs(oldest) >= retentionMs + retentionMs / 100)
                    ? trash.all().stream()
                        .filter(this::isExpired)
                        .map(DeletedDefinition::getNumber)
                        .toList()
                    : List.of());
  }

  private long ageMs(DeletedDefinition entry) {
    return clockMs.getAsLong() - entry.getTimeMs();
  }

  private boolean isExpired(DeletedDefinition entry) {
    return ageMs(entry) >= retentionMs && entry.getTimeMs() > RestoreHold.ofTrash(catalog);
  }

  private @Nullable DefinitionEntry unlessExpired(@Nullable DeletedDefinition entry) {
    return entry == null || isExpired(entry) ? null : decode(entry);
  }

  private DefinitionEntry decode(DeletedDefinition entry) {
    return new DefinitionEntry(
        entry.getNumber(),
        DefinitionEntry.Kind.valueOf(entry.getKind().name()),
        entry.getVhost(),
        entry.getVhostId(),
        entry.getName(),
        entry.getType(),
        entry.getKind() == DeletedDefinition.Kind.QUEUE
            ? new QueueRef(entry.getDeclared(), entry.getShard())
            : null,
        TrashEntry.Cause.valueOf(entry.getDisposal().getCause().name()),
        entry.getDisposal().hasUser() ? entry.getDisposal().getUser() : null,
        entry.getTimeMs(),
        entry.getTimeMs() + retentionMs,
        entry.getRestoredAs(),
        () -> DefinitionTrash.contentsOf(entry));
  }
}
