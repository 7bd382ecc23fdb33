package io.quorate.raftqueue.simulation;

import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Messages;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.message.SharedPrefetch;
import io.quorate.raftqueue.client.ShardClient;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The clients of {@link MoveSimulation}, and what they may see. Without faults they must not notice
 * a move at all, but for a short wait. Consumers keep the reference with which they began.
 */
final class MoveClients {

  static final String DEAD = "dead";
  private static final int CREDIT = 12;
  private static final long MAX_WAIT_US = 1_000_000;

  /** In the order of their ids. */
  static final Map<String, Map<String, Object>> QUEUES = new LinkedHashMap<>();

  static {
    QUEUES.put("left", Map.of());
    QUEUES.put("right", Map.of());
    QUEUES.put("single", Map.of("x-single-active-consumer", true));
    QUEUES.put("rejected", Map.of("x-dead-letter-exchange", "amq.direct"));
    QUEUES.put(DEAD, Map.of());
    QUEUES.put("in", Map.of());
    QUEUES.put("out", Map.of());
    QUEUES.put("backlog", Map.of("x-max-priority", 5));
    QUEUES.put("values", Map.of("x-last-value", true));
    QUEUES.put("unacked", Map.of());
    QUEUES.put("doomed", Map.of());
  }

  private static final List<String> NAMES = List.copyOf(QUEUES.keySet());

  private final MoveSimulation sim;
  private final SimTime time;

  // Each of "queue/message".
  private final Set<String> enqueued = new HashSet<>();
  private final Set<String> confirmed = new HashSet<>();
  private final Set<String> delivered = new HashSet<>();
  private final Set<String> unflagged = new HashSet<>();
  private final Map<String, Integer> requeues = new HashMap<>();

  private final Map<String, Long> lastNumbers = new HashMap<>();
  private final Map<Object, MoveProcess> pending = new HashMap<>();
  private final Map<MoveProcess, Worker> workers = new HashMap<>();
  private @Nullable Object singleActive;
  private int publishers;
  int commits;

  MoveClients(MoveSimulation sim) {
    this.sim = sim;
    this.time = sim.time;
  }

  void start(MoveProcess process) {
    for (String queues :
        List.of(
            "left,right", "single", "rejected", "in", "backlog", "values", "unacked", "doomed")) {
      publish(process, "p" + ++publishers, 1, queues.split(","));
    }
    for (String queue :
        List.of("left", "single", "rejected", DEAD, "in", "out", "unacked", "doomed")) {
      consume(process, queue);
    }
    get(process, ref(process, "right"));
    sim.whenDraining(
        process, () -> List.of("backlog", "values", "right").forEach(one -> consume(process, one)));
    purgeOrDelete(process);
  }

  private static @Nullable QueueRef ref(MoveProcess process, String name) {
    QueueDefinition queue = process.catalog.queue("/", name);
    return queue == null ? null : queue.ref();
  }

  private static ShardClient client(MoveProcess process, QueueRef queue) {
    return process.clients.get(queue.shard());
  }

  /** Returns what ends a call. Each has to end, and without faults soon. */
  private Runnable begin(MoveProcess process, String what) {
    long since = time.now();
    Object call = new StringBuilder(what);
    pending.put(call, process);
    return () -> {
      sim.check(pending.remove(call) != null, "%s ends twice", what);
      sim.check(sim.hasFaults || time.now() - since < MAX_WAIT_US, "%s waits too long", what);
    };
  }

  /** A failed check must not end in a future that nobody reads. */
  private <T> void await(
      MoveProcess process, String what, CompletableFuture<T> call, BiConsumer<T, Throwable> then) {
    Runnable end = begin(process, what);
    call.whenComplete(
        (result, failure) ->
            process.later(
                0,
                () -> {
                  end.run();
                  sim.check(
                      failure == null || sim.hasFaults || what.contains("doomed"),
                      "%s fails: %s",
                      what,
                      failure);
                  then.accept(result, failure);
                }));
  }

