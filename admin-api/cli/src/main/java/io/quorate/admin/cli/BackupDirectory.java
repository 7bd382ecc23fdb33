package io.quorate.admin.cli;

import com.google.protobuf.ByteString;
import io.quorate.admin.v1.BackupResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The directory into which a backup is written. Only its owner can read it, since it has messages
 * and password hashes. If it is closed before the last part, it is empty again.
 */
final class BackupDirectory implements AutoCloseable {

  private static final FileAttribute<Set<PosixFilePermission>> OWNER_DIRECTORY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
  private static final FileAttribute<Set<PosixFilePermission>> OWNER_FILE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  private final Path directory;
  private @Nullable FileChannel open;
  private @Nullable Path openFile;
  private long files;
  private long bytes;
  private boolean complete;

  private BackupDirectory(Path directory) {
    this.directory = directory;
  }

  /**
   * @throws AdminException if the directory has files
   */
  static BackupDirectory create(Path directory) throws IOException {
    Files.createDirectories(directory, OWNER_DIRECTORY);
    try (Stream<Path> existing = Files.list(directory)) {
      if (existing.findAny().isPresent()) {
        throw AdminException.failed(
            "%s has files: expected a new or an empty directory".formatted(directory));
      }
    }
    return new BackupDirectory(directory);
  }

  /** Writes a part; the last one only when all others are on disk. */
  void write(BackupResponse part) throws IOException {
    if (part.getFile().isEmpty()) {
      return;
    }
    Path file = directory.resolve(part.getFile()).normalize();
    if (!file.startsWith(directory.normalize())) {
      throw new IOException("invalid file name in the backup: " + part.getFile());
    }
    if (part.getLast()) {
      endFile();
      forceDirectories();
      Path fresh = file.resolveSibling(file.getFileName() + ".new");
      append(fresh, part.getData());
      endFile();
      Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE);
      forceDirectories();
      complete = true;
    } else {
      append(file, part.getData());
    }
  }

  private void append(Path file, ByteString data) throws IOException {
    FileChannel channel = open;
    if (channel == null || !file.equals(openFile)) {
      endFile();
      Files.createDirectories(file.getParent(), OWNER_DIRECTORY);
      channel =
          FileChannel.open(
              file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), OWNER_FILE);
      open = channel;
      openFile = file;
      files++;
    }
    ByteBuffer bytesToWrite = data.asReadOnlyByteBuffer();
    bytes += data.size();
    while (bytesToWrite.hasRemaining()) {
      channel.write(bytesToWrite);
    }
  }

  private void endFile() throws IOException {
    FileChannel channel = open;
    if (channel != null) {
      channel.force(true);
      channel.close();
      open = null;
    }
  }

  private void forceDirectories() throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path path : all.filter(Files::isDirectory).toList()) {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
          channel.force(true);
        }
      }
    }
  }

  boolean isComplete() {
    return complete;
  }

  long files() {
    return files;
  }

  long bytes() {
    return bytes;
  }

  @Override
  public void close() throws IOException {
    if (!complete) {
      endFile();
      try (Stream<Path> all = Files.walk(directory)) {
        for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
          if (!path.equals(directory)) {
            Files.delete(path);
          }
        }
      }
    }
  }
}
