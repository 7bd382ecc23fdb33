package io.quorate.raftqueue.simulation;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Append;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.StoreOffset;
import io.quorate.log.v1.Transaction;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.shard.ReplicaStreams;
import io.quorate.raftqueue.stream.MemorySegments;
import io.quorate.raftqueue.stream.Segments;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The streams of a run, beside its queues: their clients, and the segment files of each node. The
 * copy to a follower is a part of the simulation, as Raft is.
 */
final class SimStreams {

  private static final String CONSUMER = "pipeline";
  private static final int MAX_BODY_BYTES = 400;

  private final Simulation sim;

  // The ids follow those of FanOut.
  private final long input;
  private final long output;
  private final long bySize;
  private final long byAge;

  /** Empty in a run without streams. */
  private final List<Long> all;

  private final StreamChecker checker;
  private final Map<Integer, MemorySegments> disks = new HashMap<>();
  private final Map<SimProcess, Supplier<ReplicaStreams.Applied>> replicas = new HashMap<>();

  /** The last number of each publisher; of a reference, the last that was confirmed. */
  private final Map<String, Long> numbers = new HashMap<>();

  private boolean isOver;

  SimStreams(Simulation sim, boolean hasStreams) {
    this.sim = sim;
    this.input = Simulation.FIRST_QUEUES + sim.features().fanOut() + 1;
    this.output = input + 1;
    this.bySize = input + 2;
    this.byAge = input + 3;
    this.all = hasStreams ? List.of(input, output, bySize, byAge) : List.of();
    this.checker = new StreamChecker(sim);
  }

  StreamChecker checker() {
    return checker;
  }

  List<Long> ids() {
    return all;
  }

  Map<String, Object> arguments(long id) {
    return id == bySize
        ? Map.of("x-queue-type", "stream", "x-max-length-bytes", 5_000)
        : id == byAge
            ? Map.of("x-queue-type", "stream", "x-max-age", "1s")
            : Map.of("x-queue-type", "stream");
  }

  QueueSettings settings(long id) {
    return Simulation.declared(arguments(id));
  }

  // ---- disks

  MemorySegments disk(int node) {
    return disks.computeIfAbsent(node, id -> new MemorySegments());
  }

  ReplicaStreams open(SimProcess process, Supplier<ReplicaStreams.Applied> applied) {
    replicas.put(process, applied);
    MemorySegments disk = disk(process.id());
    return new ReplicaStreams() {
      @Override
      public Segments segments() {
        return disk;
      }

      @Override
      public void force() throws IOException {
        if (!sim.isMutated(Mutation.SEGMENTS_NOT_FORCED)) {
          disk.force();
        }
      }
    };
  }

  /** A follower is about to install the snapshot of a leader. */
  void copy(SimNode leader, SimNode follower) {
    Runnable copy = () -> disk(follower.id()).copyFrom(disk(leader.id()));
    if (sim.isMutated(Mutation.SNAPSHOT_BEFORE_SEGMENTS)) {
      follower.later(100_000, copy);
    } else {
      copy.run();
    }
  }

  // ---- clients

  void start() {
    if (isOver || all.isEmpty()) {
      return;
    }
    SimTime time = sim.time();
    SimProcess process = sim.anyProcess();
    long stream = List.of(input, bySize, bySize, byAge).get(time.between(0, 4));
    int choice = time.between(0, 100);
    time.after(time.between(100, 16_000), this::start);
    if (!process.responsive() || process.lastQueueId() < stream) {
      return;
    }
    if (choice < 45) {
      for (int i = time.between(1, 4); i > 0; i--) {
        publish(process, stream);
      }
    } else if (choice < 70) {
      append(process, stream);
    } else if (choice < 90) {
      process(process);
    } else if (choice < 91) {
      trim(process);
    } else {
      read(process);
    }
  }

  private Completion confirming(String publisher, long number) {
    return outcome -> {
      sim.check(
          outcome == Outcome.ACCEPTED || outcome == Outcome.UNKNOWN,
          "",
          "%s.%d is %s",
          publisher,
          number,
          outcome);
      if (outcome == Outcome.ACCEPTED) {
        checker.confirmed(publisher, number);
        numbers.merge(publisher, number, Math::max);
      }
    };
  }

