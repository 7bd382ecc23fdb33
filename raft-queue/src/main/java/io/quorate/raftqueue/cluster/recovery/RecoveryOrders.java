package io.quorate.raftqueue.cluster.recovery;

import io.quorate.link.v1.GroupPlan;
import io.quorate.link.v1.NodeReport;
import io.quorate.link.v1.RecoveryPlan;
import io.quorate.link.v1.RecoveryQuery;
import io.quorate.link.v1.RecoveryReply;
import io.quorate.raftqueue.api.admin.RecoveryOutlook;
import io.quorate.raftqueue.api.failure.RecoveryAcceptedException;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Shows an operator the plan of a recovery, and passes its acceptance on. Each remaining node then
 * starts again, and recovers as with the setting {@code cluster.lost}. Thread-safe.
 */
public final class RecoveryOrders {

  /** The reply to an order leaves the node before its connections close. */
  private static final long RESTART_DELAY_MS = 1_000;

  private final int self;
  private final RecoveryRecord record;
  private final Reports reports;
  private final NodeRpc rpc;
  private final ScheduledExecutorService background;
  private final Consumer<Throwable> end;

  /**
   * @param background may wait for the disk
   * @param end ends this start of the node
   */
  public RecoveryOrders(
      int self,
      RecoveryRecord record,
      Reports reports,
      NodeRpc rpc,
      ScheduledExecutorService background,
      Consumer<Throwable> end) {
    this.self = self;
    this.record = record;
    this.reports = reports;
    this.rpc = rpc;
    this.background = background;
    this.end = end;
  }

  /** See {@link io.quorate.raftqueue.api.admin.ClusterStatus#recover}. */
  public CompletableFuture<RecoveryOutlook> recover(Set<Integer> accepted) {
    return onDisk(() -> reports.survey(false))
        .thenCompose(Function.identity())
        .thenApply(this::plan)
        .thenCompose(
            plan ->
                accepted.isEmpty()
                    ? CompletableFuture.completedFuture(describe(plan))
                    : accept(plan, accepted).thenApply(ordered -> describe(plan)));
  }

  private RecoveryPlan plan(Survey survey) {
    if (survey.isLeftOut()) {
      throw refusal(Survey.LEFT_OUT, self);
    }
    Set<Integer> lost = survey.findSilent();
    for (int node : lost) {
      if (reports.isConnected(node)) {
        throw new RefusedException(
            Reason.UNAVAILABLE,
            "node %d runs, but has not answered yet: try again".formatted(node));
      }
    }
    RecoveryPlan plan = RecoveryPlanner.plan(lost, survey.reports());
    if (!RecoveryPlanner.hasCatalog(plan)) {
      throw refusal("no node that answers has data of the cluster: start one that has");
    }
    if (lost.isEmpty() && !RecoveryPlanner.isHarmless(plan)) {
      throw refusal(
          "all nodes answer, but a group lacks its majority. Start the nodes %s with their former data directories. If their data is gone, stop them and repeat this command",
          findWithMissingData(survey, plan));
    }
    return plan;
  }

  /** Returns the nodes that have no replica of the first group that is in trouble. */
  private static List<Integer> findWithMissingData(Survey survey, RecoveryPlan plan) {
    int group =
        plan.getGroupsList().stream()
            .filter(one -> !RecoveryPlanner.isHarmless(one))
            .findFirst()
            .orElseThrow()
            .getGroup();
    return survey.reports().stream()
        .filter(
            report ->
                report.getReplicasList().stream()
                    .noneMatch(replica -> replica.getGroup() == group && !replica.getIsPartial()))
        .map(NodeReport::getNode)
        .toList();
  }

  private CompletableFuture<?> accept(RecoveryPlan plan, Set<Integer> accepted) {
    if (RecoveryPlanner.isHarmless(plan)) {
      throw refusal(
          "each group has its majority: expected no recovery, but 'quorate node replace'");
    }
    if (!accepted.equals(Set.copyOf(plan.getLostList()))) {
      throw refusal(
          "the plan is another one: expected the loss of the nodes %s, which do not answer now",
          RecoveryRecord.list(plan.getLostList()));
    }
    RecoveryQuery order = RecoveryQuery.newBuilder().addAllAcceptedLoss(accepted).build();
    List<Integer> others = plan.getNodesList().stream().filter(node -> node != self).toList();
    return NodeRpc.gather(others, node -> rpc.recovery(node, order))
        .thenCompose(
            replies -> {
              List<Integer> missed = new ArrayList<>(others);
              missed.removeAll(replies.keySet());
              return missed.isEmpty()
                  ? answer(self, order)
                  : RefusedException.future(
                      Reason.UNAVAILABLE,
                      "the nodes %s have not got the order, and the others wait for them: repeat the command"
                          .formatted(missed));
            });
  }

  /** Answers the query of a node. The reply is empty if this node cannot answer yet. */
  public CompletableFuture<Optional<RecoveryReply>> answer(int asker, RecoveryQuery query) {
    return onDisk(
        () -> {
          List<Integer> lost = query.getAcceptedLossList();
          if (!lost.isEmpty() && !record.order().containsAll(lost)) {
            record.addToOrder(lost);
            background.schedule(
                () -> end.accept(new RecoveryAcceptedException(RecoveryRecord.list(lost))),
                RESTART_DELAY_MS,
                TimeUnit.MILLISECONDS);
          }
          return reports.reply(asker, query);
        });
  }

  private interface DiskWork<T> {
    T run() throws IOException;
  }

  private <T> CompletableFuture<T> onDisk(DiskWork<T> work) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return work.run();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        background);
  }

  private static RefusedException refusal(String text, Object... values) {
    return new RefusedException(Reason.PRECONDITION_FAILED, text.formatted(values));
  }

  private static RecoveryOutlook describe(RecoveryPlan plan) {
    return new RecoveryOutlook(
        plan.getNodesList(),
        plan.getLostList(),
        !RecoveryPlanner.isHarmless(plan),
        plan.getGroupsList().stream().map(RecoveryOrders::describe).toList());
  }

  private static RecoveryOutlook.Group describe(GroupPlan group) {
    return new RecoveryOutlook.Group(
        group.getGroup(),
        group.getAction() == GroupPlan.Action.FOUND_ANEW ? null : group.getSource(),
        group.getAction() == GroupPlan.Action.LEAVE_ALONE
            || group.getAction() == GroupPlan.Action.KEEP_MEMBERS,
        group.getIsComplete(),
        group.getWrittenMs());
  }
}
