package io.quorate.admin.cli.command;

import io.quorate.admin.v1.UndoOffer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Whether a purge or a deletion passes the trash by. */
public final class ForeverOption {

  @Option(
      names = "--forever",
      description = "Erase instead of using the trash, so that this cannot be undone.")
  public boolean isSet;

  /** What the question before the change has to add. */
  public String warning(UndoOffer plan) {
    if (isSet) {
      return " for ever";
    }
    return plan.getObstacle().isEmpty() ? "" : " for ever, because " + plan.getObstacle();
  }

  /** What the answer has to add; null for nothing. */
  public @Nullable String advice(@Nullable String undo) {
    return isSet
        ? "anything that was removed earlier stays in the trash, if it is there: see 'quorate trash list' and 'quorate trash drop'"
        : undo;
  }
}
