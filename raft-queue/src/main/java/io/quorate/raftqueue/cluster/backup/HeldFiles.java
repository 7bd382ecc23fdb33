package io.quorate.raftqueue.cluster.backup;

import io.quorate.link.v1.SnapshotFile;
import io.quorate.link.v1.SnapshotReply;
import io.quorate.log.v1.BackupFile;
import io.quorate.log.v1.BackupPiece;
import io.quorate.log.v1.HeldGroup;
import io.quorate.raftqueue.cluster.backup.repository.PieceChecksum;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Finds out what a repository has of a snapshot's files. It reads only those that have grown. */
final class HeldFiles {

  private static final int BUFFER_BYTES = 256 << 10;

  private HeldFiles() {}

  /**
   * The version of a file; never 0.
   *
   * @param identity with the name, it determines the content
   */
  static long version(String name, Object identity) {
    try {
      byte[] text = (name + " " + identity).getBytes(StandardCharsets.UTF_8);
      return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(text)).getLong() | 1;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }

  /** Adds to each file how many of its first bytes the repository has. */
  static SnapshotReply compare(SnapshotReply snapshot, Path directory, HeldGroup held) {
    Set<Long> versions = new HashSet<>(held.getVersionsList());
    Map<String, BackupFile> growing = new HashMap<>();
    held.getGrowingList().forEach(file -> growing.put(file.getName(), file));
    SnapshotReply.Builder compared = snapshot.toBuilder();
    for (SnapshotFile.Builder file : compared.getFilesBuilderList()) {
      BackupFile earlier = growing.get(file.getName());
      if (file.getVersion() != 0 && versions.contains(file.getVersion())) {
        file.setKeptBytes(file.getSize());
      } else if (earlier != null) {
        file.setKeptBytes(equalBytes(directory.resolve(file.getName()), file.getSize(), earlier));
      }
    }
    return compared.build();
  }

  /** It leaves something to read, because that read lets the node check the changed file. */
  private static long equalBytes(Path file, long size, BackupFile earlier) {
    long equal = 0;
    byte[] buffer = new byte[BUFFER_BYTES];
    try (InputStream in = Files.newInputStream(file)) {
      for (BackupPiece piece : earlier.getPiecesList()) {
        if (piece.getSize() >= size - equal || !read(in, piece.getSize(), buffer).equals(piece)) {
          break;
        }
        equal += piece.getSize();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return equal;
  }

  private static BackupPiece read(InputStream in, long bytes, byte[] buffer) throws IOException {
    PieceChecksum checksum = new PieceChecksum();
    for (long left = bytes; left > 0; left -= buffer.length) {
      checksum.update(buffer, in.readNBytes(buffer, 0, (int) Math.min(buffer.length, left)));
    }
    return checksum.toPiece();
  }
}
