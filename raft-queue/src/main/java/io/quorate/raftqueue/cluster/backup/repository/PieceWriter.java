package io.quorate.raftqueue.cluster.backup.repository;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.BackupPiece;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Cuts the bytes of files into pieces, and stores a few of them at a time. For one thread. */
final class PieceWriter {

  /** One request stores a piece, so a bucket never has an unfinished upload to pay for. */
  static final int PIECE_BYTES = 8 << 20;

  private final StoreCalls store;
  private final String run;
  private final Deque<CompletableFuture<byte[]>> puts = new ArrayDeque<>();
  private final List<BackupPiece> pieces = new ArrayList<>();
  private byte @Nullable [] buffer;
  private int filled;
  private long count;

  PieceWriter(StoreCalls store, String run) {
    this.store = store;
    this.run = run;
  }

  /**
   * @param checksum gets the bytes as they are stored
   */
  void write(ByteString bytesOfFile, CRC32C checksum) throws IOException {
    ByteBuffer data = bytesOfFile.asReadOnlyByteBuffer();
    while (data.hasRemaining()) {
      if (buffer == null) {
        buffer =
            puts.size() <= StoreCalls.WORKERS ? new byte[PIECE_BYTES] : store.await(puts.remove());
      }
      int bytes = Math.min(data.remaining(), PIECE_BYTES - filled);
      data.get(buffer, filled, bytes);
      checksum.update(buffer, filled, bytes);
      filled += bytes;
      if (filled == PIECE_BYTES) {
        endPiece();
      }
    }
  }

  private void endPiece() {
    if (buffer != null && filled > 0) {
      PieceChecksum checksum = new PieceChecksum();
      checksum.update(buffer, filled);
      String name = Layout.PIECES + run + "-" + count++;
      pieces.add(checksum.toPiece().toBuilder().setName(name).build());
      puts.add(store.startPut(name, buffer, filled));
      buffer = null;
      filled = 0;
    }
  }

  /** Returns the pieces since the last call. They are stored after {@link #flush}. */
  List<BackupPiece> endFile() {
    endPiece();
    List<BackupPiece> ended = List.copyOf(pieces);
    pieces.clear();
    return ended;
  }

  /** Waits for all pieces, and reports the first failure. */
  void flush() throws IOException {
    try {
      store.await(CompletableFuture.allOf(puts.toArray(CompletableFuture<?>[]::new)));
    } finally {
      puts.clear();
    }
  }
}
