package io.quorate.raftqueue.queue.leader.turns;

import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The decisions of one leader that wait until this node's catalog is current. */
public final class CatalogWaits {

  /** Longer than an election of the catalog usually takes. */
  private static final long OVERDUE_MS = 1_500;

  private final LeaderContext context;
  private final Set<Runnable> waiting = new LinkedHashSet<>();
  private boolean isAsking;
  private boolean isOverdue;
  private long answers;

  CatalogWaits(LeaderContext context) {
    this.context = context;
  }

  /**
   * Asks for the catalog's lease, which can cost a round trip and wake the catalog's group.
   *
   * @param retry runs when the catalog has answered or {@link #isOverdue}; equal ones run once
   */
  public void await(Runnable retry) {
    waiting.add(retry);
    if (!isAsking) {
      isAsking = true;
      long before = answers;
      context.whenCatalogIsCurrent(this::onAnswered);
      context.schedule(() -> onTimeout(before), OVERDUE_MS);
    }
  }

  boolean isWaiting(Runnable retry) {
    return isAsking && waiting.contains(retry);
  }

  /** Whether the catalog seems to have no majority: what can do without it waits no longer. */
  public boolean isOverdue() {
    return isOverdue;
  }

  private void onAnswered() {
    answers++;
    isAsking = false;
    isOverdue = false;
    retryAll();
  }

  private void onTimeout(long answersBefore) {
    if (answers == answersBefore) {
      isOverdue = true;
      retryAll();
    }
  }

  private void retryAll() {
    List<Runnable> retries = List.copyOf(waiting);
    waiting.clear();
    retries.forEach(Runnable::run);
  }
}