  // ---- publishers

  private void publish(MoveProcess process, String publisher, long number, String[] queues) {
    if (sim.isDraining || ref(process, queues[0]) == null) {
      return;
    }
    String name = publisher + "-" + number;
    Message message =
        SimMessages.named(name, time.oneIn(20) ? 3_000 : 8).setRoutingKey("k" + number % 7).build();
    boolean isBacklog = queues[0].equals("backlog");
    PublishOptions options =
        new PublishOptions(
            QueueSettings.UNLIMITED,
            isBacklog && time.oneIn(3) ? time.between(1, 2_000) : 0,
            isBacklog ? time.between(0, 6) : -1,
            isBacklog ? new PublishOptions.Number(publisher, 0, number, 0) : null,
            0);
    List<QueueRef> refs = new ArrayList<>();
    for (String queue : queues) {
      refs.add(ref(process, queue));
    }
    for (int copies = isBacklog && time.oneIn(5) ? 2 : 1; copies > 0; copies--) {
      Runnable end = begin(process, "the publish of " + name);
      process.publish(
          message,
          options,
          refs,
          outcome -> {
            end.run();
            onOutcome(name, queues, outcome);
          });
    }
    process.later(
        time.between(500, sim.pauseUs), () -> publish(process, publisher, number + 1, queues));
  }

  private void onOutcome(String name, String[] queues, Outcome outcome) {
    if (outcome == Outcome.UNROUTED && queues[0].equals("doomed")) {
      return;
    }
    sim.check(outcome == Outcome.ACCEPTED, "%s for %s is %s", name, queues[0], outcome);
    for (String queue : queues) {
      sim.check(
          enqueued.contains(queue + "/" + name), "%s is confirmed and not in %s", name, queue);
      confirmed.add(queue + "/" + name);
    }
  }

  /** A shard has committed it. */
  void onEnqueued(long queueId, String name) {
    String queue = NAMES.get((int) queueId - 1);
    sim.check(enqueued.add(queue + "/" + name), "%s enters %s twice", name, queue);
    if (!queue.equals(DEAD) && !queue.equals("out")) {
      String[] parts = name.split("-");
      long number = Long.parseLong(parts[1]);
      Long last = lastNumbers.put(queue + "/" + parts[0], number);
      sim.check(number == (last == null ? 1 : last + 1), "%s overtakes another in %s", name, queue);
    }
  }

  private void purgeOrDelete(MoveProcess process) {
    process.later(
        time.between(1_000, 1_000_000),
        () -> {
          QueueRef queue = ref(process, "doomed");
          if (queue == null || sim.isDraining) {
            return;
          }
          var requests = client(process, queue).requests();
          if (time.oneIn(12)) {
            await(
                process,
                "the deletion of doomed",
                requests.delete(queue, DeleteCondition.NONE, null, false),
                (stats, failure) -> sim.change(new CatalogChange.DeleteQueue(queue.id())));
          } else {
            await(
                process,
                "a purge of doomed",
                requests.purge(queue),
                (n, failure) -> purgeOrDelete(process));
          }
        });
  }

  // ---- consumers

  private void onDelivered(String queue, Delivery delivery) {
    String key = queue + "/" + SimMessages.name(delivery.getMessage());
    boolean isFirst = delivered.add(key);
    // A paused node can see the first delivery last.
    sim.check(
        delivery.getRedelivered() || unflagged.add(key), "%s comes again without the flag", key);
    if (!sim.hasFaults) {
      int requeued = requeues.getOrDefault(key, 0);
      sim.check(isFirst || requeued > 0, "%s is delivered again", key);
      sim.check(delivery.getDeliveryCount() == requeued, "%s has a wrong delivery count", key);
      // Below a message of a higher priority, a queue flags all.
      sim.check(
          requeued > 0 || !delivery.getRedelivered() || queue.equals("backlog"),
          "%s is flagged without a reason",
          key);
    }
  }

