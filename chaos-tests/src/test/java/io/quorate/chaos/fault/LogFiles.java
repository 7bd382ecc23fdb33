package io.quorate.chaos.fault;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.StoredVote;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The Raft logs of a node, as its directories show them. */
final class LogFiles {

  private LogFiles() {}

  /**
   * The first index of the log that a node still has of the shard with the most entries, by the
   * names of Ratis's files: the only place where it can be seen from outside.
   */
  static long firstIndex(Cluster cluster, int node) throws IOException {
    long highest = -1;
    try (Stream<Path> groups = Files.list(cluster.data(node).resolve(StoredVote.GROUPS))) {
      for (Path group : groups.toList()) {
        long first =
            NodeFiles.find(group, NodeFiles.LOG).stream()
                .map(file -> file.getFileName().toString().replaceAll("\\D*(\\d+).*", "$1"))
                .mapToLong(Long::parseLong)
                .min()
                .orElse(-1);
        highest = Math.max(highest, first);
      }
    }
    return highest;
  }
}
