package io.quorate.raftqueue.cluster.broker;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.memory.PublisherBudget;
import io.quorate.raftqueue.api.message.AppendedEntries;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.limits.PublisherFlowControl;
import io.quorate.raftqueue.limits.ShardBudget;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Charges the messages of a connection to the shards of their queues. A connection waits at one
 * shard at a time, the one that is furthest over its budget, and that turn counts for all shards:
 * room that it kept at one shard while it waits for another would be lost to everybody.
 */
public final class ConnectionBudget implements PublisherBudget {

  /** A look at the catalog for each message would slow down the publishers of queues. */
  private static final long SAMPLED_COST = 128 << 10;

  private static final int SAMPLED_QUEUES = 4;
  private static final long LEAST_COPIED_BYTES = 16 << 10;

  /** As the least budget of a shard. More would use up the node's bytes, which no copy needs. */
  private static final long MAX_COPIED_BYTES = 1 << 20;

  private final PublisherFlowControl flowControl;
  private final Predicate<QueueRef> isStream;
  private final Map<Integer, ShardBudget.Account> accounts = new HashMap<>(4);
  private ShardBudget.@Nullable Turn turn;

  /** The end of the last pause for a disk that is low. */
  private @Nullable CompletableFuture<Void> room;

  /** Since the catalog was last asked whether the connection publishes to a stream. */
  private long unsampledCost;

  public ConnectionBudget(PublisherFlowControl flowControl, Predicate<QueueRef> isStream) {
    this.flowControl = flowControl;
    this.isStream = isStream;
  }

  @Override
  public @Nullable Pause charge(Message message, List<QueueRef> queues) {
    return charge(
        MessageSize.inFlight(message), queues, message.getExchange(), message.getRoutingKey());
  }

  @Override
  public @Nullable Pause charge(AppendedEntries entries, QueueDefinition stream) {
    return charge(
        entries.cost() - MessageSize.QUEUE_COST, List.of(stream.ref()), "", stream.name());
  }

  /**
   * @param bytes without the cost of the queues
   */
  private @Nullable Pause charge(long bytes, List<QueueRef> queues, String exchange, String key) {
    sample(bytes, queues);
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
      long cost = bytes + MessageSize.QUEUE_COST;
      ShardBudget.Account account = account(queues.get(0).shard());
      return pauseAt(account.charge(cost) ? account : null, cost, exchange, key);
    }
    Map<Integer, int[]> counts = new HashMap<>();
    for (QueueRef queue : queues) {
      counts.computeIfAbsent(queue.shard(), shard -> new int[1])[0]++;
    }
    long queueCost = queueCost(bytes, queues, isStream);
    long highestCost = 0;
    ShardBudget.Account worst = null;
    for (Map.Entry<Integer, int[]> count : counts.entrySet()) {
      long cost = bytes + queueCost * count.getValue()[0];
      highestCost = Math.max(highestCost, cost);
      ShardBudget.Account account = account(count.getKey());
      if (account.charge(cost)
          && (worst == null || account.shard().load() > worst.shard().load())) {
        worst = account;
      }
    }
    return pauseAt(worst, highestCost, exchange, key);
  }

  /**
   * What a message costs in each of several queues. Queues share its body, but each stream writes
   * it. A few of the queues stand for all.
   */
  static long queueCost(long bytes, List<QueueRef> queues, Predicate<QueueRef> isStream) {
    int count = queues.size();
    if (bytes * count < LEAST_COPIED_BYTES) {
      return MessageSize.QUEUE_COST;
    }
    int samples = Math.min(count, SAMPLED_QUEUES);
    int streams = 0;
    for (int i = 0; i < samples; i++) {
      streams += isStream.test(queues.get(i * count / samples)) ? 1 : 0;
    }
    return MessageSize.QUEUE_COST + Math.min(bytes * streams / samples, MAX_COPIED_BYTES / count);
  }

  private void sample(long bytes, List<QueueRef> queues) {
    unsampledCost += bytes + MessageSize.QUEUE_COST * queues.size();
    if (unsampledCost >= SAMPLED_COST && !queues.isEmpty()) {
      unsampledCost = 0;
      QueueRef queue = queues.get(ThreadLocalRandom.current().nextInt(queues.size()));
      if (isStream.test(queue)) {
        account(queue.shard()).shard().onStreamPublisher();
      }
    }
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
      ShardBudget.@Nullable Account account, long cost, String exchange, String key) {
    ShardBudget.Turn last = turn;
    if (last != null && last.use(cost)) {
      return null;
    }
    ShardBudget.Turn next = account == null ? null : account.awaitTurn(destination(exchange, key));
    turn = next;
    if (last != null) {
      last.end(); // only now: its next turn may be due before those of the others
    }
    return account == null || next == null
        ? null
        : new Pause(next.begin(), account.shard().isFull());
  }

  private static String destination(String exchange, String key) {
    return exchange.isEmpty() ? "queue '" + key + "'" : "exchange '" + exchange + "'";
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
