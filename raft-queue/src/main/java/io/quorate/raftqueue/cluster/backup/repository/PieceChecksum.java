package io.quorate.raftqueue.cluster.backup.repository;

import io.quorate.log.v1.BackupPiece;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * The two checksums of a piece. A file's own records end with their CRC-32C, so other records of
 * the same lengths can leave that of the piece unchanged. The second polynomial tells them apart.
 */
public final class PieceChecksum {
  private final CRC32C castagnoli = new CRC32C();
  private final CRC32 ieee = new CRC32();
  private long size;

  public void update(byte[] data, int length) {
    castagnoli.update(data, 0, length);
    ieee.update(data, 0, length);
    size += length;
  }

  /** Describes the bytes so far, without a name. */
  public BackupPiece toPiece() {
    return BackupPiece.newBuilder()
        .setSize(size)
        .setCrc32C((int) castagnoli.getValue())
        .setCrc32((int) ieee.getValue())
        .build();
  }
}
