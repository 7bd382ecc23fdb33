package io.quorate.raftqueue.cluster.copy;

import io.quorate.link.v1.ErasedPlaces;
import io.quorate.link.v1.ErasureQuery;
import io.quorate.link.v1.ErasureReply;
import io.quorate.raftqueue.records.ArrivalSearch.Arrival;
import io.quorate.raftqueue.records.Recorder;
import io.quorate.raftqueue.records.Redaction;
import io.quorate.raftqueue.records.Spans;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/**
 * Takes the ids of some erased messages out of this node's records. An erasure names places, and a
 * publication is known by its mark, so it asks the records of all nodes which marks came to those
 * places. For one thread; calls block.
 */
final class RecordErasure {

  /** What is erased of one queue. */
  private static final class Queue {
    final Spans positions = new Spans();
    Arrival lowest = new Arrival(Long.MAX_VALUE, Long.MAX_VALUE);
    long timeMs;
    boolean hasTurnedAway;
  }

  /** Bounds the size of a query. */
  private static final int MAX_PLACE_SPANS = 50_000;

  /** They take at most a sixty-fourth of the heap. */
  private static final long MAX_MARK_SPANS = Runtime.getRuntime().maxMemory() / 4_096;

  /** Only a node that stops takes so long. */
  private static final long REDACTION_MINUTES = 10;

  private final Recorder records;
  private final BiFunction<Integer, ErasureQuery.Builder, ErasureReply> ask;
  private final Map<Long, Queue> queues = new HashMap<>();
  private final Map<Long, Long> unroutedUntilMs = new HashMap<>();
  private int placeSpans;
  private long forgottenMs;
  private Spans marks = new Spans();

  /** Each node that was asked has its records from this time on. */
  private long coveredMs;

  RecordErasure(Recorder records, BiFunction<Integer, ErasureQuery.Builder, ErasureReply> ask) {
    this.records = records;
    this.ask = ask;
  }

  boolean isFull() {
    return placeSpans >= MAX_PLACE_SPANS;
  }

  void add(ErasureReply.Erasures erasures) {
    forgottenMs = Math.max(forgottenMs, erasures.getForgottenMs());
    for (ErasedPlaces places : erasures.getPlacesList()) {
      if (places.getQueueId() == 0 && places.getHasTurnedAway()) {
        unroutedUntilMs.merge(places.getVhostId(), places.getTimeMs(), Math::max);
      }
      Queue queue = queues.computeIfAbsent(places.getQueueId(), id -> new Queue());
      queue.positions.addAll(places.getPositionsList());
      queue.timeMs = Math.max(queue.timeMs, places.getTimeMs());
      queue.hasTurnedAway |= places.getHasTurnedAway();
      placeSpans += 1 + places.getPositionsCount() / 2;
    }
  }

  /**
   * @param nodes those that run
   * @param areAll whether the cluster has no others
   */
  void run(Collection<Integer> nodes, boolean areAll) {
    coveredMs = areAll ? 0 : Long.MAX_VALUE;
    List<ErasedPlaces> places =
        queues.entrySet().stream()
            .map(
                one ->
                    ErasedPlaces.newBuilder()
                        .setQueueId(one.getKey())
                        .addAllPositions(one.getValue().positions.ends())
                        .setTimeMs(one.getValue().timeMs)
                        .setHasTurnedAway(one.getValue().hasTurnedAway)
                        .build())
            .toList();
    for (int node : nodes) {
      collect(node, ErasureQuery.Arrivals.newBuilder().addAllPlaces(places));
    }
    await(records.redact(new Redaction(marks, unknownArrivals(), unroutedUntilMs, forgottenMs)));
  }

  private void collect(int node, ErasureQuery.Arrivals.Builder query) {
    do {
      ErasureReply.Arrivals reply =
          ask.apply(node, ErasureQuery.newBuilder().setArrivals(query)).getArrivals();
      if (query.getCursor() == 0) {
        coveredMs = Math.max(coveredMs, reply.getSinceMs());
      }
      for (ErasureReply.Arrival arrival : reply.getLowestList()) {
        Queue queue = queues.get(arrival.getQueueId());
        if (queue != null) {
          queue.lowest =
              queue.lowest.orLower(new Arrival(arrival.getPosition(), arrival.getTimeMs()));
        }
      }
      marks.addAll(reply.getMarksList());
      if (marks.size() >= MAX_MARK_SPANS) {
        await(records.redact(new Redaction(marks, Map.of(), Map.of(), 0)));
        marks = new Spans();
      }
      query.setCursor(reply.getCursor());
    } while (query.getCursor() != 0);
  }

  /**
   * This node can have older records than the replicas. So if nobody knows the first erased
   * messages of a queue, all publications to it from before the known ones are chosen.
   */
  private Map<Long, Long> unknownArrivals() {
    Map<Long, Long> untilMs = new HashMap<>();
    queues.forEach(
        (id, queue) -> {
          if (queue.positions.size() > 0 && queue.positions.first() < queue.lowest.position()) {
            untilMs.put(id, Math.min(coveredMs, Math.min(queue.timeMs, queue.lowest.timeMs())));
          }
        });
    return untilMs;
  }

  private static void await(CompletableFuture<Void> redacted) {
    redacted.orTimeout(REDACTION_MINUTES, TimeUnit.MINUTES).join();
  }
}
