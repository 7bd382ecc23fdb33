package io.quorate.raftqueue.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.SnapshotFile;
import io.quorate.link.v1.SnapshotReply;
import io.quorate.log.v1.BackupFile;
import io.quorate.log.v1.BackupPiece;
import io.quorate.log.v1.HeldGroup;
import io.quorate.raftqueue.cluster.backup.repository.PieceChecksum;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HeldFilesTest {

  private static final int RECORD_BYTES = 100;

  @TempDir Path directory;

  /** It ends with its CRC-32C, as the records of real files do. */
  private static byte[] record(int content) {
    ByteBuffer record =
        ByteBuffer.allocate(RECORD_BYTES).order(ByteOrder.LITTLE_ENDIAN).putInt(content);
    CRC32C checksum = new CRC32C();
    checksum.update(record.array(), 0, RECORD_BYTES - 4);
    return record.putInt(RECORD_BYTES - 4, (int) checksum.getValue()).array();
  }

  private static BackupPiece piece(int content) {
    PieceChecksum checksum = new PieceChecksum();
    checksum.update(record(content), RECORD_BYTES);
    return checksum.toPiece();
  }

  /** The repository has the records 1 and 2 of the file, in the version 7. */
  private long keptRecords(long version, int... records) throws IOException {
    try (OutputStream out = Files.newOutputStream(directory.resolve("file"))) {
      for (int content : records) {
        out.write(record(content));
      }
    }
    HeldGroup held =
        HeldGroup.newBuilder()
            .addVersions(7)
            .addGrowing(
                BackupFile.newBuilder().setName("file").addPieces(piece(1)).addPieces(piece(2)))
            .build();
    SnapshotReply snapshot =
        SnapshotReply.newBuilder()
            .addFiles(
                SnapshotFile.newBuilder()
                    .setName("file")
                    .setSize((long) records.length * RECORD_BYTES)
                    .setVersion(version))
            .build();
    return HeldFiles.compare(snapshot, directory, held).getFiles(0).getKeptBytes() / RECORD_BYTES;
  }

  @Test
  void aFileKeepsItsVersionOrItsEqualBeginning() throws IOException {
    assertThat(keptRecords(7, 1, 2)).isEqualTo(2);
    assertThat(keptRecords(9, 1, 2, 3)).isEqualTo(2);
  }

  @Test
  void otherRecordsWithTheSameCrc32cAreCopied() throws IOException {
    assertThat(piece(5).getCrc32C()).isEqualTo(piece(2).getCrc32C());
    assertThat(keptRecords(9, 1, 5, 3)).isEqualTo(1);
    assertThat(keptRecords(9, 5, 2, 3)).isZero();
  }

  @Test
  void aFileThatWasCutOffIsRead() throws IOException {
    assertThat(keptRecords(9, 1)).isZero();
  }
}
