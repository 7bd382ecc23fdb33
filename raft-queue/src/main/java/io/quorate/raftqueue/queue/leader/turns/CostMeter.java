package io.quorate.raftqueue.queue.leader.turns;

import io.quorate.link.v1.ShardCost;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What the queues of a leader have cost since its last report. It begins with the first request for
 * one, and knows only the queues that were used since.
 */
public final class CostMeter {

  /** To publish or deliver a message costs as much as this many bytes of its body. */
  public static final int MESSAGE = 4 << 10;

  /** Records of streams are handled in blocks. */
  public static final int RECORD = MESSAGE / 16;

  /** Of the busiest queues in a report, and of the idle ones. */
  static final int REPORTED = 64;

  /**
   * Of the busiest queues whose clients are at another node. They have their own places in a
   * report, since busier queues that are with their clients would hide them for ever.
   */
  private static final int REPORTED_REMOTE = 256;

  /** Further queues count for the shard only. The busiest come early in each interval. */
  private static final int MAX_ACCOUNTS = 32 << 10;

  /** A node with 80 % of a queue's messages always leads by this part; one below 60 % never. */
  private static final double CLEAR_LEAD = 0.6;

  /** The cost of one queue in one interval. The queue keeps it, to save a look-up. */
  static final class Account {
    private final long queueId;
    private final int interval;
    private long cost;
    private long messages;
    private int favourite;
    private long lead;

    private Account(long queueId, int interval) {
      this.queueId = queueId;
      this.interval = interval;
    }

    /** The majority vote of Boyer and Moore, which needs no counter for each node. */
    void vote(int node) {
      messages++;
      if (lead == 0) {
        favourite = node;
      }
      lead += node == favourite ? 1 : -1;
    }

    int clientNode() {
      return lead >= CLEAR_LEAD * messages ? favourite : 0;
    }
  }

  private final LeaderContext context;
  private Map<Long, Account> accounts = new HashMap<>();

  /** 0 until the first report. */
  private int interval;

  private long beginNanos;
  private long total;

  /** Each report looks for idle queues among the next ones. */
  private long lastSampledId;

  CostMeter(LeaderContext context) {
    this.context = context;
  }

  /**
   * @param known what the last call for this queue has returned
   */
  @Nullable Account add(long queueId, @Nullable Account known, long cost, int clientNode) {
    if (interval == 0) {
      return null;
    }
    total += cost;
    Account account = known;
    if (account == null || account.interval != interval) {
      if (accounts.size() >= MAX_ACCOUNTS) {
        return null;
      }
      account = accounts.computeIfAbsent(queueId, id -> new Account(id, interval));
    }
    account.cost += cost;
    account.vote(clientNode);
    return account;
  }

  /** Ends the interval and begins the next. Returns null the first time. */
  public @Nullable ShardCost report(int ownNode) {
    long now = context.nanoTime();
    double perSecond = TimeUnit.SECONDS.toNanos(1) / (double) Math.max(1, now - beginNanos);
    ShardCost report = interval == 0 ? null : describe(perSecond / MESSAGE, ownNode);
    accounts = new HashMap<>();
    interval++;
    beginNanos = now;
    total = 0;
    return report;
  }

  private ShardCost describe(double factor, int ownNode) {
    ShardCost.Builder report =
        ShardCost.newBuilder().setShard(context.shard()).setCost(total * factor);
    Set<Account> busiest = new LinkedHashSet<>(findBusiest(REPORTED, any -> true));
    busiest.addAll(findBusiest(REPORTED_REMOTE, one -> canFollowClients(one, ownNode)));
    busiest.forEach(
        account -> addQueue(report, account.queueId, account.cost * factor, account.clientNode()));
    List<QueueDefinition> sample =
        context.definitions().queuesOf(context.shard(), lastSampledId, REPORTED);
    lastSampledId = sample.size() < REPORTED ? 0 : sample.get(REPORTED - 1).ref().id();
    if (accounts.size() < MAX_ACCOUNTS) { // else a queue without an account may be busy
      sample.stream()
          .map(queue -> queue.ref().id())
          .filter(id -> !accounts.containsKey(id))
          .forEach(id -> addQueue(report, id, 0, 0));
    }
    return report.build();
  }

  /** As far as the queue's definition tells. One that never follows would keep its place. */
  private boolean canFollowClients(Account account, int ownNode) {
    if (account.clientNode() == 0 || account.clientNode() == ownNode) {
      return false;
    }
    QueueDefinition queue = context.definitions().find(account.queueId);
    return queue != null
        && QueueMove.obstacle(queue, List.of()) == null
        && !QueueArgument.asksForBalance(queue.arguments());
  }

  private Collection<Account> findBusiest(int limit, Predicate<Account> counts) {
    PriorityQueue<Account> busiest = new PriorityQueue<>(Comparator.comparingLong(one -> one.cost));
    for (Account account : accounts.values()) {
      if ((busiest.size() < limit || account.cost > busiest.element().cost)
          && counts.test(account)) {
        busiest.add(account);
        if (busiest.size() > limit) {
          busiest.remove();
        }
      }
    }
    return busiest;
  }

  private void addQueue(ShardCost.Builder report, long id, double cost, int clientNode) {
    QueueState state = context.state().queue(id);
    if (!context.state().quarantines().has(id)) {
      report
          .addQueuesBuilder()
          .setId(id)
          .setCost(cost)
          .setClientNode(clientNode)
          .setBytes(state == null ? 0 : state.messages().bytes());
    }
  }
}
