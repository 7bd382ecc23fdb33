package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.raft.StoredSnapshot;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.system.FileDigests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshots of a group on disk.
 *
 * <p>A snapshot consists of the file {@code snapshot.TERM_INDEX}, its MD5 digest and the directory
 * {@code files.TERM_INDEX} with the attachments of the state. The names of the first two are those
 * of Ratis's own storage.
 *
 * <p>The attachments are made durable before the file that refers to them, and are deleted after
 * it. They have no digests, because they can be many gigabytes and a start must not read them all.
 * The state verifies them when it reads them.
 *
 * <p>The latest snapshot is cached, because Ratis asks for it with each append.
 */
public final class SnapshotStore implements StateMachineStorage {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotStore.class);

  /** Number of snapshots kept on disk, including the latest. */
  public static final int MAX_SNAPSHOTS = 2;

  private static final Pattern ATTACHMENTS = Pattern.compile("files\\.(\\d+_\\d+)");
  private static final String DIGEST_SUFFIX = ".md5";
  private static final String CORRUPT_SUFFIX = ".corrupt";

  /** Prefix of the directories in which Ratis stores received snapshots. */
  private static final String RECEIVED_PREFIX = "snapshot-";

  private static final String HELD = "restoring";

  private @Nullable Path root;
  private @Nullable CopiedSnapshot copy;
  private volatile @Nullable GroupSnapshot latest;

  /** The latest snapshot, and earlier ones that may still be sent to followers. */
  private final Set<GroupSnapshot> published = ConcurrentHashMap.newKeySet();

  /** The files of the snapshot being received that are complete and forced. */
  private final Set<Path> forced = ConcurrentHashMap.newKeySet();

  @Override
  public void init(RaftStorage storage) throws IOException {
    open(storage.getStorageDir().getRoot().toPath());
  }

  /**
   * @param group directory of the group; exists
   */
  public void open(Path group) throws IOException {
    root = group;
    copy = new CopiedSnapshot(group);
    Files.createDirectories(directory());
    Files.createDirectories(temporaryDirectory());
    DurableFiles.deleteContents(temporaryDirectory());
    DurableFiles.forceDirectory(group);
    Path parent = group.getParent();
    if (parent != null) {
      DurableFiles.forceDirectory(parent);
    }
    deleteOrphanedAttachments();
    List<Path> corrupt = loadLatest();
    checkLogContinuity();
    // Only now that the log replaces them, because the next start deletes their attachments.
    setAside(corrupt);
  }

  /** Deletes attachments whose snapshot is incomplete or deleted. */
  private void deleteOrphanedAttachments() throws IOException {
    for (Path path : DurableFiles.list(directory())) {
      Matcher matcher = ATTACHMENTS.matcher(path.getFileName().toString());
      if (matcher.matches() && !Files.exists(path.resolveSibling("snapshot." + matcher.group(1)))) {
        DurableFiles.delete(path);
      }
    }
  }

  /** Finds the newest snapshot with a correct digest. Returns the files of the newer ones. */
  private List<Path> loadLatest() throws IOException {
    List<Path> corrupt = new ArrayList<>();
    List<GroupSnapshot> stored = listNewestFirst();
    latest = null;
    for (GroupSnapshot snapshot : stored) {
      Path file = snapshot.file();
      MD5Hash digest = snapshot.digest();
      if (digest != null && digest.equals(MD5Hash.newInstance(FileDigests.md5(file)))) {
        latest = snapshot;
        published.add(snapshot);
        break;
      }
      LOG.error("snapshot {} is corrupt: {} digest", file, digest == null ? "no" : "wrong");
      corrupt.add(file);
    }
    return corrupt;
  }

  private static void setAside(List<Path> corrupt) throws IOException {
    for (Path file : corrupt) {
      Path renamed = file.resolveSibling(file.getFileName() + CORRUPT_SUFFIX);
      Files.move(file, renamed, StandardCopyOption.REPLACE_EXISTING);
    }
  }

  /**
   * @throws IOException if entries are missing between the latest snapshot and the log
   */
  private void checkLogContinuity() throws IOException {
    long first = Long.MAX_VALUE;
    for (Path path : DurableFiles.list(logDirectory())) {
      first = Math.min(first, OpenSegment.firstIndex(path));
    }
    GroupSnapshot snapshot = latest;
    long covered = snapshot == null ? -1 : snapshot.getIndex();
    if (first != Long.MAX_VALUE && first > covered + 1) {
      throw new IOException(
          "log entries missing in "
              + root()
              + ": the newest valid snapshot ends with entry "
              + covered
              + ", the log begins with entry "
              + first
              + ". Move this directory away to restore the replica from the other nodes");
    }
  }

  @Override
  public @Nullable GroupSnapshot getLatestSnapshot() {
    return latest;
  }

  /** Returns the path for a new snapshot of this replica. No file exists there. */
  public Path newFile() throws IOException {
    return clearTemporary("own-snapshot");
  }

  /** Returns the path for the attachments of a new snapshot. No directory exists there. */
  public Path newAttachments() throws IOException {
    return clearTemporary("own-files");
  }

  /** Deletes what is left of a new snapshot that was not stored. */
  public void deleteUnfinished() throws IOException {
    newFile();
    newAttachments();
    clearTemporary("own-sm");
  }

  private Path clearTemporary(String name) throws IOException {
    Path path = temporaryDirectory().resolve(name);
    DurableFiles.delete(path);
    return path;
  }

  /**
   * Moves a complete snapshot to its final place and makes it durable. It becomes the latest
   * snapshot with {@link #publish}.
   *
   * @param last the last entry that the snapshot covers
   */
  public GroupSnapshot add(Path file, Path attachments, TermIndex last) throws IOException {
    return put(directory(), file, attachments, last);
  }

  /**
   * Replaces all snapshots by one with the same last entry as the latest. It swaps the directory as
   * Ratis does for a received one, so a start knows what to do after a crash in between.
   */
  public synchronized void replaceAll(Path file, Path attachments, TermIndex last)
      throws IOException {
    Path next = Files.createDirectory(clearTemporary("own-sm"));
    GroupSnapshot written = put(next, file, attachments, last);
    Path former = root().resolve("sm.tmp");
    DurableFiles.delete(former);
    Files.move(directory(), former, StandardCopyOption.ATOMIC_MOVE);
    try {
      Files.move(next, directory(), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      Files.move(former, directory(), StandardCopyOption.ATOMIC_MOVE);
      throw e;
    }
    GroupSnapshot snapshot =
        open(directory().resolve(written.file().getFileName()), written.digest(), last);
    latest = snapshot;
    published.clear();
    published.add(snapshot);
    DurableFiles.forceDirectory(root());
    DurableFiles.delete(former);
  }

  /** Whether Ratis may be sending the files of a snapshot to a follower. */
  public boolean isAnyBeingSent() {
    return published.stream().anyMatch(GroupSnapshot::isBeingSent);
  }

  public StoredSnapshot describe(GroupSnapshot snapshot) {
    return new StoredSnapshot(
        snapshot.getTerm(),
        snapshot.getIndex(),
        snapshot.file(),
        snapshot.attachments(),
        Objects.requireNonNull(snapshot.digest()).toString(),
        () -> isLatest(snapshot));
  }

  /** Ratis deletes the files for a received snapshot before that one becomes the latest. */
  private synchronized boolean isLatest(GroupSnapshot snapshot) {
    return snapshot == latest && Files.exists(snapshot.file());
  }

  public CopiedSnapshot copy() {
    return Objects.requireNonNull(copy, "the store is open");
  }

  /** Takes the files of a snapshot from the {@link #copy}, for a request that has none. */
  public void receiveCopy(SnapshotChunkProto chunk) throws IOException {
    Path received = temporaryDirectory().resolve(RECEIVED_PREFIX + chunk.getRequestId());
    copy().moveTo(received, TermIndex.valueOf(chunk.getTermIndex()));
    try (Stream<Path> files = Files.walk(received)) {
      files.filter(Files::isRegularFile).forEach(forced::add);
    }
  }

  static GroupSnapshot put(Path directory, Path file, Path attachments, TermIndex last)
      throws IOException {
    String name = SimpleStateMachineStorage.getSnapshotFileName(last.getTerm(), last.getIndex());
    Path target = directory.resolve(name);
    Path targetAttachments = attachmentsOf(target);
    if (Files.isDirectory(attachments)) {
      DurableFiles.forceDirectory(attachments);
      DurableFiles.delete(targetAttachments);
      Files.move(attachments, targetAttachments, StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.forceDirectory(directory);
    }
    MD5Hash digest = MD5Hash.newInstance(FileDigests.md5(file));
    DurableFiles.forceFile(file);
    MD5FileUtil.saveMD5File(target.toFile(), digest);
    Files.move(file, target, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceDirectory(directory);
    return open(target, digest, last);
  }

  private static Path attachmentsOf(Path snapshot) {
    String name = snapshot.getFileName().toString();
    return snapshot.resolveSibling(name.replace("snapshot.", "files."));
  }

  private static GroupSnapshot open(Path file, @Nullable MD5Hash digest, TermIndex last)
      throws IOException {
    List<FileInfo> files = new ArrayList<>();
    files.add(new FileInfo(file, digest));
    for (Path attachment : DurableFiles.list(attachmentsOf(file))) {
      // Ratis adds digests to the attachments of a received snapshot.
      if (!attachment.getFileName().toString().endsWith(DIGEST_SUFFIX)) {
        files.add(new FileInfo(attachment, null));
      }
    }
    return new GroupSnapshot(files, attachmentsOf(file), last);
  }

  /**
   * Makes a snapshot the latest one of the group, unless a newer one has been installed.
   *
   * @return the latest snapshot
   */
  public GroupSnapshot publish(GroupSnapshot snapshot) {
    GroupSnapshot current = latest;
    if (current != null && snapshot.getIndex() <= current.getIndex()) {
      return current;
    }
    latest = snapshot;
    published.add(snapshot);
    return snapshot;
  }

  /**
   * Makes a snapshot durable that Ratis has received but not installed. Ignores other temporary
   * files: this replica may write and move its own snapshot at the same time.
   *
   * <p>Skips what {@link #onReceived} has forced. So the last chunk takes about as long as the
   * others, however large the snapshot is, and the leader can tell a slow follower from a dead one.
   */
  public void forceReceived() throws IOException {
    // The snapshot replaces entries that were not committed. Ratis deletes their segments after
    // this.
    SpareSegments.clear(logDirectory());
    for (Path received : listReceived()) {
      DurableFiles.forceTree(received, forced);
    }
    forced.clear();
    DurableFiles.forceDirectory(temporaryDirectory());
  }

  /**
   * Ratis has accepted a chunk of a snapshot. Forces the files that it belongs to: otherwise the
   * operating system would write gigabytes at once, and clients would wait for their confirms
   * meanwhile. The first chunk deletes what transfers before this one have left.
   */
  public void onReceived(SnapshotChunkProto chunk) throws IOException {
    Path received = temporaryDirectory().resolve(RECEIVED_PREFIX + chunk.getRequestId());
    if (chunk.getRequestIndex() == 0) {
      forced.clear();
      for (Path other : listReceived()) {
        if (!other.equals(received)) {
          DurableFiles.delete(other);
        }
      }
    }
    for (FileChunkProto part : chunk.getFileChunksList()) {
      Path file = received.resolve(directory().relativize(root().resolve(part.getFilename())));
      if (Files.exists(file)) { // else it was the last chunk, and the snapshot is installed
        DurableFiles.forceFile(file);
        if (part.getDone()) {
          Path digest = MD5FileUtil.getDigestFileForFile(file.toFile()).toPath();
          DurableFiles.forceFile(digest);
          forced.addAll(List.of(file, digest));
        }
      }
    }
  }

  private List<Path> listReceived() throws IOException {
    return DurableFiles.list(temporaryDirectory()).stream()
        .filter(path -> path.getFileName().toString().startsWith(RECEIVED_PREFIX))
        .toList();
  }

  /**
   * Loads a received snapshot that Ratis has moved into the snapshot directory.
   *
   * @return hard links to its files, since the next received snapshot deletes that directory
   */
  public GroupSnapshot holdInstalled() throws IOException {
    DurableFiles.forceDirectory(directory());
    DurableFiles.forceDirectory(root());
    setAside(loadLatest());
    GroupSnapshot snapshot = latest;
    if (snapshot == null) {
      throw new IOException("the received snapshot in " + directory() + " is damaged");
    }
    Path held = Files.createDirectories(clearTemporary(HELD));
    Path file = Files.createLink(held.resolve(snapshot.file().getFileName()), snapshot.file());
    for (Path attachment : DurableFiles.list(snapshot.attachments())) {
      Files.createLink(
          Files.createDirectories(attachmentsOf(file)).resolve(attachment.getFileName()),
          attachment);
    }
    return open(file, snapshot.digest(), snapshot.getTermIndex());
  }

  /** Deletes the links of {@link #holdInstalled}. */
  public void releaseInstalled() throws IOException {
    clearTemporary(HELD);
  }

  @Override
  public void cleanupOldSnapshots(@Nullable SnapshotRetentionPolicy policy) throws IOException {
    deleteOld(MAX_SNAPSHOTS);
  }

  /**
   * Deletes all snapshots except the latest to free disk space. The older ones are of little use,
   * because the log entries after them are purged.
   */
  public void deleteAllButLatest() throws IOException {
    deleteOld(1);
  }

  /**
   * As {@link #deleteAllButLatest}, and deletes the damaged snapshots and segments that a start has
   * kept for an operator.
   *
   * @return false if an earlier snapshot remains, because it is being sent
   */
  public synchronized boolean eraseAllButLatest() throws IOException {
    deleteOld(1);
    for (Path path : DurableFiles.list(directory())) {
      if (path.getFileName().toString().endsWith(CORRUPT_SUFFIX)) {
        String name = path.getFileName().toString().replace(CORRUPT_SUFFIX, "");
        if (Files.notExists(path.resolveSibling(name))) {
          DurableFiles.delete(attachmentsOf(path.resolveSibling(name)));
        }
        Files.delete(path);
      }
    }
    DurableFiles.delete(root().resolve(DiscardedLog.DIRECTORY));
    for (Path changed : List.of(directory(), logDirectory(), root())) {
      DurableFiles.forceDirectory(changed);
    }
    return listNewestFirst().size() == 1;
  }

  private synchronized void deleteOld(int remaining) throws IOException {
    List<GroupSnapshot> stored = listNewestFirst();
    GroupSnapshot current = latest;
    for (GroupSnapshot old : stored.subList(Math.min(remaining, stored.size()), stored.size())) {
      if (published.stream()
          .noneMatch(other -> other.getIndex() == old.getIndex() && other.isBeingSent())) {
        Files.deleteIfExists(old.file());
        Files.deleteIfExists(MD5FileUtil.getDigestFileForFile(old.file().toFile()).toPath());
        DurableFiles.delete(old.attachments());
      }
    }
    published.removeIf(other -> other != current && !other.isBeingSent());
  }

  @Override
  public void format() {}

  private List<GroupSnapshot> listNewestFirst() throws IOException {
    List<GroupSnapshot> snapshots = new ArrayList<>();
    for (Path path : DurableFiles.list(directory())) {
      Matcher matcher =
          SimpleStateMachineStorage.SNAPSHOT_REGEX.matcher(path.getFileName().toString());
      if (matcher.matches()) {
        snapshots.add(
            open(
                path,
                MD5FileUtil.readStoredMd5ForFile(path.toFile()),
                TermIndex.valueOf(
                    Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2)))));
      }
    }
    snapshots.sort(Comparator.comparing(GroupSnapshot::getIndex).reversed());
    return snapshots;
  }

  private Path root() {
    Path path = root;
    if (path == null) {
      throw new IllegalStateException("not initialized");
    }
    return path;
  }

  public Path logDirectory() {
    return root().resolve("current");
  }

  private Path directory() {
    return root().resolve("sm");
  }

  private Path temporaryDirectory() {
    return root().resolve("tmp");
  }
}
