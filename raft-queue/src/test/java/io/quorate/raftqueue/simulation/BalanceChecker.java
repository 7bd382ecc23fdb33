package io.quorate.raftqueue.simulation;

import io.quorate.raftqueue.queue.Ledger;
import io.quorate.raftqueue.queue.Ledger.Item;
import io.quorate.raftqueue.shard.ReplicaStats;
import java.util.List;
import java.util.Objects;

/**
 * Accounts for every message. {@link ClientChecker} shows that each confirmed one has entered its
 * queues, and {@link Oracle} that each one leaves for a reason that a user has given. Here these
 * reasons are compared with the counters of each replica.
 */
final class BalanceChecker {

  /** How a message has left its queue, with the items of the ledger that count this. */
  enum Exit {
    RELEASED(Item.ACKED, Item.REJECTED),
    WITHOUT_ACK(Item.DELIVERED_WITHOUT_ACK),
    EXPIRED(Item.EXPIRED),
    TOO_LONG(Item.LENGTH_LIMIT),
    REPLACED(Item.REPLACED),
    RETURNED_TOO_OFTEN(Item.DELIVERY_LIMIT),
    CANCELLED(Item.CANCELLED),
    PURGED(Item.PURGED),
    WITHDRAWN(Item.DELETED),
    MOVED(Item.MOVED),
    DELETED(Item.QUEUE_DELETED),
    FORWARDED(Item.DEAD_LETTERED, Item.DEAD_LETTER_REFUSED),
    NEVER(Item.DEAD_LETTER_CYCLE, Item.DEAD_LETTER_UNROUTABLE);

    private final List<Item> items;

    Exit(Item... items) {
      this.items = List.of(items);
    }
  }

  private final Simulation sim;
  private final TrackedMessages messages;

  BalanceChecker(Simulation sim, TrackedMessages messages) {
    this.sim = sim;
    this.messages = messages;
  }

  /** At rest, when all replicas have applied the whole log. */
  void check() {
    long[] left = new long[Exit.values().length];
    messages
        .all()
        .map(message -> message.exit)
        .filter(Objects::nonNull)
        .forEach(exit -> left[exit.ordinal()]++);
    long there =
        messages.all().filter(message -> message.exit == null).count()
            + sim.streams().checker().keptRecords();
    for (SimProcess process : sim.processes()) {
      ReplicaStats stats = process.replica().stats();
      Ledger ledger = stats.ledger();
      for (Exit exit : Exit.values()) {
        long counted = exit.items.stream().mapToLong(ledger::count).sum();
        sim.check(
            counted == left[exit.ordinal()],
            "",
            "no balance at node %s: %d messages have left as %s, it counts %d",
            process,
            left[exit.ordinal()],
            exit.items,
            counted);
      }
      sim.check(
          stats.messages() == there && ledger.balance() == there,
          "",
          "no balance at node %s: %d messages are there, it has %d and counts %s",
          process,
          there,
          stats.messages(),
          ledger.toRecord());
    }
    messages.all().filter(message -> message.mustArrive).forEach(this::checkArrived);
  }

  /** Without a fault, a consumer without acks gets each message that has left the queue for it. */
  private void checkArrived(TrackedMessage message) {
    sim.check(
        message.arrived || sim.isDeleted(message.queue) || sim.wasExclusive(message.queue),
        message.tag(),
        "left its queue for a consumer without acks and never arrived, without a fault");
  }
}
