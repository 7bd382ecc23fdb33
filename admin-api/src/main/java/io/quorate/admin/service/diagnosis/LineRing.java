package io.quorate.admin.service.diagnosis;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The latest lines of a log, in a file that has its full size from the start, so that a full disk
 * still takes them. For one thread.
 *
 * <p>A zero byte follows the latest line, and the oldest ones follow that. No line wraps around the
 * end, which is filled with line breaks instead.
 */
final class LineRing {

  /**
   * @param lines the oldest first
   * @param isComplete whether no line has been overwritten yet
   */
  record Contents(List<String> lines, boolean isComplete) {}

  private final Path file;
  private final int size;

  /** Where the zero byte is; -1 until the file has been read. */
  private int end = -1;

  LineRing(Path file, int size) {
    this.file = file;
    this.size = size;
  }

  /** Creates the file, also after someone has deleted or emptied it. */
  void open() throws IOException {
    if (file.toFile().length() != size) {
      Files.createDirectories(
          Objects.requireNonNull(file.getParent()),
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      Files.write(file, new byte[size]);
      end = 0;
    } else if (end < 0) {
      end = endOf(Files.readAllBytes(file));
    }
  }

  /** A crash at the turn can leave a file without a zero byte. */
  private static int endOf(byte[] bytes) {
    return IntStream.range(0, bytes.length).filter(at -> bytes[at] == 0).findFirst().orElse(0);
  }

  /**
   * @param line has no line break and no zero byte
   */
  void add(String line) throws IOException {
    byte[] bytes = (line + "\n\0").getBytes(StandardCharsets.UTF_8);
    if (bytes.length > size / 8) {
      throw new IOException("a line of " + bytes.length + " bytes is too long");
    }
    open();
    try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
      if (end + bytes.length >= size) {
        out.seek(end);
        out.writeBytes("\n".repeat(size - end));
        end = 0;
      }
      out.seek(end);
      out.write(bytes);
      end += bytes.length - 1;
    }
  }

  Contents read() throws IOException {
    open();
    byte[] bytes = Files.readAllBytes(file);
    int mark = endOf(bytes);
    Stream<String> older =
        new String(bytes, mark, bytes.length - mark, StandardCharsets.UTF_8).lines().skip(1);
    Stream<String> newer = new String(bytes, 0, mark, StandardCharsets.UTF_8).lines();
    return new Contents(
        Stream.concat(older, newer).filter(line -> !line.isEmpty()).toList(),
        bytes[bytes.length - 1] == 0);
  }
}
