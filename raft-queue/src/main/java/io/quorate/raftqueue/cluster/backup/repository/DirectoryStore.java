package io.quorate.raftqueue.cluster.backup.repository;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** A directory as a store. Only its owner can read it, since it has messages and passwords. */
final class DirectoryStore implements Store {

  private static final FileAttribute<Set<PosixFilePermission>> OWNER_DIRECTORY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
  private static final FileAttribute<Set<PosixFilePermission>> OWNER_FILE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  /** A channel copies what it reads or writes through a native buffer of that size. */
  private static final int SLICE_BYTES = 256 << 10;

  private final Path root;

  DirectoryStore(Path root) {
    this.root = root.toAbsolutePath();
  }

  @Override
  public List<Entry> list(String folder) throws IOException {
    List<Entry> entries = new ArrayList<>();
    if (Files.notExists(resolve(folder))) {
      return entries;
    }
    try (DirectoryStream<Path> files = Files.newDirectoryStream(resolve(folder))) {
      for (Path file : files) {
        describe(file).ifPresent(entries::add);
      }
    } catch (DirectoryIteratorException e) {
      throw new IOException(e);
    }
    return entries;
  }

  /** Another run may rename or delete a file while its folder is listed. */
  private static Optional<Entry> describe(Path file) throws IOException {
    try {
      BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
      return Optional.of(
          new Entry(
              file.getFileName().toString(), found.size(), found.lastModifiedTime().toInstant()));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  @Override
  public void put(String name, byte[] data, int length) throws IOException {
    Path file = resolve(name);
    Path folder = Objects.requireNonNull(file.getParent());
    create(folder);
    Path part = resolve(name + Layout.UNFINISHED);
    try (FileChannel channel =
        FileChannel.open(
            part,
            Set.of(
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.WRITE),
            OWNER_FILE)) {
      int written = 0;
      while (written < length) {
        written +=
            channel.write(ByteBuffer.wrap(data, written, Math.min(SLICE_BYTES, length - written)));
      }
      channel.force(true);
      Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(part);
    }
    DurableFiles.forceDirectory(folder);
  }

  private synchronized void create(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      Path parent = Objects.requireNonNull(folder.getParent());
      create(parent);
      Files.createDirectories(folder, OWNER_DIRECTORY);
      DurableFiles.forceDirectory(parent);
    }
  }

  @Override
  public ByteBuffer read(String name, long offset, int length) throws IOException {
    try (FileChannel channel = FileChannel.open(resolve(name))) {
      byte[] data = new byte[length];
      int filled = 0;
      while (filled < length) {
        ByteBuffer slice = ByteBuffer.wrap(data, filled, Math.min(SLICE_BYTES, length - filled));
        int read = channel.read(slice, offset + filled);
        if (read < 0) {
          break;
        }
        filled += read;
      }
      return ByteBuffer.wrap(data, 0, filled);
    }
  }

  /** A manifest that came back after a power cut would name pieces that are gone. */
  @Override
  public void delete(String name) throws IOException {
    Path file = resolve(name);
    if (Files.deleteIfExists(file)) {
      DurableFiles.forceDirectory(Objects.requireNonNull(file.getParent()));
    }
  }

  private Path resolve(String name) throws IOException {
    if (name.startsWith("/") || List.of(name.split("/", -1)).contains("..")) {
      throw new IOException("invalid name of a file in the backup: " + name);
    }
    return root.resolve(name);
  }
}
