package io.quorate.node.lifecycle;

import io.quorate.raftqueue.system.TextFile;
import java.io.IOException;
import java.net.BindException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;

/** Names the cause of an I/O error during the start, in the operator's words. */
public final class StartFailures {

  private StartFailures() {}

  /** Libraries report ports and memory as I/O errors too; only the rest is about the data. */
  public static StartException explain(IOException failure, Path dataDirectory) {
    String message = String.valueOf(failure.getMessage());
    IOException innermost = failure;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof OutOfMemoryError memory) {
        return outOfMemory(memory);
      }
      if (cause instanceof BindException) {
        return new StartException(ExitCode.PORT, message);
      }
      if (cause instanceof UnknownHostException || cause instanceof SocketException) {
        return new StartException(
            ExitCode.PORT, "an address cannot be used: " + cause.getMessage());
      }
      innermost = cause instanceof IOException io ? io : innermost;
    }
    return new StartException(
        ExitCode.DATA_DIRECTORY,
        "data.dir %s cannot be used: %s"
            .formatted(
                dataDirectory,
                innermost instanceof FileSystemException ? describe(innermost) : message));
  }

  private static StartException outOfMemory(OutOfMemoryError error) {
    return new StartException(
        ExitCode.OUT_OF_MEMORY,
        "the node has too little memory (%s): increase QUORATE_HEAP, or lower the setting shards"
            .formatted(error.getMessage()));
  }

  /** The file and the reason, and the user if that is a part of the reason. */
  static String describe(IOException failure) {
    String reason = TextFile.reason(failure);
    if (failure instanceof AccessDeniedException) {
      reason += " for the user " + System.getProperty("user.name").replace("?", "of this process");
    } else if (failure instanceof FileAlreadyExistsException) {
      reason = "expected a directory, got a file";
    }
    return failure instanceof FileSystemException e ? e.getFile() + ": " + reason : reason;
  }
}