  private void get(MoveProcess process, QueueRef queue) {
    if (sim.isDraining) {
      return;
    }
    await(
        process,
        "a get",
        client(process, queue).get(queue, false),
        (result, failure) -> {
          Delivery delivery = result == null ? null : result.delivery();
          if (delivery != null) {
            onDelivered("right", delivery);
            long[] positions = {delivery.getPosition()};
            Runnable end = begin(process, "the ack of a get");
            process.later(
                time.between(0, 100_000),
                () ->
                    client(process, queue)
                        .ack(queue, result.consumer(), positions, true, done -> end.run()));
          }
          process.later(time.between(1_000, 40_000), () -> get(process, queue));
        });
  }

  private void consume(MoveProcess process, String name) {
    QueueRef queue = ref(process, name);
    if (queue == null) {
      return;
    }
    Worker worker =
        sim.hasSharedPrefetches && !name.equals("unacked")
            ? workers.computeIfAbsent(process, Worker::new)
            : null;
    Reader reader = new Reader(process, name, queue, worker);
    ConsumerOptions options =
        new ConsumerOptions(name.equals("unacked"), false, 0, worker == null ? CREDIT : 0, 20_000);
    await(
        process,
        "a consume of " + name,
        client(process, queue).consume(queue, options, reader),
        (handle, failure) -> {
          if (handle == null) {
            process.later(100_000, () -> consume(process, name));
          } else {
            reader.start(handle);
          }
        });
  }

  /** The consumers of one node, which share a prefetch across the shards. */
  private final class Worker {
    static final int PREFETCH = 40;

    final SharedPrefetch slots = new SharedPrefetch();
    private final MoveProcess process;
    private int unacked;

    Worker(MoveProcess process) {
      this.process = process;
    }

    void onChanged(int moreUnacked) {
      unacked += moreUnacked;
      sim.check(unacked <= PREFETCH, "a worker has more than its shared prefetch");
      process.later(10, () -> slots.lend(PREFETCH - unacked));
    }
  }

  private final class Reader implements DeliveryListener {
    private final @Nullable Worker worker;
    private SharedPrefetch.@Nullable Share share;
    private final MoveProcess process;
    private final String name;
    private final QueueRef queue;
    private final ArrayDeque<Delivery> inbox = new ArrayDeque<>();
    private @Nullable ConsumerHandle handle;
    private boolean isBusy;
    private long lastPosition;

    Reader(MoveProcess process, String name, QueueRef queue, @Nullable Worker worker) {
      this.worker = worker;
      this.process = process;
      this.name = name;
      this.queue = queue;
    }

    void start(ConsumerHandle started) {
      handle = started;
      if (worker != null) {
        share = worker.slots.add(started);
        started.sharePrefetch(Worker.PREFETCH);
        started.grant(CREDIT, 0);
      }
      next();
      if (name.equals("left") || name.equals("unacked")) {
        process.later(
            time.between(100_000, 3_000_000),
            () -> {
              if (!sim.isDraining) {
                await(
                    process,
                    "a cancel",
                    started.cancel(),
                    (done, failure) -> {
                      leave();
                      consume(process, name);
                    });
              }
            });
      }
    }

    @Override
    public void onDeliveries(List<Delivery> deliveries) {
      for (Delivery delivery : deliveries) {
        onDelivered(name, delivery);
        if (!sim.hasFaults && delivery.getDeliveryCount() == 0 && !name.equals("backlog")) {
          sim.check(delivery.getPosition() > lastPosition, "%s delivers out of order", name);
          lastPosition = delivery.getPosition();
        }
      }
      if (name.equals("single") && !sim.hasFaults) {
        sim.check(singleActive == null || singleActive == this, "another consumer is active");
        singleActive = this;
      }
      if (share != null) {
        share.takeBack(deliveries.size());
        worker.onChanged(deliveries.size());
      }
      inbox.addAll(deliveries);
      next();
    }

