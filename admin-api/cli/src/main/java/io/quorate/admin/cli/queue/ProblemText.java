package io.quorate.admin.cli.queue;

import io.quorate.admin.v1.ListQueueProblemsResponse;
import io.quorate.admin.v1.QueueProblemGroup;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.util.Locale;

/** The groups of queues with a problem, for a terminal. */
final class ProblemText {

  private ProblemText() {}

  static void print(ListQueueProblemsResponse reply, PrintWriter out) {
    if (reply.getGroupsCount() == 0) {
      out.println("No queue has a problem.");
    }
    for (QueueProblemGroup group : reply.getGroupsList()) {
      out.println(heading(group));
      for (QueueProblemGroup.Member queue : group.getQueuesList()) {
        String line =
            "'%s' in '%s': %s".formatted(queue.getName(), queue.getVhost(), queue.getProblem());
        out.println("  " + PlainText.printable(line));
      }
      int more = group.getQueueCount() - group.getQueuesCount();
      if (more > 0) {
        out.printf("  %d more: quorate queue list --filter problem:%s%n", more, group.getKind());
      }
    }
  }

  private static String heading(QueueProblemGroup group) {
    int count = group.getQueueCount();
    double growth = group.getGrowthPerSecond();
    return "%s: %s (%s%s)"
        .formatted(
            group.getSeverity(),
            group.getTitle(),
            count == 1 ? "1 queue" : count + " queues",
            growth > 0 ? String.format(Locale.ROOT, ", growing by %.1f/s", growth) : "");
  }
}
