package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.DeliveredMessages.Cause;
import io.quorate.log.v1.Hold;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.SetPaused;
import io.quorate.log.v1.Transaction;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.queue.Outbox;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/** The commands of a {@link ShardScript} that repair queue 1. */
final class OperatorCommands {
  private OperatorCommands() {}

  static void run(ShardClient client, String command, List<String> words, Consumer<String> events) {
    Completion done =
        outcome -> events.accept(command + ": " + outcome.toString().toLowerCase(Locale.ROOT));
    switch (command) {
      case "withdraw" -> withdraw(client, words.subList(1, words.size()), done);
      case "ages" ->
          client
              .requests()
              .stats(new QueueRef(1, SimRaft.SHARD))
              .thenAccept(stats -> events.accept(stats.ages().toString()));
      default -> {
        SetPaused.Builder change =
            SetPaused.newBuilder().setQueueId(1).setPaused(command.equals("pause"));
        client.send(Operation.newBuilder().setSetPaused(change).build(), done);
      }
    }
  }

  private static void withdraw(ShardClient client, List<String> words, Completion done) {
    Transaction.Builder transaction = Transaction.newBuilder();
    DeliveredMessages.Builder ack = transaction.addOperationsBuilder().getAckBuilder();
    ack.setQueueId(1).setCause(Cause.DELETED);
    for (String word : words) {
      String[] parts = word.split("=", 2);
      switch (parts[0]) {
        case "publish" -> transaction.addOperations(ShardScript.publishing(parts[1]));
        case "needs-room" ->
            transaction
                .addOperationsBuilder()
                .mergeFrom(ShardScript.publishing(parts[1]))
                .getEnqueueBuilder()
                .setNeedsRoom(true)
                .setIsMoved(true);
        case "send" ->
            transaction.addOutgoing(Outbox.outgoing(0, 1, ShardScript.publishing(parts[1])));
        case "held" -> {}
        default -> {
          ack.addPositions(Long.parseLong(word));
          continue;
        }
      }
      ack.setCause(Cause.MOVED);
    }
    if (words.contains("held")) {
      Hold.Builder hold = Hold.newBuilder().setId(ShardScript.transaction(1)).setHome(1);
      client.hold(hold.addOperations(transaction.getOperations(0)).build(), done);
    } else {
      client.commit(transaction.build(), 1, done);
    }
  }
}
