package io.quorate.admin.cli;

import io.quorate.admin.v1.UndoOffer;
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
}
