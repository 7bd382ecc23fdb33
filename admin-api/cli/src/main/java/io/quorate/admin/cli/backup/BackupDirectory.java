package io.quorate.admin.cli.backup;

import com.google.protobuf.ByteString;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.v1.BackupResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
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
 * and password hashes. If it is closed before the last part, it is empty again. Of several backups
 * into one directory, the first to write gets it, and the others change nothing there.
 */
public final class BackupDirectory implements AutoCloseable {

  private static final FileAttribute<Set<PosixFilePermission>> OWNER_DIRECTORY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
  private static final FileAttribute<Set<PosixFilePermission>> OWNER_FILE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  /** Keeps other backups out, and in the end becomes the last part. */
  private static final String CLAIM = "incomplete";

  private final Path directory;
  private boolean isClaimed;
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
  public static BackupDirectory create(Path directory) throws IOException {
    Files.createDirectories(directory, OWNER_DIRECTORY);
    if (hasMoreFiles(directory, 0)) {
      throw notEmpty(directory);
    }
    // A walk does not follow a link, and no path starts with the normal form of ".".
    return new BackupDirectory(directory.toRealPath());
  }

  private static boolean hasMoreFiles(Path directory, int count) throws IOException {
    try (Stream<Path> existing = Files.list(directory)) {
      return existing.skip(count).findAny().isPresent();
    }
  }

  private static AdminException notEmpty(Path directory) {
    return AdminException.failed(
        "%s has files: expected a new or an empty directory".formatted(directory));
  }

  /** Another backup may have begun, or even ended, since the directory was found empty. */
  private void claim() throws IOException {
    Path claim = directory.resolve(CLAIM);
    try {
      Files.createFile(claim, OWNER_FILE);
    } catch (FileAlreadyExistsException e) {
      throw notEmpty(directory);
    }
    if (hasMoreFiles(directory, 1)) {
      Files.delete(claim);
      throw notEmpty(directory);
    }
    isClaimed = true;
  }

  /** Writes a part; the last one only when all others are on disk. */
  public void write(BackupResponse part) throws IOException {
    if (part.getFile().isEmpty()) {
      return;
    }
    Path file = directory.resolve(part.getFile()).normalize();
    if (!file.startsWith(directory)) {
      throw new IOException("invalid file name in the backup: " + part.getFile());
    }
    if (!isClaimed) {
      claim();
    }
    if (part.getLast()) {
      endFile();
      forceDirectories();
      Path fresh = directory.resolve(CLAIM);
      open = FileChannel.open(fresh, StandardOpenOption.WRITE);
      openFile = fresh;
      files++;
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

  public boolean isComplete() {
    return complete;
  }

  public long files() {
    return files;
  }

  public long bytes() {
    return bytes;
  }

  @Override
  public void close() throws IOException {
    if (isClaimed && !complete) {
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
