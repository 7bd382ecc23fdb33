package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.raft.ratis.peers.PeerAddresses;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.SnapshotStore;
import io.quorate.raftqueue.raft.ratis.storage.VoteFiles;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;

/**
 * Creates the files of groups that begin with a snapshot instead of an empty log, and have one
 * member. {@link RatisNode#startGroup} starts them like groups that were stored before.
 *
 * @param dataDirectory see {@link RatisConfig#dataDirectory}; no node uses it yet
 * @param cluster name of the cluster
 * @param member the only member
 */
public record GroupFounder(Path dataDirectory, String cluster, RatisConfig.Peer member) {

  /** Returns the name of the directory of a group. */
  public static String directoryName(String cluster, int group) {
    return RatisNode.groupId(cluster, group).getUuid().toString();
  }

  /** Returns whether a replica has started in a {@link RatisConfig#dataDirectory}. */
  public static boolean hasGroups(Path dataDirectory) throws IOException {
    return DurableFiles.list(dataDirectory).stream()
        .anyMatch(path -> !path.endsWith(RatisNode.NO_GROUPS));
  }

  /**
   * Creates a group.
   *
   * @param file the snapshot, on the same file system; moved
   * @param attachments directory with its further files, which are on disk; moved. It need not
   *     exist
   * @param term at least that of the last entry in the snapshot
   * @param index of the last entry in the snapshot
   */
  public void found(int group, Path file, Path attachments, long term, long index)
      throws IOException {
    Path root = dataDirectory.resolve(directoryName(cluster, group));
    Path log = Files.createDirectories(root.resolve("current"));
    SnapshotStore snapshots = new SnapshotStore();
    snapshots.open(root);
    snapshots.add(file, attachments, TermIndex.valueOf(term, index));
    PeerAddresses addresses = new PeerAddresses();
    addresses.put(member.node(), member.host(), member.port());
    RaftConfigurationProto members =
        RaftConfigurationProto.newBuilder()
            .addAllPeers(ProtoUtils.toRaftPeerProtos(addresses.members(List.of(member.node()))))
            .build();
    Files.write(
        log.resolve(VoteFiles.MEMBERS),
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(index)
            .setConfigurationEntry(members)
            .build()
            .toByteArray());
    DurableFiles.write(log.resolve(VoteFiles.VOTE), "term=" + term + "\nvotedFor=\n");
    DurableFiles.forceTree(log);
  }
}
