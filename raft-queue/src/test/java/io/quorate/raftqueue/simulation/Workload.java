package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.QueueSettings.Overflow;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Random operations of clients on all nodes, and the checks when all faults have ended. */
final class Workload {

  private static final PeekOptions ALL =
      new PeekOptions(PeekOptions.FRONT, false, Integer.MAX_VALUE, 100);

  private static final long LARGE_BYTES = 4 << 20;

  private record PendingRequest(SimProcess process, String name, CompletableFuture<?> reply) {}

  private record Published(SimProcess process, String payload, boolean[] confirmed) {}

  private final Simulation sim;
  private final SimTime time;
  private final List<SimConsumer> consumers = new ArrayList<>();
  private final List<PendingRequest> pending = new ArrayList<>();
  private final List<Published> published = new ArrayList<>();
  private final Map<String, Long> counters = new TreeMap<>();
  private final Map<SimProcess, SimChannel> channels = new IdentityHashMap<>();
  private final boolean requests;

  private boolean over;
  private long largeBytes;

  Workload(Simulation sim) {
    this.sim = sim;
    this.time = sim.time();
    this.requests = sim.features().requests();
  }

  void start() {
    if (over) {
      return;
    }
    SimProcess process = sim.anyProcess();
    if (process.responsive() && !process.defined().isEmpty()) {
      act(process);
    }
    time.after(time.between(100, 6_000), this::start);
  }

  private long anyQueue(SimProcess process) {
    List<Long> known = List.copyOf(process.defined());
    return known.get(time.between(0, known.size()));
  }

  private void act(SimProcess process) {
    int choice = time.between(0, 1000);
    long queue = anyQueue(process);
    if (sim.features().keys() && choice < 100) {
      process.client().publish(sim.oracle().features().cancellation(queue), 1, outcome -> {});
    } else if (choice < 550) {
      for (int i = time.between(1, 5); i > 0; i--) {
        publish(process);
      }
    } else if (choice < 650) {
      if (consumers.stream().filter(SimConsumer::isActive).count() < 8) {
        consume(process, queue);
      }
    } else if (choice < 680) {
      if (!consumers.isEmpty()) {
        cancelOne(consumers.get(time.between(0, consumers.size())));
      }
    } else if (choice < 720) {
      if (!consumers.isEmpty()) {
        grantOne(consumers.get(time.between(0, consumers.size())));
      }
    } else if (requests && choice < 800) {
      get(process, queue);
    } else if (requests && choice < 820) {
      purge(process, queue);
    } else if (requests && choice < 840) {
      if (time.oneIn(2)) {
        request(
            process, "stats", process.client().requests().stats(ref(time.oneIn(2) ? queue : 0)));
      } else {
        sim.redeclare(queue);
        request(process, "redeclare", process.client().requests().redeclare(ref(queue)));
      }
    } else if (requests && choice < 846) {
      sim.declareQueue();
    } else if (requests && choice < 850 && sim.queues().size() > 2) {
      List<Long> there = sim.queues();
      long deleted = there.get(time.between(0, there.size()));
      if (sim.isDeletable(deleted)) {
        sim.deleteQueue(deleted);
      }
    } else if (requests && choice < 870 && sim.queues().size() > 1 && sim.isDeletable(queue)) {
      boolean ifEmpty = time.oneIn(2);
      sim.log("q" + queue, "node %s deletes queue %d with a condition", process, queue);
      request(
          process,
          "delete",
          process
              .client()
              .requests()
              .delete(ref(queue), new DeleteCondition(!ifEmpty, ifEmpty, false), null, false));
    } else if (requests && choice < 890) {
      PeekOptions options =
          time.oneIn(2)
              ? new PeekOptions(PeekOptions.FRONT, false, time.between(1, 20), 100)
              : new PeekOptions(PeekOptions.END, true, time.between(1, 20), 100);
      request(
          process,
          "peek",
          process.client().requests().peek(ref(queue), options, time.between(1, 1_000)));
    }
  }

