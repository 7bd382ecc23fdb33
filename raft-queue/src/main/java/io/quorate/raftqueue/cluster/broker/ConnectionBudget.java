package io.quorate.raftqueue.cluster.broker;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.PublisherBudget;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.limits.PublisherFlowControl;
import io.quorate.raftqueue.limits.ShardBudget;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Charges the messages of a connection to the shards of their queues. A connection waits at one
 * shard at a time, the one that is furthest over its budget, and that turn counts for all shards:
 * room that it kept at one shard while it waits for another would be lost to everybody.
 */
public final class ConnectionBudget implements PublisherBudget {

  private final PublisherFlowControl flowControl;
  private final Map<Integer, ShardBudget.Account> accounts = new HashMap<>(4);
  private ShardBudget.@Nullable Turn turn;

  /** The end of the last pause for a disk that is low. */
  private @Nullable CompletableFuture<Void> room;

  public ConnectionBudget(PublisherFlowControl flowControl) {
    this.flowControl = flowControl;
  }

  @Override
  public @Nullable Pause charge(Message message, List<QueueRef> queues) {
    if (room != null && !room.isDone()) {
      return null; // a message that was read before the pause; a turn must not replace that pause
    }
    // An alarm for all publishers has its own way to stop them.
    room = flowControl.isOpen() ? flowControl.awaitedRoom(queues) : null;
    if (room != null) {
      ShardBudget.Turn last = turn;
      if (last != null) { // the connection may be waiting for it, in the middle of a transaction
        room.thenRun(() -> last.begin().complete(null));
      }
      endTurn();
      return new Pause(room, true);
    }
    if (queues.size() == 1) {
      long cost = MessageSize.cost(message, 1);
      ShardBudget.Account account = account(queues.get(0).shard());
      return pauseAt(account.charge(cost) ? account : null, cost, message);
    }
    Map<Integer, int[]> counts = new HashMap<>();
    for (QueueRef queue : queues) {
      counts.computeIfAbsent(queue.shard(), shard -> new int[1])[0]++;
    }
    long highestCost = 0;
    ShardBudget.Account worst = null;
    for (Map.Entry<Integer, int[]> count : counts.entrySet()) {
      long cost = MessageSize.cost(message, count.getValue()[0]);
      highestCost = Math.max(highestCost, cost);
      ShardBudget.Account account = account(count.getKey());
      if (account.charge(cost)
          && (worst == null || account.shard().load() > worst.shard().load())) {
        worst = account;
      }
    }
    return pauseAt(worst, highestCost, message);
  }

  private ShardBudget.Account account(int shard) {
    ShardBudget.Account account = accounts.get(shard);
    if (account == null) {
      account = flowControl.budget(shard).newAccount();
      accounts.put(shard, account);
    }
    return account;
  }

  /**
   * @param account at the shard that demands a turn; null if none does
   */
  private @Nullable Pause pauseAt(
      ShardBudget.@Nullable Account account, long cost, Message message) {
    ShardBudget.Turn last = turn;
    if (last != null && last.use(cost)) {
      return null;
    }
    ShardBudget.Turn next = account == null ? null : account.awaitTurn(destination(message));
    turn = next;
    if (last != null) {
      last.end(); // only now: its next turn may be due before those of the others
    }
    return account == null || next == null
        ? null
        : new Pause(next.begin(), account.shard().isFull());
  }

  private static String destination(Message message) {
    return message.getExchange().isEmpty()
        ? "queue '" + message.getRoutingKey() + "'"
        : "exchange '" + message.getExchange() + "'";
  }

  @Override
  public void endTurn() {
    ShardBudget.Turn last = turn;
    turn = null;
    if (last != null) {
      last.end();
    }
  }
}
