package io.quorate.chaos.workload;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.Daemons;
import io.quorate.chaos.cluster.NodeMetrics.Replica;
import io.quorate.chaos.cluster.StoredVote;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.HistoryWriter;
import io.quorate.chaos.history.Kind;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Asks each node several times a second for the state of its replicas and records what changed:
 * leaders, terms, log indexes, digests, and the stored votes. One thread per node, since a frozen
 * one answers late.
 */
public final class Observer implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final int LOOKS_PER_LOG_SIZE = 4;
  private static final String NAME = "observer";

  private final Cluster cluster;
  private final HistoryWriter history;
  private final Map<Integer, Thread> threads = new ConcurrentHashMap<>();
  private volatile boolean closed;
  private volatile long lastLeaderChange = System.nanoTime();

  private Observer(Cluster cluster, HistoryWriter history) {
    this.cluster = cluster;
    this.history = history;
  }

  /** Begins to observe a cluster. */
  public static Observer start(Cluster cluster, HistoryWriter history) {
    Observer observer = new Observer(cluster, history);
    observer.startThreads();
    return observer;
  }

  /** Begins to observe the nodes that are new. */
  private synchronized void startThreads() {
    for (int node : cluster.nodes()) {
      if (!closed && !threads.containsKey(node)) {
        Thread thread = Daemons.thread(() -> observe(node), NAME + "-" + node);
        threads.put(node, thread);
        thread.start();
      }
    }
  }

  private void observe(int node) {
    Map<String, Replica> replicas = new HashMap<>();
    Map<String, String> votes = new HashMap<>();
    for (int look = 0; !closed && cluster.nodes().contains(node); look++) {
      startThreads();
      if (look % LOOKS_PER_LOG_SIZE == 0) {
        // With it, checkers tell lines from before and after a fault, whatever the node's clock.
        long size = cluster.log(node).toFile().length();
        history.record(Event.phase("log-size").by(NAME, node, 0).count(size));
      }
      for (StoredVote vote : StoredVote.readAll(cluster.data(node))) {
        String text = vote.term() + " " + vote.candidate();
        if (!text.equals(votes.put(vote.group(), text))) {
          history.record(
              Event.vote(
                  NAME, node, vote.group(), vote.term(), vote.candidate(), vote.ageMillis()));
        }
      }
      cluster
          .metrics(node)
          .replicas()
          .forEach((shard, now) -> compare(node, shard, now, replicas.put(shard, now)));
      try {
        Thread.sleep(INTERVAL.toMillis());
      } catch (InterruptedException e) {
        return; // closed
      }
    }
  }

  private void compare(int node, String shard, Replica now, @Nullable Replica before) {
    if (now.term() < 0) {
      return; // the replica is closing
    }
    if (before == null || now.term() != before.term() || now.applied() != before.applied()) {
      history.record(seen(Kind.REPLICA, node, shard).count(now.term()).tag(now.applied()));
    }
    if (now.digestIndex() >= 0 && (before == null || now.digestIndex() != before.digestIndex())) {
      history.record(seen(Kind.DIGEST, node, shard).count(now.digestIndex()).tag(now.digest()));
    }
    boolean led = before != null && before.leader() == node && before.term() == now.term();
    if (now.leader() == node && !led) {
      lastLeaderChange = System.nanoTime();
      history.record(seen(Kind.LEADER, node, shard).count(now.term()));
    }
  }

  private static Event seen(Kind kind, int node, String shard) {
    return Event.of(EventType.OK, kind, 0).by(NAME, node, 0).on(shard);
  }

  /** Waits until no leadership has moved for a while, but not longer than {@code limit}. */
  public void awaitSteadyLeaders(Duration steady, Duration limit) {
    long deadline = System.nanoTime() + limit.toNanos();
    while (System.nanoTime() - lastLeaderChange < steady.toNanos()
        && System.nanoTime() < deadline) {
      Await.pause(INTERVAL);
    }
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    threads.values().forEach(Thread::interrupt);
    for (Thread thread : threads.values()) {
      try {
        thread.join(5000);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
