package io.quorate.raftqueue.cluster.backup;

import com.google.protobuf.TextFormat;
import io.quorate.log.v1.BackupFile;
import io.quorate.log.v1.BackupManifest;
import io.quorate.raftqueue.raft.RaftGroup;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * The manifest of a backup as text. Its first line has the checksum of the other lines, because a
 * shard that the manifest does not name is restored without messages. That line is a comment, so
 * that a release can check it without knowing the fields of later releases.
 */
final class ManifestFile {

  private static final String CHECKSUM = "# crc32c ";

  private ManifestFile() {}

  static String print(BackupManifest manifest) {
    return withChecksum(TextFormat.printer().printToString(manifest));
  }

  private static String withChecksum(String fields) {
    CRC32C checksum = new CRC32C();
    checksum.update(fields.getBytes(StandardCharsets.UTF_8));
    return CHECKSUM + Long.toHexString(checksum.getValue()) + "\n" + fields;
  }

  /**
   * Reads the manifest in the directory of a backup.
   *
   * @throws IOException if the manifest is missing, damaged or of another format
   */
  static BackupManifest read(Path backup) throws IOException {
    Path file = backup.resolve(ClusterBackup.MANIFEST);
    if (!Files.exists(file)) {
      throw new IOException("it is incomplete: expected the file " + file);
    }
    return parse(Files.readAllBytes(file), file);
  }

  static BackupManifest parse(byte[] content, Path file) throws IOException {
    String text = new String(content, StandardCharsets.UTF_8).replace("\r\n", "\n");
    // The oldest manifests have no checksum. An unknown field in one of them is damage.
    boolean hasChecksum = text.startsWith(CHECKSUM);
    BackupManifest.Builder manifest = BackupManifest.newBuilder();
    try {
      TextFormat.Parser.newBuilder()
          .setAllowUnknownFields(hasChecksum)
          .build()
          .merge(text, manifest);
    } catch (TextFormat.ParseException e) {
      throw new IOException("%s is damaged: %s".formatted(file, e.getMessage()), e);
    }
    if (manifest.getVersion() != ClusterBackup.VERSION) {
      throw new IOException(
          "expected format %d, got %d, written by version %s"
              .formatted(ClusterBackup.VERSION, manifest.getVersion(), manifest.getQuorate()));
    }
    // The catalog comes last, and a manifest that is cut off between two groups can be parsed.
    if (manifest.getGroupsList().stream().noneMatch(one -> one.getGroup() == RaftGroup.CATALOG)) {
      throw new IOException("it is incomplete: expected the catalog in " + file);
    }
    if (hasChecksum && !text.equals(withChecksum(text.substring(text.indexOf('\n') + 1)))) {
      throw new IOException(file + " is damaged: wrong checksum");
    }
    return manifest.build();
  }

  /** Passes on the content of a file of a backup, and then checks it against the manifest. */
  static Path verify(Path backup, BackupFile file, OutputStream out) throws IOException {
    Path path = backup.resolve(file.getName());
    CRC32C checksum = new CRC32C();
    try (CheckedInputStream in = new CheckedInputStream(Files.newInputStream(path), checksum)) {
      in.transferTo(out);
    }
    if ((int) checksum.getValue() != file.getChecksum()) {
      throw new IOException("the file " + path + " is damaged: wrong checksum");
    }
    return path;
  }
}