    @Override
    public void onSlotRequest(int asked, int returned, boolean hasBacklog) {
      share.onRequest(asked, returned, hasBacklog);
      worker.onChanged(0);
    }

    private void leave() {
      if (share != null) {
        share.leave();
        worker.onChanged(0);
      }
    }

    @Override
    public void onQueueDeleted() {
      sim.check(name.equals("doomed"), "a consumer of %s is ended", name);
      leave();
    }

    private void next() {
      if (!isBusy && handle != null && !inbox.isEmpty()) {
        isBusy = true;
        process.later(sim.isDraining ? 100 : time.between(100, sim.pauseUs), this::work);
      }
    }

    private void work() {
      Delivery delivery = inbox.remove();
      long[] positions = {delivery.getPosition()};
      ShardClient client = client(process, queue);
      if (name.equals("in")) {
        commit(delivery);
        return;
      }
      if (!name.equals("unacked")) {
        Runnable end = begin(process, "an ack in " + name);
        if (name.equals("rejected")) {
          client.reject(queue, handle.id(), positions, outcome -> end.run());
        } else if (time.oneIn(6)) {
          requeues.merge(name + "/" + SimMessages.name(delivery.getMessage()), 1, Integer::sum);
          client.requeue(queue, handle.id(), positions, outcome -> end.run());
        } else {
          client.ack(queue, handle.id(), positions, time.oneIn(2), outcome -> end.run());
        }
      }
      done(delivery);
    }

    /** Sometimes with a number, so that the other shard holds something too. */
    private void commit(Delivery delivery) {
      String[] parts = SimMessages.name(delivery.getMessage()).split("-");
      PublishOptions.Number number =
          new PublishOptions.Number(parts[0], 0, Long.parseLong(parts[1]), 0);
      PublishOptions options =
          time.oneIn(2)
              ? PublishOptions.NONE
              : new PublishOptions(QueueSettings.UNLIMITED, 0, -1, number, 0);
      Commit commit =
          new Commit(
              List.of(
                  new Commit.Publish(delivery.getMessage(), options, List.of(ref(process, "out")))),
              List.of(
                  new Commit.Release(
                      queue, handle.id(), List.of(delivery.getPosition()), Messages.Release.ACK)));
      await(
          process,
          "a commit",
          process.committer.apply(commit),
          (committed, failure) -> {
            if (failure == null) {
              commits++;
            } else {
              long[] positions = {delivery.getPosition()};
              client(process, queue).requeue(queue, handle.id(), positions, outcome -> {});
            }
            done(delivery);
          });
    }

    private void done(Delivery delivery) {
      handle.grant(1, MessageSize.payload(delivery.getMessage()));
      if (worker != null) {
        worker.onChanged(-1);
      }
      isBusy = false;
      next();
    }
  }

  // ---- the end

  List<String> pendingCalls() {
    pending.values().removeIf(process -> !process.isRunning());
    return pending.keySet().stream().map(call -> call + " does not end").sorted().toList();
  }

  void checkEnd() {
    workers.forEach(
        (process, worker) ->
            sim.check(!process.isRunning() || worker.slots.lent() == 0, "slots stay lent at rest"));
    for (String key : confirmed) {
      String[] parts = key.split("/");
      boolean mayBeDropped =
          parts[0].equals("values")
              || parts[0].equals("doomed")
              || (parts[0].equals("unacked") && sim.hasFaults);
      sim.check(mayBeDropped || delivered.contains(key), "%s is lost", key);
      String next = parts[0].equals("in") ? "out" : parts[0].equals("rejected") ? DEAD : null;
      sim.check(
          next == null || delivered.contains(next + "/" + parts[1]), "%s is lost on its way", key);
    }
  }
}
