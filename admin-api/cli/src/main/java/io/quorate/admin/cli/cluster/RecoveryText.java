package io.quorate.admin.cli.cluster;

import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.RecoverResponse;
import io.quorate.admin.v1.RecoveredGroup;
import java.io.PrintWriter;

/** Prints the plan of a recovery, and what the operator can do next. */
final class RecoveryText {

  private RecoveryText() {}

  static void print(RecoverResponse plan, PrintWriter out) {
    String silent = Words.list(plan.getSilentNodesList());
    out.println("Answered: " + Words.list(plan.getAnsweredNodesList()));
    out.println("Silent:   " + (silent.isEmpty() ? "none" : silent));
    out.println();
    new Table<>(plan.getGroupsList())
        .left("SHARD", group -> ShardCommand.name(group.getShard()))
        .left("CONTINUES", RecoveryText::describeSource)
        .left("MAY BE LOST", RecoveryText::describeLoss)
        .print(out);
    out.println();
    if (plan.getBegun()) {
      out.println(
          "The remaining nodes start again, and apply this plan. When 'quorate cluster status' shows"
              + " that all shards are available, add new nodes.");
    } else if (plan.getNeeded()) {
      out.println(
          "Nothing has changed. If a silent node still has its data, start it instead. Also start"
              + " any node that is in neither list, because it has newer data.");
      out.println(
          "If the silent nodes are gone for good, repeat this command with --accept-loss-of "
              + silent.replace(" ", ""));
    } else {
      out.println(
          "Each group has its majority, so no recovery is needed."
              + (silent.isEmpty()
                  ? ""
                  : " Start the silent nodes, or use 'quorate node replace'."));
    }
  }

  private static String describeSource(RecoveredGroup group) {
    if (!group.hasSource()) {
      return "empty";
    }
    return group.getMajority() ? "with its majority" : "from node " + group.getSource();
  }

  private static String describeLoss(RecoveredGroup group) {
    if (!group.hasSource()) {
      return "all its messages";
    }
    if (group.getComplete()) {
      return "nothing that was confirmed";
    }
    String what = group.getShard() == ShardCommand.CATALOG ? "definitions" : "messages and acks";
    return "%s that node %d had not received%s"
        .formatted(
            what,
            group.getSource(),
            group.getWrittenMs() == 0
                ? ""
                : "; it last wrote at " + Durations.moment(group.getWrittenMs()));
  }
}
