package io.quorate.raftqueue.cluster.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.NodeReport;
import io.quorate.link.v1.RecoveryPlan;
import io.quorate.link.v1.RecoveryReply;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The nodes 1 and 2 of five remain, and decide which of them plans. */
class SurveyTest {
  private static final List<Integer> ALL = List.of(1, 2, 3, 4, 5);
  private static final Set<Integer> LOST = Set.of(3, 4, 5);

  private static RecoveryReply reply(int node, Set<Integer> order) {
    NodeReport.Builder report =
        NodeReport.newBuilder().setNode(node).addAllPresent(ALL).addAllOrder(order);
    report.addReplicasBuilder().setGroup(RaftGroup.CATALOG).addVotersBuilder().addAllNodes(ALL);
    return RecoveryReply.newBuilder().setReport(report).build();
  }

  private static Survey.Step next(int self, RecoveryReply first, RecoveryReply second) {
    return new Survey(self, new TreeMap<>(Map.of(1, first, 2, second)), Set.of()).next(LOST);
  }

  @Test
  void theLowestNodePlansAndTheOtherTakesItsPlan() {
    RecoveryPlan plan = next(1, reply(1, LOST), reply(2, LOST)).plan();
    assertThat(plan.getIsShared()).isTrue();
    assertThat(next(2, reply(1, LOST), reply(2, LOST)).reason()).endsWith("the plan of node 1");

    RecoveryReply running = reply(1, Set.of()).toBuilder().setPlan(plan).build();
    assertThat(next(2, running, reply(2, LOST))).isEqualTo(new Survey.Step(plan, false, ""));
  }

  @Test
  void noGroupChangesWhileANodeRunsOrNamesOtherNodes() {
    for (Set<Integer> order : List.of(Set.<Integer>of(), Set.of(3, 4))) {
      Survey.Step step = next(1, reply(1, LOST), reply(2, order));
      assertThat(step.plan()).isNull();
      assertThat(step.reason()).startsWith("waiting for node 2: start it with cluster.lost");
    }
  }

  @Test
  void aNodeThatHasAskedIsNeededEvenIfNoReportNamesIt() {
    Survey survey = new Survey(1, Map.of(1, reply(1, LOST), 2, reply(2, LOST)), Set.of(6));
    assertThat(survey.next(LOST).reason()).startsWith("waiting for node 6");
  }

  @Test
  void aNodeThatThePlanDidNotKnowMakesNoSecondOne() {
    RecoveryPlan plan =
        RecoveryPlan.newBuilder().addAllLost(LOST).addNodes(2).setIsShared(true).build();
    RecoveryReply recovered = reply(2, LOST).toBuilder().setPlan(plan).build();
    assertThat(next(1, reply(1, LOST), recovered).reason()).contains("keeps its newer data");
  }
}
