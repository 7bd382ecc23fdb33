package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.List;

/** The result of applying a command; the same on every replica. */
public sealed interface CommandResult {

  CommandResult DONE = new Accepted(new CatalogResult.Done());

  record Accepted(CatalogResult result) implements CommandResult {}

  /**
   * The command changed nothing.
   *
   * @param shorterTexts see {@link RefusedException#shorterTexts}
   */
  record Refused(RefusedException.Reason reason, String text, List<String> shorterTexts)
      implements CommandResult {

    public Refused(RefusedException.Reason reason, String text) {
      this(reason, text, List.of());
    }

    public RefusedException toException() {
      return new RefusedException(reason, text, shorterTexts);
    }
  }
}