  private static QueueRef ref(long queue) {
    return new QueueRef(queue, SimRaft.SHARD);
  }

  private void publish(SimProcess process) {
    String publisher = process + "." + (time.oneIn(2) ? "a" : "b");
    String payload = publisher + "." + counters.merge(publisher, 1L, Long::sum);
    List<Long> queues = new ArrayList<>(List.of(anyQueue(process)));
    long second = anyQueue(process);
    if (time.oneIn(4) && !queues.contains(second)) {
      queues.add(second);
    }
    Published one = new Published(process, payload, new boolean[1]);
    published.add(one);
    sim.oracle().purges().published(payload);
    Enqueue.Builder enqueue = enqueue(payload, queues, bodyBytes());
    if (sim.features().keys()) {
      sim.oracle().features().addKeys(enqueue);
    }
    Enqueue sent = enqueue.build();
    process
        .client()
        .publish(
            enqueue,
            payload.length(),
            outcome -> {
              one.confirmed()[0] = true;
              if (outcome == Outcome.ACCEPTED) {
                sim.oracle().purges().publishConfirmed(payload);
              }
              sim.oracle().clients().published(sent, outcome);
            });
  }

  /** Few messages are large, since each is copied for all replicas and checks. */
  private int bodyBytes() {
    int max = sim.features().maxBodyBytes();
    if (largeBytes < LARGE_BYTES && time.oneIn(50)) {
      largeBytes += max;
      return max;
    }
    return time.between(1, Math.min(max, 16) + 1);
  }

  private Enqueue.Builder enqueue(String payload, List<Long> queues, int bodyBytes) {
    long group = TrackedMessage.group(payload);
    Enqueue.Builder enqueue =
        Enqueue.newBuilder()
            .addAllQueueIds(queues)
            .setMessage(SimMessages.named(payload, bodyBytes).setRoutingKey(Long.toString(group)))
            .setGroup(group);
    if (sim.anyRules() && time.oneIn(10)) {
      enqueue.setTtlMs(time.between(0, 200));
      sim.policies().onPublished(payload, enqueue.getTtlMs());
    }
    if (queues.stream().allMatch(queue -> sim.queueSettings(queue).maxPriority() > 0)) {
      enqueue.setPriority(time.between(0, 12));
      enqueue.setDelayMs(time.oneIn(2) ? time.between(1, 150) : 0);
    }
    return enqueue;
  }

  private void consume(SimProcess process, long queue) {
    boolean shares = sim.hasSharedPrefetches() && !time.oneIn(4);
    SimConsumer consumer =
        new SimConsumer(
            sim, process, queue, !shares && time.oneIn(sim.features().noAckOneIn()), false);
    List<SimConsumer> others = consumers.stream().filter(c -> c.queueId() == queue).toList();
    consumers.add(consumer);
    consumer.competeWith(others);
    if (shares) {
      consumer.consumeIn(
          channels.computeIfAbsent(process, at -> new SimChannel(sim, at)), time.between(0, 2));
    } else if (time.oneIn(sim.hasManyTakeovers() ? 2 : 30)
        // a node itself closes a client whose session another of its clients takes over
        && others.stream().noneMatch(c -> c.mayConsume() && c.process() == process)) {
      consumer.takeOver(time.between(0, 8), others);
    } else {
      consumer.consume(time.between(0, 8), time.between(0, 2), time.oneIn(20));
    }
  }

  private void cancelOne(SimConsumer consumer) {
    if (consumer.isActive() && consumer.process().responsive()) {
      consumer.cancel();
    }
  }

  private void grantOne(SimConsumer consumer) {
    if (consumer.isActive() && consumer.process().responsive()) {
      if (time.oneIn(4)) {
        consumer.drain();
      } else {
        consumer.grant(time.between(1, 5));
      }
    }
  }

  private <T> CompletableFuture<T> request(
      SimProcess process, String name, CompletableFuture<T> reply) {
    pending.add(new PendingRequest(process, name, reply));
    return reply;
  }

