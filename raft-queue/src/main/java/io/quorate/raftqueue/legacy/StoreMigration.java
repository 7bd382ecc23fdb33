package io.quorate.raftqueue.legacy;

import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.raft.ratis.GroupFounder;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates the directory {@code store} of commit 28e447d before a node starts (decision 0066). Each
 * node migrates its own replicas and needs no other node for it.
 *
 * <p>The new data is written beside the old data and gets its name in one step. Only then is the
 * old directory renamed. After a crash the next start begins again or takes the remaining step.
 */
public final class StoreMigration {

  private static final Logger LOG = LoggerFactory.getLogger(StoreMigration.class);

  /** The name of the old data in the data directory of a node. */
  public static final String STORE = "store";

  private static final String RAFT = "raft";
  private static final String INCARNATION = "incarnation";
  private static final int CATALOG = -1;

  /** Page files outside a snapshot were deleted at each start: the log has their messages. */
  private static final Set<String> STORE_CONTENTS =
      Set.of(RAFT, INCARNATION, INCARNATION + ".new", "pages");

  /** A file among the new data. It exists until the old directory is renamed. */
  private static final String UNFINISHED = "migration-unfinished";

  private final ClusterConfig config;
  private final Path store;
  private final Path target;

  private StoreMigration(ClusterConfig config) {
    this.config = config;
    this.target = config.dataDir();
    this.store = target.resolveSibling(STORE);
  }

  /**
   * Migrates the old data of a node, if it has any. Blocks until the new data is on disk.
   *
   * @throws IOException if the node must not start; the message says why, and what to do
   */
  public static void run(ClusterConfig config) throws IOException {
    StoreMigration migration = new StoreMigration(config);
    try {
      migration.run();
    } catch (IOException e) {
      throw new IOException(
          "cannot migrate %s, the data of a build before release 0.1.0: %s"
              .formatted(migration.store, reason(e)),
          e);
    }
  }

  private void run() throws IOException {
    if (Files.exists(target.resolve(UNFINISHED))) {
      finish();
    } else if (Files.isDirectory(store)) {
      requireNoNewData();
      migrate(findReplicas());
      finish();
    }
  }

  /** Release 0.1.0 did not see the old data. It may have confirmed messages since then. */
  private void requireNoNewData() throws IOException {
    if (!DurableFiles.list(target.resolve(RAFT)).isEmpty()) {
      throw new IOException(
          ("a later release has started without that data and has its own data in %s. The two cannot"
                  + " be merged. To migrate the old data, stop all nodes, run \"%s\" for each of them,"
                  + " and start them again. To keep the new data instead, run \"%s\"")
              .formatted(target, commandToSetAside(target), commandToSetAside(store)));
    }
  }

  private static String commandToSetAside(Path directory) {
    return "mv %s %s".formatted(quoted(directory), quoted(unusedName(directory, ".unused")));
  }

  private static String quoted(Path path) {
    return "'" + path.toString().replace("'", "'\\''") + "'";
  }

  private static Path unusedName(Path directory, String suffix) {
    Path path = directory.resolveSibling(directory.getFileName() + suffix);
    for (int number = 2; Files.exists(path); number++) {
      path = directory.resolveSibling(directory.getFileName() + suffix + "-" + number);
    }
    return path;
  }

  /** Returns the directories of the old replicas by the numbers of their groups. */
  private SortedMap<Integer, Path> findReplicas() throws IOException {
    for (Path path : DurableFiles.list(store)) {
      if (!STORE_CONTENTS.contains(path.getFileName().toString())) {
        throw new IOException("that build did not write " + path);
      }
    }
    Map<String, Integer> groups = new HashMap<>();
    for (int group = CATALOG; group < ClusterSettings.MAX_SHARDS; group++) {
      byte[] name = ("quorate/" + config.cluster() + "/" + group).getBytes(StandardCharsets.UTF_8);
      groups.put(UUID.nameUUIDFromBytes(name).toString(), group);
    }
    SortedMap<Integer, Path> replicas = new TreeMap<>();
    for (Path path : DurableFiles.list(store.resolve(RAFT))) {
      Integer group = groups.get(path.getFileName().toString());
      if (group != null) {
        replicas.put(group, path);
      } else if (!Files.isDirectory(path) || !DurableFiles.list(path).isEmpty()) {
        throw new IOException(
            "%s is no replica of the cluster '%s'".formatted(path, config.cluster()));
      }
    }
    requireOldSettings(replicas);
    return replicas;
  }

  /** The old build kept the nodes and shards only in its settings. They become the membership. */
  private void requireOldSettings(SortedMap<Integer, Path> replicas) throws IOException {
    if (!config.settings().get(ClusterSettings.JOIN).isEmpty()
        || !config.settings().get(ClusterSettings.RESTORE).isEmpty()) {
      throw new IOException(
          "expected cluster.nodes as before, got cluster.join or cluster.restore");
    }
    List<Integer> stored = List.copyOf(replicas.tailMap(0).keySet());
    List<Integer> configured = config.founders().shardsOf(config.nodeId());
    if (!stored.isEmpty() && !stored.equals(configured)) {
      throw new IOException(
          ("it has the shards %s, but the settings give this node the shards %s. Set cluster.nodes,"
                  + " shards and replication as they were")
              .formatted(stored, configured));
    }
  }

  private void migrate(SortedMap<Integer, Path> replicas) throws IOException {
    LOG.info("migrating {}, the data of a build before release 0.1.0", store);
    Path temporary = target.resolveSibling(target.getFileName() + ".new");
    DurableFiles.delete(temporary);
    try {
      Path groups = Files.createDirectories(temporary.resolve(RAFT));
      for (Map.Entry<Integer, Path> replica : replicas.entrySet()) {
        migrate(replica.getKey(), replica.getValue(), groups);
      }
      if (Files.exists(store.resolve(INCARNATION))) {
        Files.copy(store.resolve(INCARNATION), temporary.resolve(INCARNATION));
      }
      Files.createFile(temporary.resolve(UNFINISHED));
      DurableFiles.forceTree(temporary);
      DurableFiles.delete(target); // It has no replica.
      move(temporary, target);
    } finally {
      DurableFiles.delete(temporary);
    }
  }

  private void migrate(int group, Path replica, Path groups) throws IOException {
    Path migrated = groups.resolve(GroupFounder.directoryName(config.cluster(), group));
    Translator translator = group == CATALOG ? new CatalogTranslator() : new ShardTranslator();
    try {
      new ReplicaMigration(replica, migrated, translator).run();
    } catch (IOException e) {
      throw new IOException(
          "%s in %s: %s. The old files are unchanged"
              .formatted(group == CATALOG ? "the catalog" : "shard " + group, replica, reason(e)),
          e);
    }
  }

  private void finish() throws IOException {
    if (Files.isDirectory(store)) {
      Path kept = unusedName(store, ".migrated");
      move(store, kept);
      LOG.info("the migration has succeeded; {} is no longer used and can be deleted", kept);
    }
    DurableFiles.write(
        store, "The data was migrated. This file keeps the old build from starting empty here.\n");
    Files.delete(target.resolve(UNFINISHED));
    DurableFiles.forceDirectory(target);
  }

  private static void move(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceDirectory(to.resolveSibling("."));
  }

  private static String reason(IOException e) {
    return e.getClass() == IOException.class ? String.valueOf(e.getMessage()) : e.toString();
  }
}
