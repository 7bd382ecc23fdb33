package io.quorate.raftqueue.cluster.recovery;

import io.quorate.link.v1.RecoveryPlan;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.raft.RaftNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a node through a recovery before its groups start (decision 0040): it collects the reports
 * of all remaining nodes, stores one plan, and applies it. No replica changes before that plan is
 * stored. One thread runs it.
 */
public final class Recovery implements Problem.Source {

  private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);
  private static final long POLL_MS = 200;

  /**
   * A lost node counts as stopped after this time without a connection. Meanwhile the nodes that
   * this one does not know can call it.
   */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final int self;
  private final RecoveryRecord record;
  private final Reports reports;
  private final RaftNode raft;
  private final NodeLinks links;

  /** Why the recovery does not go on; empty while it does, or if there is none. */
  private volatile String wait = "";

  public Recovery(
      int self, RecoveryRecord record, Reports reports, RaftNode raft, NodeLinks links) {
    this.self = self;
    this.record = record;
    this.reports = reports;
    this.raft = raft;
    this.links = links;
  }

  /** Blocks until the groups may start. The port is open, and the known nodes are being called. */
  public void run() throws IOException, InterruptedException {
    PlanSteps.apply(record, raft, self);
    if (!record.order().isEmpty()) {
      awaitSilence();
      record.refuseOrdered();
      record.order().forEach(links::removePeer);
      reports.readAtRest();
      while (!findPlan()) {
        Thread.sleep(POLL_MS);
      }
      wait = "";
      PlanSteps.apply(record, raft, self);
    }
    raft.refuse(record.refused());
    record.refused().forEach(links::removePeer);
  }

  /** Waits until no lost node can be reached, because its messages could contradict the plan. */
  private void awaitSilence() throws InterruptedException {
    long silentSince = System.nanoTime();
    while (System.nanoTime() - silentSince < SILENCE_NANOS) {
      Thread.sleep(POLL_MS);
      Integer running =
          record.order().stream().filter(reports::isConnected).findFirst().orElse(null);
      if (running != null) {
        silentSince = System.nanoTime();
        report(
            ("node %d is running, but is named as lost: stop it for good. Otherwise remove"
                    + " cluster.lost and the file cluster/%s, and start this node again")
                .formatted(running, RecoveryRecord.FILE));
      }
    }
  }

  /** Asks all nodes once. Returns whether a plan is stored now. */
  private boolean findPlan() throws IOException {
    Survey survey = reports.survey(true).join();
    Survey.Step step = survey.next(record.order());
    RecoveryPlan plan = step.plan();
    if (plan == null) {
      report(step.reason());
      return false;
    }
    if (step.isOwn()) {
      return record.storeOwnPlan(plan, survey.departed());
    }
    record.storePlan(plan);
    return true;
  }

  private void report(String reason) {
    if (!reason.equals(wait)) {
      LOG.warn("{}", reason);
      wait = reason;
    }
  }

  @Override
  public List<Problem> problems() {
    String reason = wait;
    return reason.isEmpty()
        ? List.of()
        : List.of(
            Problem.failure(
                Problem.Kind.RECOVERY_WAITS, self, null, "node " + self + " recovers: " + reason));
  }
}
