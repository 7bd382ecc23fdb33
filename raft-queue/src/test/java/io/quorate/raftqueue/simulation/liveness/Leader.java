package io.quorate.raftqueue.simulation.liveness;

import io.quorate.raftqueue.raft.election.Election;
import io.quorate.raftqueue.raft.ratis.appends.LeaseParts;
import io.quorate.raftqueue.shard.EntryWindow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A model of one term of a leader: its commits, its lease, and the shard's event loop. */
final class Leader {
  private static final int ENTRIES_IN_FLIGHT = 2;
  private static final long BATCH_COST = 256 << 10;

  private record Waiting(Client.Operation request, long sinceNanos) {}

  private record Proposal(int index, List<Client.Operation> requests) {}

  /** 0 while it serves no clients. */
  long epoch;

  private final Replica replica;
  private final Cluster cluster;
  private final long term;
  private final int firstIndex;
  private final List<Appender> appenders;
  private final Queue<Waiting> batch = new ArrayDeque<>();
  private final Queue<Client.Operation> deliveries = new ArrayDeque<>();
  private final Queue<Proposal> proposals = new ArrayDeque<>();

  /** For the replies to open operations. One that is sent again is not done again. */
  private final Map<Client.Operation, Executor> ways = new IdentityHashMap<>();

  private EntryWindow window = new EntryWindow(ENTRIES_IN_FLIGHT);
  private int epochs;
  private int flushed;
  private int transfers;
  private long loopFreeUs;

  Leader(Replica replica) {
    this.replica = replica;
    this.cluster = replica.node.cluster;
    this.term = replica.term;
    this.firstIndex = replica.lastIndex() + 1;
    this.appenders =
        replica.members.stream()
            .filter(id -> id != replica.id)
            .map(id -> new Appender(this, replica, id))
            .toList();
  }

  void start() {
    append(0);
    checkMajorityLater();
  }

  void end() {
    endEpoch();
    appenders.forEach(Appender::close);
  }

  private boolean isCurrent() {
    return replica.leader == this;
  }

  private void checkMajorityLater() {
    replica.node.host.after(
        replica.election.majorityTimeoutMs(),
        () -> {
          if (isCurrent() && keepsLeading()) {
            checkMajorityLater();
          }
        });
  }

  /** Steps down without recent replies of a majority. */
  boolean keepsLeading() {
    long sinceMs = cluster.nowMs() - replica.election.majorityTimeoutMs();
    if (!isMajority(appender -> appender.repliedMs >= sinceMs)) {
      replica.follow(term);
    }
    return isCurrent();
  }

  private boolean isMajority(Predicate<Appender> test) {
    int count = 0;
    for (Appender appender : appenders) {
      count += test.test(appender) ? 1 : 0;
    }
    return 2 * count >= appenders.size();
  }

  boolean hasLease() {
    return epoch != 0
        && transfers == 0
        && !replica.sitsOut
        && (cluster.mutation == Mutation.ENDLESS_LEASE
            || isMajority(appender -> appender.lease.isValid()));
  }

  /** Whether an entry is older than the work in progress: committed, or of an earlier term. */
  boolean isOld(int index) {
    return index <= replica.commit || index < firstIndex;
  }

  /** Whether the other followers that work and have the old entries are too few for a majority. */
  boolean needs(int follower) {
    return !isMajority(
        other ->
            other.follower != follower
                && replica.on(other.follower).worksWith(replica)
                && !isOld(replica.on(other.follower).lastIndex() + 1));
  }

  boolean countsOn(int follower) {
    return appenders.stream()
        .anyMatch(appender -> appender.follower == follower && appender.lease.isValid());
  }

  /** By the round trip to the fastest majority, as in {@code Followers}. */
  int neededPromiseMs() {
    long[] roundTrips = new long[appenders.size()];
    Arrays.setAll(roundTrips, i -> appenders.get(i).lease.roundTripMs());
    Arrays.sort(roundTrips);
    long roundTrip = roundTrips[(roundTrips.length - 1) / 2];
    boolean isUnknown =
        roundTrip == Long.MAX_VALUE || cluster.mutation == Mutation.PROMISE_IGNORES_ROUND_TRIP;
    return LeaseParts.neededPromiseMs(isUnknown ? 0 : roundTrip);
  }

  // ---- the log

  private void append(long bytes) {
    replica.log.add(new Replica.Entry(term, bytes));
    int index = replica.lastIndex();
    replica.node.host.write(
        () -> {
          flushed = index;
          onProgress();
        });
  }

  /** Sends what is due. A leader that sits out falls silent. */
  void replicate() {
    if (replica.sitsOut) {
      endEpoch();
    } else {
      cluster.checks.onLease(replica);
      appenders.forEach(Appender::send);
    }
  }

