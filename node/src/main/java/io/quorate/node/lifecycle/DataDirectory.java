package io.quorate.node.lifecycle;

import io.quorate.node.config.DirectoryMark;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.system.Platform;
import io.quorate.raftqueue.system.TextFile;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directory of a node. It is locked while the node runs. A file in it has the name of the
 * cluster and the number of the node: another node refuses to start on it. For one thread.
 */
public final class DataDirectory implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger("Node");

  public static final String LOCK_FILE = "node.lock";
  public static final String IDENTITY_FILE = DirectoryMark.FILE;
  private static final String CLUSTER = "cluster.name";
  private static final String NODE = "node.id";
  private static final String ID = "directory.id";

  /** Tells whether a directory has data of a cluster. */
  @FunctionalInterface
  public interface Use {
    boolean isUsed(Path directory) throws IOException;
  }

  private final Path directory;
  private final FileChannel lockChannel;
  private final Properties identity;

  private DataDirectory(Path directory, FileChannel lockChannel, Properties identity) {
    this.directory = directory;
    this.lockChannel = lockChannel;
    this.identity = identity;
  }

  /**
   * Opens the directory, or creates it. A new one belongs to no node yet, see {@link #setNode}.
   *
   * @param node number of the node; 0 if only the directory knows it
   * @param use is asked under the lock. An unused directory belongs to no node and no cluster, so a
   *     start that was refused or never got further does not bind the next one
   * @throws StartException if the directory is not writable, is in use, or belongs to another node
   */
  public static DataDirectory open(Path path, String cluster, int node, Use use)
      throws StartException {
    Path directory = path.toAbsolutePath().normalize();
    FileChannel channel = null;
    boolean opened = false;
    try {
      Files.createDirectories(directory);
      protect(directory);
      channel =
          FileChannel.open(
              directory.resolve(LOCK_FILE),
              StandardOpenOption.CREATE,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE);
      lock(channel, directory);
      Properties identity = identity(directory, cluster, node, use);
      requireHardLinks(directory);
      opened = true;
      return new DataDirectory(directory, channel, identity);
    } catch (IOException e) {
      throw new StartException(
          ExitCode.DATA_DIRECTORY,
          "data.dir %s cannot be used: %s".formatted(directory, StartFailures.describe(e)));
    } finally {
      if (!opened && channel != null) {
        closeQuietly(channel);
      }
    }
  }

  /** Other users of the machine must not read messages and password hashes. */
  private static void protect(Path directory) throws IOException {
    if (!Platform.isPosix(directory)) {
      LOG.warn(
          "data.dir {} is not on a POSIX file system: use this node only for tests, since a loss"
              + " of power can lose confirmed messages",
          directory);
      return;
    }
    Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(directory);
    if (permissions.removeAll(PosixFilePermissions.fromString("------rwx"))) {
      try {
        Files.setPosixFilePermissions(directory, permissions);
      } catch (FileSystemException e) { // only the owner may change the mode
        LOG.warn(
            "all users of this machine can read data.dir {}: as its owner, run chmod o-rwx on it",
            directory);
      }
    }
  }

  /** Votes and snapshots need them. Without this check the node would report a failed disk. */
  static void requireHardLinks(Path directory) throws IOException, StartException {
    Path file = directory.resolve(".link-check");
    Path link = directory.resolve(".link-check-2");
    Files.deleteIfExists(link);
    Files.deleteIfExists(file);
    Files.createFile(file);
    try {
      Files.createLink(link, file);
    } catch (FileSystemException | UnsupportedOperationException e) {
      throw new StartException(
          ExitCode.DATA_DIRECTORY,
          ("data.dir %s cannot be used: a hard link cannot be created there (%s). Expected a file"
                  + " system such as ext4 or XFS, not an SMB share or FAT")
              .formatted(
                  directory, e instanceof IOException io ? TextFile.reason(io) : "not supported"));
    } finally {
      Files.deleteIfExists(link);
      Files.delete(file);
    }
  }

  private static void lock(FileChannel channel, Path directory) throws IOException, StartException {
    FileLock lock;
    try {
      lock = channel.tryLock();
    } catch (OverlappingFileLockException e) {
      lock = null;
    }
    if (lock == null) {
      throw new StartException(
          ExitCode.DATA_DIRECTORY,
          "data.dir %s is in use by process %s: expected a directory for this node alone"
              .formatted(directory, holder(channel)));
    }
    channel.truncate(0);
    byte[] pid = Long.toString(ProcessHandle.current().pid()).getBytes(StandardCharsets.UTF_8);
    channel.write(ByteBuffer.wrap(pid), 0);
  }

  private static String holder(FileChannel channel) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(32);
    int read = channel.read(buffer, 0);
    return read <= 0 ? "?" : new String(buffer.array(), 0, read, StandardCharsets.UTF_8).strip();
  }

  private static Properties identity(Path directory, String cluster, int node, Use use)
      throws IOException, StartException {
    Path file = directory.resolve(IDENTITY_FILE);
    Properties identity = new Properties();
    if (!Files.exists(file)) {
      identity.setProperty(CLUSTER, cluster);
      identity.setProperty(DirectoryMark.KEY, "3");
      identity.setProperty(ID, UUID.randomUUID().toString());
      write(file, identity);
      return identity;
    }
    identity.load(new StringReader(Files.readString(file)));
    if (!use.isUsed(directory)) {
      identity.setProperty(CLUSTER, cluster);
      identity.remove(NODE);
      write(file, identity);
    }
    String itsCluster = identity.getProperty(CLUSTER, "?");
    String itsNode = identity.getProperty(NODE, "0");
    boolean isNode = node == 0 || itsNode.equals("0") || itsNode.equals(Integer.toString(node));
    if (!itsCluster.equals(cluster) || !isNode) {
      throw new StartException(
          ExitCode.DATA_DIRECTORY,
          "data.dir %s belongs to node %s of cluster '%s'; this is node %d of cluster '%s'"
              .formatted(directory, itsNode, itsCluster, node, cluster));
    }
    if (!identity.containsKey(ID)) { // the oldest directories have none
      identity.setProperty(ID, UUID.randomUUID().toString());
      write(file, identity);
    }
    return identity;
  }

  private static void write(Path file, Properties identity) throws IOException {
    StringBuilder text = new StringBuilder();
    new TreeMap<>(identity).forEach((name, value) -> text.append(name + "=" + value + "\n"));
    DurableFiles.write(file, text.toString());
  }

  /** The number of the node; 0 if it has none yet. */
  public int node() {
    return Integer.parseInt(identity.getProperty(NODE, "0"));
  }

  /** Gives the directory to a node. That is for good once the directory is used. */
  public void setNode(int node) throws IOException {
    if (node() != node) {
      identity.setProperty(NODE, Integer.toString(node));
      write(directory.resolve(IDENTITY_FILE), identity);
    }
  }

  /** A random id, the same as long as the directory exists. */
  public String id() {
    return identity.getProperty(ID, "");
  }

  /** The absolute path of the directory. */
  public Path path() {
    return directory;
  }

  /** Releases the lock. */
  @Override
  public void close() {
    closeQuietly(lockChannel);
  }

  private static void closeQuietly(@Nullable FileChannel channel) {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
