package io.quorate.raftqueue.simulation;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.shard.ShardReplica;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The Raft group of one shard in {@link MoveSimulation}: one log, replicas that apply it late, and
 * leaders that learn late that they are deposed. Any beginning of a lost leader's proposals may be
 * committed.
 */
final class MoveGroup {

  private record Entry(long term, byte[] bytes, @Nullable Object context, Member proposer) {}

  private record Snapshot(Path file, Path attachments, long index) {}

  final int shard;
  private final MoveSimulation sim;
  private final SimTime time;
  private final List<Entry> committed = new ArrayList<>();
  private final ArrayDeque<Entry> proposed = new ArrayDeque<>();
  private final Map<Integer, Member> members = new TreeMap<>();
  private final Map<Integer, Snapshot> snapshots = new TreeMap<>();
  private @Nullable Member leader;
  private long term;
  private long lastCommitUs;

  /** The process that has announced last that it leads, and a number for that leadership. */
  @Nullable MoveProcess announced;

  long announcement;

  MoveGroup(MoveSimulation sim, int shard) {
    this.sim = sim;
    this.time = sim.time;
    this.shard = shard;
    watch();
  }

  @Nullable MoveProcess leader() {
    return leader == null ? null : leader.process;
  }

  void join(MoveProcess process, ShardReplica replica, SimLoop loop) {
    Member member = new Member(process, replica);
    members.put(process.id(), member);
    replica.join(member);
    Snapshot snapshot = snapshots.get(process.id());
    if (snapshot != null) {
      member.passed = snapshot.index();
      loop.waitFor(
          () -> {
            try {
              replica.restore(snapshot.file(), snapshot.attachments(), 0, snapshot.index());
            } catch (IOException e) {
              throw new AssertionError("a snapshot cannot be read", e);
            }
          });
    }
    member.applySoon();
  }

  private void watch() {
    if (leader != null && !leader.process.isResponsive() && time.oneIn(3)) {
      depose();
    }
    List<Member> candidates =
        members.values().stream().filter(one -> one.process.isResponsive()).toList();
    if (leader == null && !candidates.isEmpty() && time.oneIn(2)) {
      leader = candidates.get(time.between(0, candidates.size()));
      term++;
      leader.applySoon();
    }
    time.after(time.between(20_000, 80_000), this::watch);
  }

  void depose() {
    Member old = leader;
    if (old == null) {
      return;
    }
    sim.log("shard %d loses its leader on node %d", shard, old.process.id());
    for (int kept = time.between(0, proposed.size() + 1); kept > 0; kept--) {
      commitNext();
    }
    proposed.clear();
    leader = null;
    long lost = term;
    old.process.later(time.between(100, 300_000), () -> old.endLeadership(lost));
  }

  private void commitNext() {
    Entry entry = proposed.remove();
    committed.add(entry);
    sim.model.beforeEntry(shard, committed.size());
    sim.model.apply(shard, entry.bytes());
    members.values().forEach(Member::applySoon);
  }

  void takeSnapshot(int node) {
    Path file = sim.newPath();
    Path attachments = sim.newPath();
    members
        .get(node)
        .replica
        .writeSnapshot(file, attachments)
        .thenAccept(
            index -> {
              if (index > 0) {
                snapshots.put(node, new Snapshot(file, attachments, index));
              }
            });
  }

  List<ShardReplica> replicas() {
    return members.values().stream().map(one -> one.replica).toList();
  }

  private final class Member implements RaftGroup {
    private final MoveProcess process;
    private final ShardReplica replica;
    private long passed;
    private boolean isApplying;

    /** The term in which the replica believes that it leads; 0 if it does not. */
    private long ledTerm;

    Member(MoveProcess process, ShardReplica replica) {
      this.process = process;
      this.replica = replica;
    }

    void endLeadership(long upToTerm) {
      if (ledTerm != 0 && ledTerm <= upToTerm) {
        ledTerm = 0;
        replica.onLeadershipLost();
      }
    }

    void applySoon() {
      if (!isApplying) {
        isApplying = true;
        process.later(time.between(5, time.oneIn(100) ? 20_000 : 400), this::apply);
      }
    }

    private void apply() {
      isApplying = false;
      while (passed < committed.size()) {
        Entry entry = committed.get((int) passed++);
        endLeadership(entry.term() - 1);
        boolean isOwn = entry.proposer() == this && entry.term() == ledTerm;
        replica.apply(
            entry.term(), passed, ByteBuffer.wrap(entry.bytes()), isOwn ? entry.context() : null);
      }
      if (leader == this && ledTerm != term) {
        endLeadership(term - 1);
        ledTerm = term;
        replica.onLeaderReady(term);
      }
    }

    @Override
    public CompletableFuture<Void> propose(byte[] bytes, @Nullable Object context) {
      if (leaseValid()) {
        Entry entry = new Entry(term, bytes, context, this);
        proposed.add(entry);
        lastCommitUs = Math.max(lastCommitUs, time.now() + time.between(300, 4_000));
        time.after(
            lastCommitUs - time.now(),
            () -> {
              if (proposed.peek() == entry) {
                commitNext();
              }
            });
      }
      return new CompletableFuture<>();
    }

    @Override
    public boolean leaseValid() {
      return leader == this && ledTerm == term;
    }

    @Override
    public int id() {
      return shard;
    }

    @Override
    public void announceCommit() {}

    @Override
    public void takeSnapshot() {}

    @Override
    public long bytesSinceSnapshot() {
      return 0;
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> transferLeadership(int toNode) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> changeMembers(List<Integer> expected, List<Integer> members) {
      throw new UnsupportedOperationException();
    }

    @Override
    public ClusterStatus.Group status() {
      throw new UnsupportedOperationException();
    }
  }
}
