package io.quorate.admin.cli.command;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** Writes a file that only its owner can read, and replaces an existing one at once. */
public final class PrivateFile {

  private PrivateFile() {}

  /** Whether a user who names this file means the output of the command. */
  public static boolean isStandardOutput(Path file) {
    return List.of("-", "/dev/stdout").contains(file.toString());
  }

  public static void write(ByteString content, Path file) throws IOException {
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      writeInPlace(content, file); // a pipe or a device must not be replaced
      return;
    }
    Path directory = file.toAbsolutePath().getParent();
    Path fresh =
        Files.createTempFile(
            directory,
            "quorate",
            ".new",
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    writeInPlace(content, fresh);
    Files.move(fresh, file, StandardCopyOption.REPLACE_EXISTING);
  }

  private static void writeInPlace(ByteString content, Path file) throws IOException {
    try (OutputStream out = Files.newOutputStream(file)) {
      content.writeTo(out);
    }
  }
}
