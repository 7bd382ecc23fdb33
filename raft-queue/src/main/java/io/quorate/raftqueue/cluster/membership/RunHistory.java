package io.quorate.raftqueue.cluster.membership;

import com.google.protobuf.TextFormat;
import io.quorate.link.v1.NodeRun;
import io.quorate.link.v1.StoredRuns;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The runs that a data directory has been through, and the latest run of each other node that it
 * has met. A run counts ticks on disk before it tells them. So a directory that lacks a tick which
 * another node remembers is an older copy. Thread-safe.
 */
final class RunHistory {
  static final String FILE = "runs";
  static final int MAX_RUNS = 64;

  private static final Logger LOG = LoggerFactory.getLogger(RunHistory.class);

  private final Path file;
  private final Map<Integer, NodeRun> others = new ConcurrentHashMap<>();

  /** The oldest first. The last is this process, which is stored with its first tick. */
  private volatile List<NodeRun> own;

  /**
   * @param id random and not 0, since two copies can have the same incarnation
   */
  RunHistory(Path dataDir, long incarnation, long id) throws IOException {
    this.file = dataDir.resolve(FILE);
    StoredRuns stored = read(file);
    others.putAll(stored.getOthersMap());
    List<NodeRun> runs = new ArrayList<>(stored.getOwnList());
    runs.add(NodeRun.newBuilder().setIncarnation(incarnation).setId(id).build());
    own = List.copyOf(runs.subList(Math.max(0, runs.size() - MAX_RUNS), runs.size()));
  }

  /** A damaged file counts as none, because a wrong number in it could stop another node. */
  private static StoredRuns read(Path file) throws IOException {
    if (Files.exists(file)) {
      String[] parts = Files.readString(file, StandardCharsets.ISO_8859_1).split("\n", 2);
      if (parts.length == 2 && parts[0].equals(checksum(parts[1]))) {
        StoredRuns.Builder runs = StoredRuns.newBuilder();
        TextFormat.Parser.newBuilder().setAllowUnknownFields(true).build().merge(parts[1], runs);
        return runs.build();
      }
      LOG.warn("{} is damaged, so this node begins a new history of its runs", file);
    }
    return StoredRuns.getDefaultInstance();
  }

  private static String checksum(String text) {
    CRC32C checksum = new CRC32C();
    checksum.update(text.getBytes(StandardCharsets.ISO_8859_1));
    return "# " + checksum.getValue();
  }

  /**
   * Returns whether a directory with these runs has been through another run, or began after it.
   */
  static boolean covers(List<NodeRun> runs, NodeRun known) {
    for (int i = runs.size() - 1; i >= 0; i--) {
      if (runs.get(i).getId() == known.getId()) {
        return runs.get(i).getTicks() >= known.getTicks();
      }
    }
    return known.getIncarnation() < runs.get(0).getIncarnation();
  }

  /** Returns whether a majority has accepted a start of a directory that came after another run. */
  static boolean hasServedSince(List<NodeRun> runs, NodeRun known) {
    return runs.stream()
        .anyMatch(run -> run.getTicks() > 0 && run.getIncarnation() > known.getIncarnation());
  }

  /** Returns whether a directory with these runs has never counted a tick. */
  static boolean isNew(List<NodeRun> runs) {
    return runs.get(0).getTicks() == 0;
  }

  List<NodeRun> own() {
    return own;
  }

  NodeRun current() {
    List<NodeRun> runs = own;
    return runs.get(runs.size() - 1);
  }

  @Nullable NodeRun latestOf(int node) {
    return others.get(node);
  }

  /** Notes the run of another node. It is stored with the next tick. */
  void remember(int node, NodeRun run) {
    if (run.getTicks() > 0) {
      others.put(node, run);
    }
  }

  /** Blocks until the tick is on disk. */
  synchronized void tick() throws IOException {
    List<NodeRun> runs = new ArrayList<>(own);
    runs.set(runs.size() - 1, current().toBuilder().setTicks(current().getTicks() + 1).build());
    String text =
        TextFormat.printer()
            .printToString(StoredRuns.newBuilder().addAllOwn(runs).putAllOthers(others));
    DurableFiles.write(file, checksum(text) + "\n" + text);
    own = List.copyOf(runs);
  }
}
