package io.quorate.raftqueue.cluster.recovery;

import io.quorate.link.v1.GroupPlan;
import io.quorate.link.v1.GroupPlan.Action;
import io.quorate.link.v1.RecoveryPlan;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.raft.RaftNode;
import java.io.IOException;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies a stored plan to the replicas of one node. A start repeats it after any crash. */
final class PlanSteps {

  /** Operators find all lines of a recovery under one name. */
  private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

  private PlanSteps() {}

  /**
   * Applies the plan that is not applied yet, if there is one.
   *
   * @param raft its groups have not started
   */
  static void apply(RecoveryRecord record, RaftNode raft, int self) throws IOException {
    RecoveryPlan plan = record.unappliedPlan();
    if (plan == null) {
      return;
    }
    for (GroupPlan group : plan.getGroupsList()) {
      if (group.getAction() != Action.LEAVE_ALONE) {
        apply(group, raft, self);
      }
    }
    record.markApplied();
  }

  private static void apply(GroupPlan plan, RaftNode raft, int self) throws IOException {
    int group = plan.getGroup();
    boolean isStored = raft.isStored(group);
    if (isStored && !plan.getHoldersList().contains(self)) {
      LOG.warn(
          "{}: node {} has the last entry. The replica of this node is replaced; its files are in"
              + " {}",
          Members.groupName(group),
          plan.getSource(),
          raft.setAside(group));
    }
    boolean isSource = isStored && plan.getSource() == self;
    if (isSource && plan.getAction() == Action.CONTINUE_ALONE) {
      raft.continueAlone(group);
    } else if (plan.getAction() == Action.KEEP_MEMBERS) {
      // With this floor, no outdated replica wins by the members that it remembers.
      raft.setFloor(group, plan.getTerm(), plan.getIndex());
    } else {
      raft.setFloor(group, 0, -1);
    }
    if (isSource && (plan.getAction() == Action.CONTINUE_ALONE || !plan.getIsComplete())) {
      LOG.warn(
          "{}: continues with the replica of this node, written until {}. {}",
          Members.groupName(group),
          Instant.ofEpochMilli(plan.getWrittenMs()),
          plan.getIsComplete()
              ? "It has all confirmed operations"
              : "Confirmed operations that it had not received are missing");
    }
  }
}
