package io.quorate.admin.cli;

import io.quorate.admin.v1.UndoOffer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Whether a purge or a deletion passes the trash by. */
final class ForeverOption {

  @Option(
      names = "--forever",
      description = "Remove the messages at once, so that the trash cannot restore them.")
  boolean isSet;

  /** What the question before the change has to add. */
  String warning(UndoOffer plan) {
    if (isSet) {
      return " for ever";
    }
    return plan.getObstacle().isEmpty() ? "" : " for ever, because " + plan.getObstacle();
  }

  /** What the answer has to add; null for nothing. */
  @Nullable String advice(@Nullable String undo) {
    return isSet
        ? "what was purged or deleted earlier stays in the trash: see 'quorate trash list' and 'quorate trash drop'"
        : undo;
  }
}
