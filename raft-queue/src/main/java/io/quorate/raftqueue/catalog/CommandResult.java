package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.failure.RefusedException;

/** The result of applying a command; the same on every replica. */
public sealed interface CommandResult {

  CommandResult DONE = new Accepted(new CatalogResult.Done());

  record Accepted(CatalogResult result) implements CommandResult {}

  /** The command changed nothing. */
  record Refused(RefusedException.Reason reason, String text) implements CommandResult {

    public RefusedException toException() {
      return new RefusedException(reason, text);
    }
  }
}