  private void purge(SimProcess process, long queue) {
    sim.log("q" + queue, "node %s purges queue %d", process, queue);
    CompletableFuture<Long> reply = process.client().requests().purge(ref(queue));
    sim.oracle().purges().purgeRequested(process, queue, reply);
    request(process, "purge of " + queue, reply);
  }

  private void get(SimProcess process, long queue) {
    boolean autoAck = time.oneIn(sim.features().noAckOneIn());
    Object receiver =
        new Object() {
          @Override
          public String toString() {
            return "a get of " + process;
          }
        };
    request(process, "get of " + queue, process.client().get(ref(queue), autoAck))
        .thenAccept(
            result -> sim.runCallback(() -> got(process, queue, autoAck, receiver, result)));
  }

  private void got(
      SimProcess process,
      long queue,
      boolean autoAck,
      Object receiver,
      @Nullable GetResult result) {
    if (result == null || result.delivery() == null) {
      return;
    }
    sim.oracle().clients().received(receiver, process, queue, autoAck, result.delivery());
    if (autoAck) {
      return;
    }
    long[] position = {result.delivery().getPosition()};
    process.later(
        time.oneIn(10) ? time.between(100_000, 600_000) : time.between(10, 10_000),
        () -> {
          if (!sim.draining() && time.oneIn(3)) {
            sim.oracle().clients().requeueRequested(receiver, queue, position);
            process
                .client()
                .requeue(
                    ref(queue),
                    result.consumer(),
                    position,
                    outcome -> sim.oracle().clients().requeueConfirmed(receiver, queue, position));
          } else {
            sim.oracle().clients().ackRequested(receiver, process, queue, position);
            process
                .client()
                .ack(
                    ref(queue),
                    result.consumer(),
                    position,
                    true,
                    outcome ->
                        sim.oracle().clients().ackConfirmed(receiver, queue, position, outcome));
          }
        });
  }

  void stop() {
    over = true;
  }

  // ---- checks when all faults have ended

  void checkAtRest() {
    // With tiny batches, operations and requests can be queued for seconds.
    boolean isLate = !isAllAnswered();
    for (int tries = 0; tries < 1_000 && !isAllAnswered(); tries++) {
      time.pass(20_000);
    }
    if (isLate) {
      time.pass(1_000_000); // The consumers hear of a deletion after its reply.
    }
    for (SimProcess process : sim.processes()) {

      sim.check(process.inFlightBytes() == 0, "", "node %s has bytes in flight", process);
    }
    for (Published one : published) {
      sim.check(
          one.confirmed()[0] || !one.process().running(), "", "no confirm for %s", one.payload());
    }
    for (PendingRequest one : pending) {
      sim.check(
          one.reply().isDone() || !one.process().running(),
          "",
          "no reply to node %s: %s",
          one.process(),
          one.name());
    }
    for (SimConsumer consumer : consumers) {
      if (consumer.process().running()) {
        String tag = "q" + consumer.queueId();
        sim.check(consumer.hasReply(), tag, "no consume-ok for %s", consumer);
        sim.check(
            !sim.isDeleted(consumer.queueId()) || !consumer.isActive(),
            tag,
            "%s was not notified that its queue is deleted",
            consumer);
      }
    }
    checkOrphansPassed();
    for (long queue : sim.queues()) {
      sim.oracle().purges().checkReplies(queue);
      awaitAtRest(queue);
    }
  }

  private boolean isAllAnswered() {
    return sim.processes().stream().allMatch(process -> process.inFlightBytes() == 0)
        && pending.stream().allMatch(one -> one.reply().isDone() || !one.process().running())
        && consumers.stream().allMatch(one -> one.hasReply() || !one.process().running());
  }

  /** Dead letters pass those without a destination, which arrive when they have one. */
  private void checkOrphansPassed() {
    if (!sim.features().orphans()) {
      return;
    }
    String blocked = sim.oracle().findBlockedLetter();
    for (int tries = 0; tries < 200 && blocked != null; tries++) {
      time.pass(100_000); // pages of dead letters come from a slow disk
      blocked = sim.oracle().findBlockedLetter();
    }
    sim.check(
        blocked == null,
        String.valueOf(blocked),
        "waits behind dead letters without a destination");
    sim.bindOrphans();
  }

