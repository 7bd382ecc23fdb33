package io.quorate.raftqueue.queue.leader;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The proof that this node's catalog has every change that was answered to a client. Whatever
 * removes a message or a queue by a rule takes it as a parameter, and reads the rule with it.
 *
 * <p>It holds for one decision, so no field and no timer may keep it.
 */
public final class CatalogProof {

  private static final CatalogProof PROOF = new CatalogProof();

  private CatalogProof() {}

  /**
   * Gives the proof to the queues of one leader. A question can cost a round trip and wake the
   * catalog's group, so a queue asks only when it has something to remove.
   */
  static final class Gate {

    /** Longer than an election of the catalog usually takes. */
    private static final long OVERDUE_MS = 1_500;

    private final LeaderContext context;
    private final Set<Runnable> waiting = new LinkedHashSet<>();
    private boolean isAsking;
    private boolean isOverdue;
    private long answers;

    Gate(LeaderContext context) {
      this.context = context;
    }

    /**
     * Null while the catalog may be old.
     *
     * @param retry runs after a null, when the catalog has answered or {@link #isOverdue}; equal
     *     ones run once
     */
    @Nullable CatalogProof ask(Runnable retry) {
      if (context.definitions().isCurrent()) {
        return PROOF;
      }
      waiting.add(retry);
      if (!isAsking) {
        isAsking = true;
        long before = answers;
        context.whenCatalogIsCurrent(this::onAnswered);
        context.schedule(() -> onTimeout(before), OVERDUE_MS);
      }
      return null;
    }

    boolean isWaiting(Runnable retry) {
      return isAsking && waiting.contains(retry);
    }

    /** Whether the catalog seems to have no majority: what can do without it waits no longer. */
    boolean isOverdue() {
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
}
