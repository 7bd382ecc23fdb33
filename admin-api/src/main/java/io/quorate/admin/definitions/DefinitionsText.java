package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.system.TextFile;

/** Decodes a file with definitions. A replaced byte would give a queue or a user another name. */
public final class DefinitionsText {

  private DefinitionsText() {}

  /**
   * As {@link TextFile#decode}.
   *
   * @throws RefusedException COMMAND_INVALID if it has another encoding
   */
  public static String decode(byte[] file) {
    try {
      return TextFile.decode(file);
    } catch (TextFile.UnreadableException e) {
      throw new RefusedException(
          RefusedException.Reason.COMMAND_INVALID, String.valueOf(e.getMessage()));
    }
  }
}