  void onProgress() {
    if (!isCurrent()) {
      return;
    }
    // Ratis commits nothing that the leader has not forced itself.
    while (replica.commit < flushed
        && isMajority(appender -> appender.match >= Math.max(firstIndex, replica.commit + 1))) {
      replica.commit++;
    }
    if (epoch == 0 && replica.commit >= firstIndex && transfers == 0 && !replica.sitsOut) {
      long begun = (term << 20) + ++epochs;
      epoch = begun;
      replica.trace("serves");
      replica.node.announce(leaders -> leaders.setLeader(replica.shard, replica.id, begun));
    }
    while (!proposals.isEmpty() && proposals.element().index() <= replica.commit) {
      window.onApplied();
      proposals.remove().requests().forEach(this::answer);
    }
    while (!deliveries.isEmpty() && hasLease()) {
      answer(deliveries.remove());
    }
    while (!batch.isEmpty() && (window.hasRoom() || isBulk() || isOverdue())) {
      propose();
    }
    replicate();
  }

  private boolean isBulk() {
    long cost = 0;
    for (Waiting waiting : batch) {
      cost += waiting.request().cost();
      if (cost >= BATCH_COST) {
        return window.admitsBulk(cost);
      }
    }
    return false;
  }

  private boolean isOverdue() {
    return cluster.mutation != Mutation.OVERDUE_ENTRIES_WAIT
        && window.admitsOverdue(cluster.nanos() - batch.element().sinceNanos())
        && batch.stream().mapToLong(waiting -> waiting.request().cost()).sum() >= BATCH_COST;
  }

  private void propose() {
    List<Client.Operation> requests = new ArrayList<>();
    long bytes = 0;
    long cost = 0;
    while (cost < BATCH_COST && !batch.isEmpty()) {
      Client.Operation request = batch.remove().request();
      requests.add(request);
      cost += request.cost();
      bytes += request.bytes();
    }
    window.onProposed(cost);
    append(bytes);
    proposals.add(new Proposal(replica.lastIndex(), requests));
  }

  // ---- clients

  void receive(Client.Operation operation, Executor replies) {
    long received = epoch;
    if (received == 0 || ways.put(operation, replies) != null) {
      return;
    }
    loopFreeUs = Math.max(loopFreeUs, cluster.time.now()) + operation.workUs();
    cluster.time.after(
        loopFreeUs - cluster.time.now(),
        () ->
            replica.node.host.run(
                () -> {
                  if (epoch == received) {
                    if (operation.isDelivery()) {
                      deliveries.add(operation);
                    } else {
                      batch.add(new Waiting(operation, cluster.nanos()));
                    }
                    onProgress();
                  }
                }));
  }

  private void answer(Client.Operation operation) {
    ways.remove(operation).execute(operation.onDone());
  }

  long loopWaitMs() {
    return Math.max(0, loopFreeUs - cluster.time.now()) / 1_000;
  }

  private void endEpoch() {
    long ended = epoch;
    if (ended != 0) {
      epoch = 0;
      loopFreeUs = 0;
      window = new EntryWindow(ENTRIES_IN_FLIGHT);
      ways.clear();
      List.of(batch, deliveries, proposals).forEach(Queue::clear);
      replica.node.announce(leaders -> leaders.removeLeader(replica.shard, replica.id, ended));
    }
  }

  // ---- transfers, as in LeadershipHandoff

  CompletableFuture<Void> transfer(int to) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    Appender target =
        appenders.stream().filter(appender -> appender.follower == to).findAny().orElseThrow();
    int index = replica.commit;
    await(
        () -> isCurrent() && target.lease.isValid() && target.match >= index,
        result,
        () -> {
          replica.trace("transfers to node " + to);
          transfers++;
          endEpoch();
          result.whenComplete(
              (done, failure) -> {
                if (isCurrent()) {
                  replica.follow(term);
                  replica.votes.onTransfer(term);
                }
              });
          await(
              () -> isCurrent() && target.match == replica.lastIndex(),
              result,
              () ->
                  replica
                      .node
                      .links
                      .votes(to)
                      .out
                      .send(0, () -> replica.on(to).votes.onTransfer(term)));
          await(() -> replica.leaderId == to, result, () -> result.complete(null));
        });
    return result;
  }

  private void await(BooleanSupplier condition, CompletableFuture<Void> result, Runnable then) {
    poll(
        condition,
        cluster.nowMs() + replica.election.requestTimeoutMs(),
        isMet -> {
          if (isMet) {
            then.run();
          } else {
            result.completeExceptionally(new IllegalStateException("timed out"));
          }
        });
  }

  private void poll(BooleanSupplier condition, long deadlineMs, Consumer<Boolean> then) {
    if (condition.getAsBoolean() || cluster.nowMs() >= deadlineMs) {
      then.accept(condition.getAsBoolean());
    } else {
      replica.node.host.after(Election.TICK_MS, () -> poll(condition, deadlineMs, then));
    }
  }
}
