package io.quorate.raftqueue.cluster.backup.repository;

import io.quorate.log.v1.BackupPiece;
import io.quorate.raftqueue.fetch.Digest;
import io.quorate.raftqueue.fetch.Fetch;
import io.quorate.raftqueue.fetch.FetchTarget;
import io.quorate.raftqueue.fetch.Range;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Compares pieces with what a store has. It lists each folder once. For one thread. */
final class StoredPieces {
  private final StoreCalls store;
  private final Set<String> listed = new HashSet<>();
  private final Map<String, Long> sizes = new HashMap<>();

  StoredPieces(StoreCalls store) {
    this.store = store;
  }

  /** Says that a piece is missing or has another size; null if neither is so. */
  @Nullable String findProblem(BackupPiece piece) throws IOException {
    String name = piece.getName();
    String folder = name.substring(0, name.lastIndexOf('/') + 1);
    if (listed.add(folder)) {
      sizes.putAll(store.sizes(folder));
    }
    Long size = sizes.get(name);
    if (size == null) {
      return "the file " + name + " is missing";
    }
    return size == piece.getSize()
        ? null
        : "the file %s is damaged: expected %d bytes, got %d"
            .formatted(name, piece.getSize(), size);
  }

  /** The store has delivered a piece with other bytes. */
  static final class DamagedException extends IOException {
    private static final long serialVersionUID = 1L;

    private DamagedException(BackupPiece piece) {
      super("the file " + piece.getName() + " is damaged: wrong checksum");
    }
  }

  /** Gives a target a whole piece, and fails unless it has its checksum. Thread-safe. */
  static void fetch(StoreCalls store, Fetch fetch, BackupPiece piece, FetchTarget target)
      throws IOException {
    try {
      fetch.copy(
          List.of(store),
          List.of(new Range(piece.getName(), 0, piece.getSize())),
          Digest.crc32c(piece.getCrc32C()),
          target);
    } catch (Fetch.UnavailableException e) {
      throw e.hasWrongBytes()
          ? new DamagedException(piece)
          : new IOException(
              "cannot read the file %s from %s".formatted(piece.getName(), e.getMessage()), e);
    }
  }
}