  /** Clients may still be active: the checks are repeated until they pass. */
  private void awaitAtRest(long queue) {
    for (int tries = 1; ; tries++) {
      try {
        checkAtRest(queue);
        return;
      } catch (Violation e) {
        if (tries == 200) { // pages of dead letters come from a slow disk
          throw e;
        }
      }
    }
  }

  private void checkPeeked(long queue, QueueStats stats, PeekResult peek) {
    Map<PeekedMessage.State, Long> states =
        peek.messages().stream()
            .collect(Collectors.groupingBy(PeekedMessage::getState, Collectors.counting()));
    sim.check(
        states.getOrDefault(PeekedMessage.State.READY, 0L) == stats.ready()
            && states.getOrDefault(PeekedMessage.State.UNACKED, 0L) == stats.unacked()
            && states.getOrDefault(PeekedMessage.State.DELAYED, 0L) == stats.delayed()
            && states.getOrDefault(PeekedMessage.State.DEAD_LETTER, 0L) == stats.deadLetters(),
        "q" + queue,
        "queue %d has %s, its leader reports %s",
        queue,
        states,
        stats);
    Set<String> keys = new HashSet<>();
    for (PeekedMessage message : peek.messages()) {
      sim.check(
          !sim.queueSettings(queue).lastValue()
              || message.getState() != PeekedMessage.State.READY
              || keys.add(message.getDelivery().getMessage().getRoutingKey()),
          "q" + queue,
          "two messages with the key %s",
          message.getDelivery().getMessage().getRoutingKey());
    }
  }

  private void checkAtRest(long queue) {
    CompletableFuture<QueueStats> stats = sim.process(1).client().requests().stats(ref(queue));
    CompletableFuture<PeekResult> peek =
        sim.process(1).client().requests().peek(ref(queue), ALL, 1L << 40);
    time.pass(100_000);
    for (int tries = 0; tries < 20 && !peek.isDone(); tries++) {
      time.pass(100_000); // many pages of a slow disk
    }
    sim.check(stats.isDone(), "q" + queue, "no stats of queue %d", queue);
    sim.check(peek.isDone(), "q" + queue, "no messages of queue %d", queue);
    if (sim.features().orphans()
        && sim.isAutoDelete(queue)
        && lostAllConsumers(queue)
        && sim.isDeleted(queue)) {
      return; // its deletion has waited for dead letters that have just got a destination
    }
    if (sim.isAutoDelete(queue)
        && sim.isDeleted(queue)
        && consumers.stream().anyMatch(one -> one.queueId() == queue && one.hasTimedOut())
        && activeConsumers(queue) == 0) {
      sim.note(Situation.TIMED_OUT_CONSUMER_IS_LAST_OF_AUTO_DELETE_QUEUE);
      return; // its leader has waited for a consumer that never got its answer
    }
    sim.check(
        !stats.isCompletedExceptionally() && !peek.isCompletedExceptionally(),
        "q" + queue,
        "queue %d is gone without a reason",
        queue);
    checkPeeked(queue, stats.join(), peek.join());
    sim.operator().checkOldest(queue, stats.join());
    long unacked = sim.oracle().unacked(queue);
    long ready = sim.oracle().count(queue) - unacked;
    checkExclusive(queue);
    sim.check(
        !sim.isAutoDelete(queue) || sim.isRedeclared(queue) || !lostAllConsumers(queue),
        "q" + queue,
        "auto-delete queue %d exists although all its consumers have ended",
        queue);
    for (SimConsumer consumer : consumers) {
      boolean receives =
          !sim.queueSettings(queue).messageGroups()
              && !TenantChecker.capsUnacked(sim.queueSettings(queue))
              && (!sim.queueSettings(queue).singleActiveConsumer() || activeConsumers(queue) == 1);
      if (consumer.isFree() && consumer.queueId() == queue && receives) {
        sim.check(
            ready == 0,
            sim.oracle().anyTag(queue, false),
            "%d messages wait in queue %d although %s is free, with credit %d; the leader reports %s",
            ready,
            queue,
            consumer,
            consumer.credit(),
            stats.join());
      }
    }
    QueueStats reported = stats.join();
    sim.check(
        reported.unacked() == sim.oracle().unacked(queue)
            && reported.ready() + reported.unacked() == sim.oracle().count(queue),
        sim.oracle().anyTag(queue, reported.unacked() < unacked),
        "queue %d has %d ready and %d unacked, its leader reports %s",
        queue,
        sim.oracle().count(queue) - unacked,
        unacked,
        reported);
  }

