package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.raft.ratis.storage.CutMark;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the votes of a replica whose start has cut damaged entries off its log. The replica cannot
 * tell whether a power cut has torn them, or whether it had acknowledged them.
 *
 * <p>It votes, also for itself, only for a candidate whose log reaches the last entry in doubt. To
 * end the doubt, it asks the other members where their logs end. An entry was never committed if it
 * is beyond the logs of all of them, or beyond that of the leader. Thread-safe.
 */
final class CutLogGuard {

  private static final Logger LOG = LoggerFactory.getLogger(CutLogGuard.class);
  private static final int SURVEY_MS = 200;
  private static final int REPORT_MS = 10_000;

  /**
   * No node has this number. Ratis of each release refuses it a pre-vote, changes nothing, and
   * names its last entry in the reply.
   */
  private static final RaftPeerId SURVEYOR = PeerIds.peerId(-1);

  private final RatisGroup group;
  private volatile List<Integer> votersBeforeCut = List.of();
  private final Map<Integer, TermIndex> answers = new ConcurrentHashMap<>();
  private final Set<Integer> asked = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Path file;

  /** The entry that a candidate needs; null if nothing is in doubt. */
  private volatile @Nullable TermIndex needed;

  private long rounds;

  CutLogGuard(RatisGroup group) {
    this.group = group;
  }

  static boolean isSurvey(RaftRpcRequestProto header) {
    return header.getRequestorId().equals(SURVEYOR.toByteString());
  }

  void load(Path directory) throws IOException {
    file = directory.resolve(CutMark.FILE);
    CutMark doubt = CutMark.read(directory.resolve(CutMark.FILE));
    if (doubt != null) {
      votersBeforeCut = doubt.voters();
      needed = doubt.last();
    }
  }

  boolean isInDoubt() {
    return needed != null;
  }

  boolean admits(TermIndex candidate) {
    TermIndex least = needed;
    return least == null || candidate.compareTo(least) >= 0;
  }

  /** Asks the other members from time to time, until nothing is in doubt. */
  void watch() {
    if (needed != null && !group.isClosed()) {
      group.runLater(this::survey, SURVEY_MS);
    }
  }

  private void survey() {
    try {
      RaftServer.Division division = group.machine().division();
      Set<Integer> others = new LinkedHashSet<>(group.members().all());
      others.addAll(votersBeforeCut);
      others.remove(PeerIds.nodeOf(division.getId()));
      List<Integer> silent = others.stream().filter(node -> !answers.containsKey(node)).toList();
      if (silent.isEmpty()) {
        lowerTo(
            answers.values().stream()
                .max(Comparator.naturalOrder())
                .orElse(TermIndex.INITIAL_VALUE));
      } else if (++rounds % (REPORT_MS / SURVEY_MS) == 0
          && division.getInfo().getLeaderId() == null) {
        LOG.warn(
            "group {}: waiting for nodes {}, which may have the entries that were damaged here",
            group.id(),
            silent);
      }
      if (hasForcedNeededEntry(division.getRaftLog())) {
        Files.deleteIfExists(Objects.requireNonNull(file));
        synchronized (this) {
          needed = null;
        }
        LOG.info(
            "group {}: the replica has all that the others know of its cut entries", group.id());
      } else {
        others.forEach(node -> ask(division, node));
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("group {}: the other members are asked again: {}", group.id(), e.toString());
    }
    watch();
  }

  private boolean hasForcedNeededEntry(RaftLog log) {
    TermIndex forced = log.getTermIndex(log.getFlushIndex());
    return admits(forced == null ? group.installer().lastEntry() : forced)
        && !group.appends().isReplacing()
        && !group.installer().isRestoring();
  }

  private void ask(RaftServer.Division division, int node) {
    if (asked.contains(node)) {
      return;
    }
    RaftPeerId peer = PeerIds.peerId(node);
    long term = group.currentTerm();
    boolean isLeader = peer.equals(division.getInfo().getLeaderId());
    CompletableFuture<RequestVoteReplyProto> replied =
        group
            .rpcServices()
            .requestPreVote(
                RequestVoteRequestProto.newBuilder()
                    .setServerRequest(group.header(SURVEYOR, peer))
                    .setPreVote(true)
                    .build());
    asked.add(node);
    replied.whenComplete(
        (reply, failure) -> {
          if (failure == null) {
            TermIndex last = TermIndex.valueOf(reply.getLastEntry());
            answers.put(node, last);
            if (isLeader && reply.getTerm() == term) {
              lowerTo(last);
            }
          }
          asked.remove(node);
        });
  }

  private synchronized void lowerTo(TermIndex last) {
    if (!admits(last)) {
      needed = last;
    }
  }
}
