package io.quorate.admin.cli.queue;

import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.GetQueueRequest;
import io.quorate.admin.v1.MoveQueueRequest;
import io.quorate.admin.v1.MoveQueueResponse;
import io.quorate.admin.v1.Queue;
import io.quorate.admin.v1.QueueServiceGrpc;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments and the work of {@code quorate queue move}. */
final class ShardMove {

  private static final int POLL_MS = 200;

  @Parameters(index = "0", paramLabel = "QUEUE", description = "Name of the queue.")
  private String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "SHARD",
      description = "Number of the shard.")
  @Nullable Integer shard;

  @Option(names = "--cancel", description = "End a move whose messages are still being copied.")
  boolean cancel;

  @Option(names = "--no-wait", description = "Only start the move.")
  private boolean noWait;

  @Option(names = "--plan", description = Words.PLAN)
  private boolean plan;

  void run(RootCommand root, String vhost) {
    MoveQueueRequest.Builder request =
        MoveQueueRequest.newBuilder().setVhost(vhost).setName(name).setCancel(cancel).setPlan(plan);
    if (shard != null) {
      request.setShard(shard);
    }
    try (AdminClient client = root.connect()) {
      MoveQueueResponse reply = client.call(QueueServiceGrpc.getMoveQueueMethod(), request.build());
      if (reply.hasToShard() && !cancel && !plan && !noWait) {
        awaitEnd(client, vhost, reply.getToShard());
      }
      root.printLine(reply, "queue " + name + " " + outcome(reply));
    }
  }

  private String outcome(MoveQueueResponse reply) {
    if (!reply.hasToShard()) {
      return "is in shard %d, and does not move".formatted(reply.getFromShard());
    }
    if (cancel) {
      return "stays in shard %d: its move to shard %d is cancelled%s"
          .formatted(reply.getFromShard(), reply.getToShard(), Words.onlyPlanned(plan));
    }
    String way = "from shard %d to shard %d".formatted(reply.getFromShard(), reply.getToShard());
    if (reply.hasMessages()) {
      way +=
          " with %s in %s"
              .formatted(
                  Words.count(reply.getMessages(), "message"),
                  Words.count(reply.getBytes(), "byte"));
    }
    return (plan || noWait ? "moves " : "has moved ") + way + Words.onlyPlanned(plan);
  }

  private void awaitEnd(AdminClient client, String vhost, int target) {
    GetQueueRequest request = GetQueueRequest.newBuilder().setVhost(vhost).setName(name).build();
    Queue queue;
    do {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
      try {
        queue = client.callIgnoringGaps(QueueServiceGrpc.getGetQueueMethod(), request).getQueue();
      } catch (AdminException e) {
        throw e.withHint("a move goes on without this command; 'quorate queue show' shows it");
      }
    } while (queue.hasMovingToShard() && queue.getMovingToShard() == target);
    if (queue.getShard() != target) {
      throw AdminException.failed(
          "the move was cancelled: queue %s is in shard %d".formatted(name, queue.getShard()));
    }
  }
}
