package io.quorate.raftqueue.simulation.scale;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ReplicatedState;
import io.quorate.raftqueue.simulation.SimTime;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A group whose first replica leads, and that commits each proposal after a millisecond. */
final class InstantRaft implements RaftGroup {

  private final int id;
  private final SimTime time;
  private final Map<Integer, ReplicatedState> replicas = new LinkedHashMap<>();
  private long term;
  private long index;

  InstantRaft(int id, SimTime time) {
    this.id = id;
    this.time = time;
  }

  void add(int node, ReplicatedState replica) {
    replicas.put(node, replica);
  }

  int leader() {
    return replicas.keySet().iterator().next();
  }

  /** Whether the node has led. Its proposals are lost. */
  boolean remove(int node) {
    boolean hasLed = leader() == node;
    replicas.remove(node);
    term += hasLed ? 1 : 0;
    return hasLed;
  }

  void elect() {
    replicas.get(leader()).onLeaderReady(++term);
  }

  @Override
  public CompletableFuture<Void> propose(byte[] entry, @Nullable Object context) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    long proposedIn = term;
    time.after(
        1_000,
        () -> {
          if (term == proposedIn) {
            index++;
            replicas.forEach(
                (node, replica) ->
                    replica.apply(
                        term, index, ByteBuffer.wrap(entry), node == leader() ? context : null));
            done.complete(null);
          }
        });
    return done;
  }

  @Override
  public int id() {
    return id;
  }

  @Override
  public boolean leaseValid() {
    return true;
  }

  @Override
  public void announceCommit() {}

  @Override
  public CompletableFuture<Void> readBarrier() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletableFuture<Void> changeMembers(List<Integer> expected, List<Integer> members) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void takeSnapshot() {}

  @Override
  public long bytesSinceSnapshot() {
    return 0;
  }

  @Override
  public CompletableFuture<Void> transferLeadership(int toNode) {
    throw new UnsupportedOperationException();
  }

  @Override
  public ClusterStatus.Group status() {
    return new ClusterStatus.Group(id, leader(), "LEADER", term, index, index, List.of());
  }
}
