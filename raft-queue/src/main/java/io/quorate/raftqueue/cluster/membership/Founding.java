package io.quorate.raftqueue.cluster.membership;

import io.quorate.link.v1.Origin;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.admin.Redundancy;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Decides whether an empty node founds a cluster or joins one. A cluster is founded only by all its
 * listed nodes together, or on an operator's order. A majority is not enough, because a node that
 * is down may have the data. Thread-safe.
 */
public final class Founding implements Problem.Source {

  /** How the Raft groups of a node begin. */
  public enum Decision {
    /** The node has been in its cluster before, or its settings make it join. */
    RESUME,
    FOUND,
    /** The replicas stand for no election until a leader has filled them. */
    JOIN
  }

  private final int self;
  private final List<Integer> listed;
  private final CompletableFuture<Decision> decision = new CompletableFuture<>();

  /** What the connected nodes have said last. Guarded by this. */
  private final Map<Integer, Origin> origins = new HashMap<>();

  private volatile boolean isOrdered;

  /**
   * @param listed the nodes of {@code cluster.nodes}
   * @param isEmpty whether this node has neither data nor a cluster to join
   */
  public Founding(int self, List<Integer> listed, boolean isEmpty) {
    this.self = self;
    this.listed = listed;
    if (isEmpty) {
      decide();
    } else {
      decision.complete(Decision.RESUME);
    }
  }

  /** Its actions run on the thread of a link, and must not block it. */
  public CompletableFuture<Decision> decision() {
    return decision;
  }

  public boolean isWaiting() {
    return !decision.isDone();
  }

  /**
   * Returns what this node tells the others.
   *
   * @param hasHistory whether its catalog has come further than the first election
   */
  public Origin origin(boolean hasHistory) {
    if (hasHistory || decision.getNow(null) == Decision.JOIN) {
      return Origin.FOUNDED;
    }
    return isOrdered ? Origin.FOUNDING_ORDERED : Origin.UNFOUNDED;
  }

  public void read(int node, Origin origin) {
    if (isWaiting()) {
      synchronized (this) {
        origins.put(node, origin);
        decide();
      }
    }
  }

  /** The link to a node has ended. Its next process may have its data. */
  public synchronized void forget(int node) {
    origins.remove(node);
  }

  private synchronized void decide() {
    if (origins.containsValue(Origin.FOUNDED)) {
      decision.complete(Decision.JOIN);
    } else if (findAbsent().isEmpty() || origins.containsValue(Origin.FOUNDING_ORDERED)) {
      decision.complete(Decision.FOUND);
    }
  }

  private synchronized List<Integer> findAbsent() {
    return listed.stream().filter(node -> node != self && !origins.containsKey(node)).toList();
  }

  /**
   * Founds the cluster with the listed nodes that run.
   *
   * @return the listed nodes that do not run, and get their replicas when they start
   * @throws RefusedException if this node does not wait, or the running nodes are no majority
   */
  public synchronized List<Integer> order() {
    if (!isWaiting()) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "node %d belongs to a cluster already: expected an empty node that waits for others"
              .formatted(self));
    }
    List<Integer> absent = findAbsent();
    if (!Redundancy.isMajority(listed, node -> !absent.contains(node))) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "the nodes %s do not answer: expected a majority of cluster.nodes".formatted(absent));
    }
    isOrdered = true;
    decision.complete(Decision.FOUND);
    return absent;
  }

  @Override
  public List<Problem> problems() {
    if (!isWaiting()) {
      return List.of();
    }
    String text =
        ("node %d is empty, and waits for the nodes %s of cluster.nodes, which may have the data."
                + " Start them, or start this node with its former data directory. Only if the"
                + " cluster is new, 'quorate cluster found' begins it without them")
            .formatted(self, findAbsent());
    return List.of(Problem.failure(Problem.Kind.NOT_FOUNDED, self, null, text));
  }
}
