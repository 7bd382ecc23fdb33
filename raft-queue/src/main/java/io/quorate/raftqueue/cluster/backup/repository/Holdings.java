package io.quorate.raftqueue.cluster.backup.repository;

import io.quorate.log.v1.BackupFile;
import io.quorate.log.v1.BackupHoldings;
import io.quorate.log.v1.BackupPiece;
import io.quorate.log.v1.HeldGroup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/** The files that a repository has of the last backup, and of earlier attempts of this run. */
final class Holdings {

  /** A smaller end of a file is copied again with what follows, so a file has few pieces. */
  static final int MIN_PIECE_BYTES = 256 << 10;

  /** The names in a folder are numbers, and only the file with the highest one grows. */
  private static final BinaryOperator<BackupFile> NEWER =
      BinaryOperator.maxBy(
          Comparator.comparingInt((BackupFile file) -> file.getName().length())
              .thenComparing(BackupFile::getName));

  private final Map<String, BackupFile> files = new HashMap<>();
  private final Map<String, Integer> nodes = new TreeMap<>();

  void add(BackupFile file) {
    if (file.getVersion() != 0) {
      files.put(file.getName(), file);
      nodes.put(groupOf(file), file.getNode());
    }
  }

  private static String groupOf(BackupFile file) {
    return file.getName().substring(0, file.getName().indexOf('/'));
  }

  /** What a node needs to leave these files out. It has 8 bytes for each file that is closed. */
  BackupHoldings describe() {
    Map<String, HeldGroup.Builder> groups = new TreeMap<>();
    Map<String, BackupFile> newest = new TreeMap<>();
    for (BackupFile file : files.values()) {
      groups
          .computeIfAbsent(groupOf(file), name -> HeldGroup.newBuilder())
          .addVersions(file.getVersion());
      newest.merge(file.getName().substring(0, file.getName().lastIndexOf('/')), file, NEWER);
    }
    for (BackupFile file : newest.values()) {
      BackupFile.Builder growing =
          BackupFile.newBuilder().setName(file.getName().substring(groupOf(file).length() + 1));
      file.getPiecesList().stream()
          .takeWhile(piece -> piece.getSize() >= MIN_PIECE_BYTES)
          .forEach(piece -> growing.addPieces(piece.toBuilder().clearName()));
      if (growing.getPiecesCount() > 0) {
        Objects.requireNonNull(groups.get(groupOf(file))).addGrowing(growing);
      }
    }
    BackupHoldings.Builder all = BackupHoldings.newBuilder();
    groups.forEach(
        (name, group) -> all.putGroups(name, group.setNode(nodes.getOrDefault(name, 0)).build()));
    return all.build();
  }

  /** The pieces for the first bytes of a file, which a node has left out. */
  List<BackupPiece> keep(String name, long bytes) throws IOException {
    List<BackupPiece> kept = new ArrayList<>();
    long sum = 0;
    for (BackupPiece piece :
        files.getOrDefault(name, BackupFile.getDefaultInstance()).getPiecesList()) {
      if (sum < bytes) {
        kept.add(piece);
        sum += piece.getSize();
      }
    }
    if (sum != bytes) {
      throw new IOException(
          "the node has left out a part of %s: expected %d bytes, got %d"
              .formatted(name, sum, bytes));
    }
    return kept;
  }
}
