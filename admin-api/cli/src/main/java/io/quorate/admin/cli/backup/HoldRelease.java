package io.quorate.admin.cli.backup;

import static io.quorate.admin.cli.text.Words.count;

import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.ImpactLines;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.ChangeImpact;
import io.quorate.admin.v1.QueueRemoval;
import io.quorate.admin.v1.ReleaseRestoreRequest;
import io.quorate.admin.v1.ReleaseRestoreResponse;
import io.quorate.admin.v1.TrashServiceGrpc;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;

/** {@code quorate backup release} */
record HoldRelease(RootCommand root) {

  private static final String TRASH_EFFECT =
      "discard an unknown number of overdue entries of the trash";

  void run(String vhost, String queue, Deletion options) {
    ReleaseRestoreRequest.Builder request =
        ReleaseRestoreRequest.newBuilder().setVhost(vhost).setQueue(queue);
    try (AdminClient client = root.connect()) {
      if (root.wouldAsk(options)) {
        ReleaseRestoreResponse plan = call(client, request.setPlan(true));
        if (plan.getTrash()) {
          ImpactLines.confirm(root, options, TRASH_EFFECT, plan.getImpact());
        } else {
          ImpactLines.confirm(root, options, plan.getImpact());
        }
      }
      ReleaseRestoreResponse held = call(client, request.setPlan(options.plan));
      ImpactLines.warnIfRepeated(root, options, client);
      root.print(held, out -> print(held, options.plan, out));
    }
  }

  private static ReleaseRestoreResponse call(
      AdminClient client, ReleaseRestoreRequest.Builder request) {
    return client.call(TrashServiceGrpc.getReleaseRestoreMethod(), request.build());
  }

  private static boolean isAnyHeld(ReleaseRestoreResponse held) {
    return held.getTrash() || held.getQueueCount() > 0;
  }

  private static String describe(ReleaseRestoreResponse held) {
    if (held.getQueueCount() == 0) {
      return "the trash";
    }
    return count(held.getQueueCount(), "queue") + (held.getTrash() ? " and the trash" : "");
  }

  private static void print(ReleaseRestoreResponse held, boolean isPlan, PrintWriter out) {
    if (!isAnyHeld(held)) {
      out.println("nothing is held");
      return;
    }
    if (held.getQueueCount() > 0) {
      new Table<>(held.getQueuesList())
          .left("VHOST", ReleaseRestoreResponse.Queue::getVhost)
          .left("QUEUE", ReleaseRestoreResponse.Queue::getName)
          .left("TYPE", ReleaseRestoreResponse.Queue::getType)
          .right("TO REMOVE", queue -> countRemovals(queue, held.getImpact()))
          .print(out);
    }
    out.println(
        "retention and times to live "
            + (isPlan ? "are held for " : "now apply to ")
            + describe(held));
    ImpactLines.print(held.getImpact(), isPlan, out);
    if (held.getTrash()) {
      out.println("this " + (isPlan ? "would " : "will ") + TRASH_EFFECT);
    }
  }

  /** A reply that omits removals can lack some of any queue. */
  private static String countRemovals(ReleaseRestoreResponse.Queue queue, ChangeImpact impact) {
    List<QueueRemoval> own =
        impact.getRemovalsList().stream()
            .filter(one -> one.getVhost().equals(queue.getVhost()))
            .filter(one -> one.getQueue().equals(queue.getName()))
            .toList();
    long messages = own.stream().mapToLong(QueueRemoval::getMessages).sum();
    String number = String.format(Locale.ROOT, "%,d", messages);
    if (impact.getOmittedRemovals() > 0 || !own.stream().allMatch(QueueRemoval::hasMessages)) {
      return messages == 0 ? "unknown" : "at least " + number;
    } else if (own.stream().anyMatch(QueueRemoval::getIsEstimate)) {
      return "about " + number;
    }
    return own.stream().anyMatch(one -> one.getWithinMs() > 0) ? "up to " + number : number;
  }
}
