package io.quorate.raftqueue.api.catalog;

/** The answer to a {@link CatalogChange} that was not refused. */
public sealed interface CatalogResult {

  /** Done, or nothing was to do. */
  record Done() implements CatalogResult {}

  /** The queue, and whether this command created it. */
  record Queue(QueueDefinition queue, boolean created) implements CatalogResult {}
}