  private void publish(SimProcess process, long stream) {
    String publisher = process + ":" + stream;
    long number = numbers.merge(publisher, 1L, Long::sum);
    process
        .client()
        .publish(
            enqueue(stream, publisher + "." + number, sim.time().between(1, MAX_BODY_BYTES)),
            1,
            confirming(publisher, number));
  }

  private static Enqueue.Builder enqueue(long stream, String name, int bodyBytes) {
    return Enqueue.newBuilder().addQueueIds(stream).setMessage(SimMessages.named(name, bodyBytes));
  }

  /** A publisher with a reference sends all that is unconfirmed again, at any node. */
  private void append(SimProcess process, long stream) {
    String reference = "reference:" + stream;
    Append.Builder append = Append.newBuilder().setQueueId(stream).setReference(reference);
    long id = numbers.getOrDefault(reference, 0L);
    if (id > 0) {
      append.setAfterId(id);
    }
    for (int left = sim.time().between(1, 8); left > 0; left--) {
      ByteString name = ByteString.copyFromUtf8(reference + "." + ++id);
      ByteString length = ByteString.copyFrom(new byte[] {0, 0, 0, (byte) name.size()});
      append.setEntries(append.getEntries().concat(length).concat(name)).addIds(id);
    }
    append.setEntryCount(append.getIdsCount()).setRecordCount(append.getIdsCount());
    process
        .client()
        .send(Operation.newBuilder().setAppend(append), 1, true, confirming(reference, id));
  }

  /** Several consumers of one name believe that it is their turn. */
  private void process(SimProcess process) {
    process
        .client()
        .streams()
        .storedOffset(new QueueRef(input, SimRaft.SHARD), CONSUMER)
        .thenAccept(
            stored ->
                process.later(
                    sim.time().between(1, 60_000), () -> commit(process, stored.orElse(-1))));
  }

  private void commit(SimProcess process, long stored) {
    long last = Math.min(stored + sim.time().between(1, 5), checker.nextOffset(input) - 1);
    if (isOver || last <= stored) {
      return;
    }
    Transaction.Builder transaction = Transaction.newBuilder();
    transaction
        .addOperationsBuilder()
        .setStoreOffset(
            StoreOffset.newBuilder()
                .setQueueId(input)
                .setName(CONSUMER)
                .setOffset(last)
                .setExpectedOffset(stored));
    for (long offset = stored + 1; offset <= last; offset++) {
      String result = StreamChecker.RESULTS + "." + (offset + 1);
      transaction.addOperationsBuilder().setEnqueue(enqueue(output, result, 1));
    }
    process
        .client()
        .commit(
            transaction.build(),
            1,
            outcome -> {
              if (outcome == Outcome.ACCEPTED) {
                checker.confirmed(StreamChecker.RESULTS, last + 1);
              }
            });
  }

  private void trim(SimProcess process) {
    long first = Math.max(0, checker.nextOffset(bySize) - sim.time().between(0, 10));
    Retain.Builder retain = Retain.newBuilder().setQueueId(bySize).setFirstOffset(first);
    process.client().send(Operation.newBuilder().setRetain(retain), 1, true, outcome -> {});
  }

  private void read(SimProcess process) {
    ReplicaStreams.Applied applied = replicas.get(process).get();
    if (applied != null) { // else its disk has failed
      all.forEach(stream -> checker.read(process, applied.state(), disk(process.id()), stream));
    }
    checker.checkAge(byAge, settings(byAge).maxAgeMs());
  }

  void stop() {
    isOver = true;
  }

  /** All nodes run, and nothing was published for some seconds. */
  void checkAtRest() {
    if (all.isEmpty()) {
      return;
    }
    sim.processes().forEach(this::read);
    sim.check(checker.firstOffset(input) == 0, "q" + input, "a stream without limits is trimmed");
    sim.check(
        checker.firstOffset(byAge) == checker.nextOffset(byAge),
        "q" + byAge,
        "an idle stream keeps records beyond their age");
  }
}
