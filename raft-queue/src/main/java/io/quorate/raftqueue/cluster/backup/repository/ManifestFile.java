package io.quorate.raftqueue.cluster.backup.repository;

import com.google.protobuf.TextFormat;
import io.quorate.log.v1.BackupManifest;
import io.quorate.raftqueue.raft.RaftGroup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * The manifest of a backup as text. Its first line has the checksum of the other lines, because a
 * shard that the manifest does not name is restored without messages. That line is a comment, so
 * that a release can check it without knowing the fields of later releases.
 */
public final class ManifestFile {

  /** Its name in what a node sends, and in a directory that has only one backup. */
  public static final String NAME = "manifest";

  /** The format in which each file lies whole under its name, as a node sends it. */
  public static final int WHOLE_FILES = 1;

  /** The format of a repository. */
  static final int PIECES = 2;

  private static final String CHECKSUM = "# crc32c ";

  /** The manifest is damaged, or of another format. */
  static final class UnreadableException extends IOException {
    private static final long serialVersionUID = 1L;

    private UnreadableException(String message) {
      super(message);
    }
  }

  private ManifestFile() {}

  public static String print(BackupManifest manifest) {
    return withChecksum(TextFormat.printer().printToString(manifest));
  }

  private static String withChecksum(String fields) {
    CRC32C checksum = new CRC32C();
    checksum.update(fields.getBytes(StandardCharsets.UTF_8));
    return CHECKSUM + Long.toHexString(checksum.getValue()) + "\n" + fields;
  }

  static BackupManifest parse(byte[] content, String file) throws UnreadableException {
    String text = new String(content, StandardCharsets.UTF_8).replace("\r\n", "\n");
    // The oldest manifests have no checksum. An unknown field in one of them is damage.
    boolean hasChecksum = text.startsWith("#");
    BackupManifest.Builder manifest = BackupManifest.newBuilder();
    try {
      TextFormat.Parser.newBuilder()
          .setAllowUnknownFields(hasChecksum)
          .build()
          .merge(text, manifest);
    } catch (TextFormat.ParseException e) {
      throw new UnreadableException("%s is damaged: %s".formatted(file, e.getMessage()));
    }
    if (manifest.getVersion() != WHOLE_FILES && manifest.getVersion() != PIECES) {
      throw new UnreadableException(
          "expected format %d or %d, got %d, written by version %s"
              .formatted(WHOLE_FILES, PIECES, manifest.getVersion(), manifest.getQuorate()));
    }
    // The catalog comes last, and a manifest that is cut off between two groups can be parsed.
    if (manifest.getGroupsList().stream().noneMatch(one -> one.getGroup() == RaftGroup.CATALOG)) {
      throw new UnreadableException("it is incomplete: expected the catalog in " + file);
    }
    if (hasChecksum && !text.equals(withChecksum(text.substring(text.indexOf('\n') + 1)))) {
      throw new UnreadableException(file + " is damaged: wrong checksum");
    }
    return manifest.build();
  }
}
