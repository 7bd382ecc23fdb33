package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.system.FileDigests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.jspecify.annotations.Nullable;

/** A snapshot on disk: the file of the state and its attachments. Thread-safe. */
public final class GroupSnapshot extends FileListSnapshotInfo {

  /**
   * Maximum time between two chunks of a transfer. A slower transfer fails and starts again with
   * the latest snapshot.
   */
  private static final long CHUNK_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(20);

  private final Path attachments;
  private volatile long lastReadNanos = System.nanoTime() - CHUNK_TIMEOUT_NANOS;

  /**
   * @param files the file of the state, then the attachments
   * @param attachments directory of the attachments; it does not exist if there are none
   * @param last the last entry that the snapshot covers
   */
  GroupSnapshot(List<FileInfo> files, Path attachments, TermIndex last) {
    super(files, last);
    this.attachments = attachments;
  }

  /** Ratis calls this for each chunk that it sends to a follower. */
  @Override
  public List<FileInfo> getFiles() {
    lastReadNanos = System.nanoTime();
    return super.getFiles();
  }

  /** Returns whether a transfer to a follower may be in progress. Its files must not be deleted. */
  boolean isBeingSent() {
    return System.nanoTime() - lastReadNanos < CHUNK_TIMEOUT_NANOS;
  }

  /** Returns the size with the attachments: what a follower receives. */
  public long bytes() {
    return super.getFiles().stream().mapToLong(FileInfo::getFileSize).sum();
  }

  public Path file() {
    return super.getFiles().get(0).getPath();
  }

  @Nullable MD5Hash digest() {
    return super.getFiles().get(0).getFileDigest();
  }

  /** Returns whether no file is missing or shortened, and that of the state has its digest. */
  public boolean isIntact() {
    try {
      for (FileInfo part : super.getFiles()) {
        if (Files.size(part.getPath()) < part.getFileSize()) {
          return false;
        }
      }
      return MD5Hash.newInstance(FileDigests.md5(file())).equals(digest());
    } catch (IOException e) {
      return false;
    }
  }

  public Path attachments() {
    return attachments;
  }
}
