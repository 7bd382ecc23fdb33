package io.quorate.node;

import io.quorate.admin.service.diagnosis.AuditFiles;
import io.quorate.node.config.Configuration;
import io.quorate.node.config.NodeSettings;
import io.quorate.node.lifecycle.DataDirectory;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.cluster.ClusterMember;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.legacy.StoreMigration;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.GroupFounder;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Keeps a node from starting empty on a data directory with files that it does not understand. They
 * may be the data that the operator expects it to serve: in another format, or at another depth.
 */
final class DataContents {

  /** The directory with the data of the cluster member. */
  static final String CLUSTER = "cluster";

  private static final String RAFT = "raft";
  private static final int MAX_NAMES = 10;

  /** What a node writes before it has a replica, and what a new file system has. */
  private static final Set<String> KNOWN =
      Set.of(
          "lost+found",
          DataDirectory.LOCK_FILE,
          DataDirectory.IDENTITY_FILE,
          NodeAssembly.OPERATOR_KEY,
          PortsFile.NAME,
          AuditFiles.DIRECTORY,
          CLUSTER,
          "cluster/incarnation",
          "cluster/level",
          "cluster/lost-nodes",
          "cluster/membership",
          "cluster/pages",
          "cluster/probe",
          "cluster/backup",
          "cluster/records",
          "cluster/recovery",
          "cluster/restore",
          "cluster/restored",
          "cluster/runs",
          "cluster/streams",
          "cluster/raft",
          "cluster/raft/migrated",
          "cluster/raft/none");

  private final Path directory;
  private final List<Path> configured;

  private DataContents(Configuration settings) {
    this.directory = absolute(settings.get(NodeSettings.DATA_DIR));
    this.configured = settings.files().stream().map(DataContents::absolute).toList();
  }

  private static Path absolute(Path path) {
    return path.toAbsolutePath().normalize();
  }

  /**
   * Changes nothing. Other files beside the replicas of a node are no problem.
   *
   * @throws StartException if the directory has no replica of this cluster, but unknown files
   */
  static void requireUnderstood(Configuration settings) throws StartException, IOException {
    DataContents contents = new DataContents(settings);
    String cluster = settings.get(NodeSettings.CLUSTER_NAME);
    List<String> unknown = contents.hasReplica(cluster) ? List.of() : contents.findUnknown();
    if (!unknown.isEmpty()) {
      throw new StartException(
          ExitCode.DATA_DIRECTORY,
          ("data.dir %s has no data of the cluster '%s', but it has %s%s. A node does not start"
                  + " empty beside files that it does not understand: correct data.dir or"
                  + " cluster.name, or move these files away")
              .formatted(
                  contents.directory,
                  cluster,
                  String.join(", ", unknown.subList(0, Math.min(unknown.size(), MAX_NAMES))),
                  unknown.size() > MAX_NAMES
                      ? " and " + (unknown.size() - MAX_NAMES) + " more"
                      : ""));
    }
  }

  /** Returns whether a node has been in a cluster with a directory, of any release. */
  static boolean isUsed(Path directory) throws IOException {
    return Files.exists(directory.resolve(StoreMigration.STORE))
        || ClusterMember.hasTakenPart(directory.resolve(CLUSTER));
  }

  /** Old replicas count too: the migration checks them. */
  private boolean hasReplica(String cluster) throws IOException {
    // A replica that is being moved has a prefix before its name.
    List<String> names =
        list(directory.resolve(CLUSTER).resolve(RAFT)).stream()
            .filter(Files::isDirectory)
            .map(path -> path.getFileName().toString())
            .toList();
    return !list(directory.resolve(StoreMigration.STORE).resolve(RAFT)).isEmpty()
        || IntStream.range(RaftGroup.CATALOG, ClusterSettings.MAX_SHARDS)
            .mapToObj(group -> GroupFounder.directoryName(cluster, group))
            .anyMatch(group -> names.stream().anyMatch(name -> name.endsWith(group)));
  }

  private List<String> findUnknown() throws IOException {
    List<String> unknown = new ArrayList<>();
    for (Path parent :
        List.of(directory, directory.resolve(CLUSTER), directory.resolve(CLUSTER).resolve(RAFT))) {
      for (Path path : list(parent)) {
        if (!isKnown(path)) {
          unknown.add("'" + directory.relativize(path) + "'");
        }
      }
    }
    return unknown;
  }

  private boolean isKnown(Path path) {
    // A file is written under this name first, and a crash can leave it.
    String name = directory.relativize(path).toString().replaceFirst("\\.new$", "");
    return KNOWN.contains(name)
        || (name.equals(StoreMigration.STORE) && Files.isDirectory(path))
        // Storage systems, file managers and home directories have such files.
        || name.startsWith(".")
        || configured.stream().anyMatch(file -> file.startsWith(path) || isRotated(path, file));
  }

  private static boolean isRotated(Path path, Path logFile) {
    return path.toString().startsWith(logFile + ".");
  }

  private static List<Path> list(Path directory) throws IOException {
    return Files.isDirectory(directory) ? DurableFiles.list(directory) : List.of();
  }
}