  private long activeConsumers(long queue) {
    return consumers.stream().filter(c -> c.isActive() && c.queueId() == queue).count();
  }

  private void checkExclusive(long queue) {
    List<SimConsumer> active =
        consumers.stream().filter(c -> c.isActive() && c.queueId() == queue).toList();
    for (SimConsumer consumer : active) {
      sim.check(
          !consumer.isExclusive() || active.size() == 1,
          "q" + queue,
          "%s is exclusive, but is not the only consumer: %s",
          consumer,
          active);
    }
  }

  private boolean lostAllConsumers(long queue) {
    List<SimConsumer> had =
        consumers.stream().filter(c -> c.queueId() == queue && c.wasAccepted()).toList();
    return !had.isEmpty() && had.stream().noneMatch(SimConsumer::isActive);
  }

  /** Removes all messages by consumers that only ack. */
  void drain() {
    for (SimConsumer consumer : List.copyOf(consumers)) {
      if (consumer.isActive()) {
        consumer.cancel();
      }
    }
    time.pass(1_000_000);
    for (long queue : sim.queues()) {
      int node = time.between(1, sim.size() + 1);
      SimConsumer drain = new SimConsumer(sim, sim.process(node), queue, false, true);
      consumers.add(drain);
      drain.consume(1_000_000, 0, false);
    }
  }

  boolean drained() {
    return allQueues().stream().allMatch(queue -> sim.oracle().count(queue) == 0);
  }

  private List<Long> allQueues() {
    return Stream.concat(sim.queues().stream(), sim.fanOutQueues().stream()).toList();
  }

  void checkDrained() {
    sim.oracle().checkDeadLetters();
    sim.oracle().checkTransactions();
    for (SimConsumer consumer : consumers) {
      sim.check(
          consumer.hasReply() || !consumer.process().running(),
          "q" + consumer.queueId(),
          "no consume-ok for %s",
          consumer);
    }
    for (long queue : allQueues()) {
      sim.check(
          sim.oracle().count(queue) == 0,
          sim.oracle().anyTag(queue, false),
          "%d messages of queue %d cannot be consumed",
          sim.oracle().count(queue),
          queue);
    }
    checkLimits();
  }

  /** An empty queue takes as many messages as its limit allows: no leader counts one twice. */
  private void checkLimits() {
    consumers.stream().filter(SimConsumer::isActive).forEach(SimConsumer::cancel);
    time.pass(1_000_000);
    for (long queue : sim.queues()) {
      QueueSettings rules = sim.queueSettings(queue);
      if (rules.overflow() != Overflow.DROP_HEAD && !sim.isAutoDelete(queue)) {
        List<Outcome> outcomes = new ArrayList<>();
        for (int i = 1; i <= rules.maxLength(); i++) {
          String payload = "limit" + queue + "." + i;
          sim.process(1)
              .client()
              .publish(enqueue(payload, List.of(queue), 1), payload.length(), outcomes::add);
        }
        time.pass(1_000_000);
        sim.check(
            outcomes.size() == rules.maxLength()
                && outcomes.stream().allMatch(outcome -> outcome == Outcome.ACCEPTED),
            "q" + queue,
            "queue %d is empty and has room for %d messages, got %s",
            queue,
            rules.maxLength(),
            outcomes);
      }
    }
  }
}
