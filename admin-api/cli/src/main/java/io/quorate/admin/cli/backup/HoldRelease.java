package io.quorate.admin.cli.backup;

import static io.quorate.admin.cli.text.Words.count;

import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.ReleaseRestoreRequest;
import io.quorate.admin.v1.ReleaseRestoreResponse;
import io.quorate.admin.v1.TrashServiceGrpc;
import java.io.PrintWriter;

/** {@code quorate backup release} */
record HoldRelease(RootCommand root) {

  void run(String vhost, String queue, Deletion options) {
    ReleaseRestoreRequest.Builder request =
        ReleaseRestoreRequest.newBuilder().setVhost(vhost).setQueue(queue);
    try (AdminClient client = root.connect()) {
      if (root.wouldAsk(options)) {
        ReleaseRestoreResponse plan = call(client, request.setPlan(true));
        if (isAnyHeld(plan)) {
          root.confirm(options, "remove what is overdue in " + describe(plan));
        }
      }
      ReleaseRestoreResponse held = call(client, request.setPlan(options.plan));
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
          .print(out);
    }
    out.println(
        "retention and times to live "
            + (isPlan ? "are held for " : "now apply to ")
            + describe(held));
  }
}
