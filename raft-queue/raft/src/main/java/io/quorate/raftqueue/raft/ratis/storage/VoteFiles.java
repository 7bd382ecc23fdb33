package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;

/**
 * The files in which Ratis stores the term, the vote and the members of a group. Keeps their last
 * valid versions, see {@link LastValidFile}. Not thread-safe.
 */
public final class VoteFiles {

  public static final String VOTE = "raft-meta";
  public static final String MEMBERS = "raft-meta.conf";

  private static final long SKIPPED_TERMS = 1_000_000;

  private final LastValidFile vote;
  private final LastValidFile members;

  /**
   * @param directory directory of the group's log
   */
  public VoteFiles(Path directory) {
    vote = new LastValidFile(directory.resolve(VOTE), VoteFiles::isVote);
    members = new LastValidFile(directory.resolve(MEMBERS), VoteFiles::isMembers);
  }

  /** See {@link LastValidFile#keep}. */
  void keep() throws IOException {
    vote.keep();
    members.keep();
  }

  /** See {@link LastValidFile#restore}. */
  public void restore() throws IOException {
    vote.restore();
    members.restore();
  }

  /** Replaces the stored members. Atomic and durable. */
  public static void writeMembers(Path directory, LogEntryProto entry) throws IOException {
    Path fresh = directory.resolve(MEMBERS + ".new");
    Files.write(fresh, entry.toByteArray());
    DurableFiles.forceFile(fresh);
    Files.move(
        fresh,
        directory.resolve(MEMBERS),
        StandardCopyOption.ATOMIC_MOVE,
        StandardCopyOption.REPLACE_EXISTING);
    DurableFiles.forceDirectory(directory);
  }

  /** Raises the stored term beyond any that the other replicas have reached. Atomic and durable. */
  public static void skipTerms(Path directory) throws IOException {
    new VoteFiles(directory).restore();
    long term = storedTerm(directory) + SKIPPED_TERMS;
    DurableFiles.write(directory.resolve(VOTE), "term=" + term + "\nvotedFor=\n");
  }

  public static long storedTerm(Path directory) throws IOException {
    Path file = directory.resolve(VOTE);
    Properties stored = new Properties();
    if (Files.exists(file)) {
      stored.load(new ByteArrayInputStream(Files.readAllBytes(file)));
    }
    return Long.parseLong(stored.getProperty("term", "0"));
  }

  static boolean hasSeveralMembers(Path directory) throws IOException {
    return readMembers(directory).getPeersCount() > 1;
  }

  /** Returns the stored voters, old and new ones. */
  static Set<Integer> storedVoters(Path directory) throws IOException {
    RaftConfigurationProto stored = readMembers(directory);
    Set<Integer> voters = new TreeSet<>(PeerIds.nodes(stored.getPeersList()));
    voters.addAll(PeerIds.nodes(stored.getOldPeersList()));
    return voters;
  }

  private static RaftConfigurationProto readMembers(Path directory) throws IOException {
    Path file = directory.resolve(MEMBERS);
    return Files.exists(file)
        ? LogEntryProto.parseFrom(Files.readAllBytes(file)).getConfigurationEntry()
        : RaftConfigurationProto.getDefaultInstance();
  }

  private static boolean isVote(byte[] content) {
    Properties properties = new Properties();
    try {
      properties.load(new ByteArrayInputStream(content));
    } catch (IOException | IllegalArgumentException e) {
      return false;
    }
    // Without the final newline, the last line may be truncated and contain a smaller term.
    return content.length > 0
        && content[content.length - 1] == '\n'
        && properties.getProperty("votedFor") != null
        && properties.getProperty("term", "").matches("\\d+");
  }

  private static boolean isMembers(byte[] content) {
    try {
      return LogEntryProto.parseFrom(content).hasConfigurationEntry();
    } catch (IOException e) {
      return false;
    }
  }
}
