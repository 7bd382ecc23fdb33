package io.quorate.raftqueue.simulation.liveness;

import static io.quorate.raftqueue.raft.ratis.appends.LeaseParts.MIN_MS;

import io.quorate.raftqueue.raft.ratis.appends.LeaseParts;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** A model of {@code StreamLogAppender}: sends a leader's log and heartbeats to one follower. */
final class Appender {
  private static final int MAX_APPENDS = 4;
  private static final long MAX_BYTES = 8 << 20;
  private static final long APPEND_BYTES = 18 << 20;
  private static final int APPEND_ENTRIES = 64;
  private static final int RECONNECT_MS = 5;
  private static final int RECONNECT_MAX_MS = 250;

  final int follower;
  final LeaseParts.Lease lease;
  int match;
  long repliedMs;

  private final Leader leader;
  private final Replica replica;
  private final Cluster cluster;

  /** The sizes of the appends with entries that have no reply. */
  private final Queue<Long> pending = new ArrayDeque<>();

  private @Nullable Connection stream;
  private @Nullable Connection side;
  private long pendingBytes;
  private long progressMs;
  private long heartbeatMs;
  private long reconnectMs;
  private int backoffMs = RECONNECT_MS;
  private int next;

  /** The index before the pending entries, until the follower has acknowledged one. */
  private int beforePending;

  /** Rises when the pending appends are given up. */
  private int attempt;

  Appender(Leader leader, Replica replica, int follower) {
    this.leader = leader;
    this.replica = replica;
    this.cluster = replica.node.cluster;
    this.follower = follower;
    this.lease = replica.node.leases.new Lease();
    this.next = replica.lastIndex() + 1;
    this.beforePending = replica.lastIndex();
    this.repliedMs = cluster.nowMs();
  }

  void send() {
    long nowMs = cluster.nowMs();
    if (stream != null && nowMs - progressMs > replica.election.requestTimeoutMs()) {
      stream.close();
    }
    if (stream == null) {
      if (nowMs < reconnectMs) {
        return;
      }
      reconnectMs = nowMs + backoffMs;
      backoffMs = Math.min(RECONNECT_MAX_MS, 2 * backoffMs);
      progressMs = nowMs;
      stream = replica.node.links.connect(follower, this::onClosed);
    }
    while (next <= replica.lastIndex()
        && pending.size() < MAX_APPENDS
        && pendingBytes < MAX_BYTES) {
      int first = next;
      long bytes = 0;
      while (next <= replica.lastIndex() && bytes < APPEND_BYTES && next - first < APPEND_ENTRIES) {
        bytes += replica.log.get(next++).bytes();
      }
      pending.add(bytes);
      pendingBytes += bytes;
      send(stream, first - 1, List.copyOf(replica.log.subList(first, next)), bytes);
    }
    if (nowMs - repliedMs >= MIN_MS / 2 && nowMs - heartbeatMs >= MIN_MS / 4) {
      heartbeatMs = nowMs;
      send(stream, next - 1, List.of(), 0);
    }
    if (pendingBytes >= LeaseParts.LARGE_BYTES && heartbeatMs == nowMs) {
      if (side == null || !side.isOpen()) {
        side = replica.node.links.connect(follower, () -> {});
      }
      send(side, 0, List.of(), 0);
    }
  }

  private void send(Connection on, int previous, List<Replica.Entry> entries, long bytes) {
    Replica.Append append =
        new Replica.Append(
            replica.term,
            replica.id,
            previous,
            replica.log.get(previous).term(),
            entries,
            replica.commit,
            leader.neededPromiseMs());
    long sentNanos = cluster.nanos();
    int sentAttempt = attempt;
    boolean isCopy = !entries.isEmpty() && leader.isOld(previous + 1);
    on.out.send(
        bytes,
        () ->
            replica
                .on(follower)
                .onAppend(
                    append,
                    reply ->
                        on.back.send(
                            0,
                            () -> {
                              if (reply == null) {
                                on.close();
                              } else if (reply.promiseMs() == 0) {
                                replica.follow(reply.term());
                              } else {
                                lease.renew(sentNanos, reply.promiseMs());
                                if (isCopy && reply.isSuccess() && leader.needs(follower)) {
                                  cluster.checks.onNeededCopy(replica.shard, bytes);
                                }
                                onAccepted(reply, sentAttempt == attempt, !entries.isEmpty());
                              }
                            })));
  }

  private void onAccepted(Replica.Reply reply, boolean isCurrent, boolean hadEntries) {
    repliedMs = cluster.nowMs();
    progressMs = repliedMs;
    backoffMs = RECONNECT_MS;
    if (reply.isSuccess()) {
      match = Math.max(match, reply.index());
      pendingBytes -= isCurrent && hadEntries ? pending.remove() : 0;
    } else if (isCurrent) {
      restartAfter(Math.max(match, reply.index()));
    }
    leader.onProgress();
  }

  private void restartAfter(int index) {
    attempt++;
    pending.clear();
    pendingBytes = 0;
    next = index + 1;
    beforePending = index;
  }

  private void onClosed() {
    stream = null;
    restartAfter(match > 0 ? match : beforePending);
    close();
  }

  void close() {
    for (Connection connection : new Connection[] {stream, side}) {
      if (connection != null) {
        connection.close();
      }
    }
  }
}
