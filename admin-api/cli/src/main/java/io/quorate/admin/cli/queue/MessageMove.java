package io.quorate.admin.cli.queue;

import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.Bridge;
import io.quorate.admin.v1.BridgeServiceGrpc;
import io.quorate.admin.v1.ListBridgesRequest;
import io.quorate.admin.v1.ListBridgesResponse;
import io.quorate.admin.v1.MoveMessagesRequest;
import io.quorate.admin.v1.MoveMessagesResponse;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * {@code quorate queue move-messages}: starts the shovel, and waits until it has deleted itself.
 */
final class MessageMove {

  private static final int POLL_MS = 200;

  /** A shovel that fails for longer than a failover takes needs a person. */
  private static final int MAX_FAILED_POLLS = 15_000 / POLL_MS;

  private MessageMove() {}

  static void run(RootCommand root, MoveMessagesRequest.Builder request, Deletion options) {
    String messages =
        request.getLimit() == 0
            ? "the ready messages"
            : "up to " + Words.count(request.getLimit(), "message");
    String route = " of queue %s to queue %s".formatted(request.getFrom(), request.getTo());
    try (AdminClient client = root.connect()) {
      MoveMessagesResponse plan =
          client.call(BridgeServiceGrpc.getMoveMessagesMethod(), request.setPlan(true).build());
      if (options.plan) {
        root.printLine(plan, "this would move " + messages + route);
        return;
      }
      root.confirm(options, "move " + messages + route);
      MoveMessagesResponse started =
          client.callOnce(
              BridgeServiceGrpc.getMoveMessagesMethod(), request.setPlan(false).build());
      try {
        awaitEnd(client, request.getVhost(), started.getShovel());
      } catch (AdminException e) {
        throw e.withHint(
            "the shovel '%s' goes on; 'quorate bridge delete' ends it"
                .formatted(started.getShovel()));
      }
      root.printLine(started, "moved " + messages + route);
    }
  }

  private static void awaitEnd(AdminClient client, String vhost, String shovel) {
    ListBridgesRequest request =
        ListBridgesRequest.newBuilder()
            .setVhost(vhost)
            .setComponent("shovel")
            .setName(shovel)
            .build();
    int failed = 0;
    while (true) {
      ListBridgesResponse reply = client.call(BridgeServiceGrpc.getListBridgesMethod(), request);
      if (reply.getParametersCount() == 0) {
        return;
      }
      Bridge bridge =
          reply.getBridgesCount() == 0 ? Bridge.getDefaultInstance() : reply.getBridges(0);
      failed = bridge.getState().equals("running") ? 0 : failed + 1;
      if (failed > MAX_FAILED_POLLS) {
        throw AdminException.failed(
            "the messages do not move: "
                + (bridge.getReason().isEmpty() ? bridge.getState() : bridge.getReason()));
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
    }
  }
}
