package io.quorate.raftqueue.cluster.copy;

import io.quorate.link.v1.ErasedPlaces;
import io.quorate.link.v1.ErasureQuery;
import io.quorate.link.v1.ErasureReply;
import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.Ping;
import io.quorate.log.v1.Erasure;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.cluster.stream.StreamReplicas;
import io.quorate.raftqueue.link.InboundLink;
import io.quorate.raftqueue.queue.Erasures;
import io.quorate.raftqueue.records.ArrivalSearch;
import io.quorate.raftqueue.records.Recorder;
import io.quorate.raftqueue.records.Spans;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Learns of the {@link Erasures} of all shards, and has this node's replicas and records carry them
 * out. Pings name the last erasure of each replica. Each new one concerns all replicas, because a
 * message may have come from another shard, as a dead letter does.
 *
 * <p>Invariant: a number is stored only when the files have nothing of the erasures up to it. So a
 * start repeats what was not finished. Thread-safe; one thread at a time calls {@link #tick}.
 */
public final class NodeEraser implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeEraser.class);

  /** Its name in the directory of the cluster member. */
  public static final String DIRECTORY = "erased";

  /** A node that has sent no ping for so long is not asked. */
  private static final long REPORT_LIFE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Between two passes over the records, so that each does many erasures. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long OWN_REPLY_SECONDS = 30;

  // These keep a reply small, and the event loop that makes it free.
  private static final int MAX_ERASURES_IN_REPLY = 200;
  private static final int MAX_SPANS_IN_REPLY = 10_000;

  /** The last erasure of each replica of a node, by its shard. */
  private record Report(Map<Integer, Long> numbers, long nanos) {}

  private final int self;
  private final Members members;
  private final NodeRpc rpc;
  private final ReplicaCopies copies;
  private final Recorder records;
  private final Map<Integer, Report> reports = new ConcurrentHashMap<>();
  private final ExecutorService worker = DaemonThreads.onDemand("quorate-erasure", 1);
  private final AtomicBoolean isWorking = new AtomicBoolean();

  // The replicas of this node owe, or have paid, what any replica has applied and what they have.
  private final ErasureNumbers heard;
  private final ErasureNumbers applied;
  private boolean hasHeardAny;
  private List<ShardReplica> charged = List.of();

  // Guarded by isWorking.
  private final ErasureNumbers redacted;
  private long redactedNanos = System.nanoTime() - PAUSE_NANOS;

  /** Reads its files. */
  public NodeEraser(
      int self,
      Path directory,
      Members members,
      NodeRpc rpc,
      ReplicaCopies copies,
      Recorder records) {
    this.self = self;
    this.members = members;
    this.rpc = rpc;
    this.copies = copies;
    this.records = records;
    this.heard = new ErasureNumbers(directory.resolve("heard"));
    this.applied = new ErasureNumbers(directory.resolve("applied"));
    this.redacted = new ErasureNumbers(directory.resolve("records"));
  }

  private Map<Integer, Long> ownNumbers() {
    Map<Integer, Long> numbers = new HashMap<>();
    for (ShardReplica replica : copies.replicas()) {
      long last = replica.erasureDebt().lastApplied();
      if (last > 0) {
        numbers.put(replica.shard(), last);
      }
    }
    return numbers;
  }

  public void report(Ping.Builder ping) {
    ping.putAllErasures(ownNumbers());
  }

  public void read(int node, Ping ping) {
    reports.put(node, new Report(ping.getErasuresMap(), System.nanoTime()));
  }

  /** Call it once a second, after the replicas of this node were created. May wait for the disk. */
  public void tick() {
    long nowNanos = System.nanoTime();
    reports.values().removeIf(report -> nowNanos - report.nanos() > REPORT_LIFE_NANOS);
    Map<Integer, Map<Integer, Long>> byNode = new TreeMap<>();
    reports.forEach((node, report) -> byNode.put(node, report.numbers()));
    Map<Integer, Long> own = ownNumbers();
    byNode.put(self, own);
    chargeReplicas(own, byNode);
    if (!isWorking.get() && nowNanos - redactedNanos >= PAUSE_NANOS && isRedactionDue(byNode)) {
      isWorking.set(true);
      worker.execute(() -> redactAndPause(byNode));
    }
  }

  // ---- replicas

  private void chargeReplicas(Map<Integer, Long> own, Map<Integer, Map<Integer, Long>> byNode) {
    boolean isNew = raise(applied, own);
    for (Map<Integer, Long> numbers : byNode.values()) {
      isNew |= raise(heard, numbers);
    }
    List<ShardReplica> replicas = copies.replicas();
    hasHeardAny |= isNew;
    for (ShardReplica replica : replicas) {
      // A new replica copies the files of a node that may not have erased them yet.
      if (isNew || (hasHeardAny && !charged.contains(replica))) {
        replica.erasureDebt().add();
      }
    }
    charged = replicas;
    if (replicas.stream().noneMatch(replica -> replica.erasureDebt().isOwed())) {
      try {
        applied.store();
        heard.store();
      } catch (IOException e) {
        LOG.debug("the next start may repeat an erasure: {}", e.toString());
      }
    }
  }

  private static boolean raise(ErasureNumbers known, Map<Integer, Long> numbers) {
    boolean isNew = false;
    for (Map.Entry<Integer, Long> one : numbers.entrySet()) {
      isNew |= known.raise(one.getKey(), one.getValue());
    }
    return isNew;
  }

  // ---- records

  private boolean isRedactionDue(Map<Integer, Map<Integer, Long>> byNode) {
    return records.isOn()
        && byNode.values().stream()
            .flatMap(numbers -> numbers.entrySet().stream())
            .anyMatch(one -> one.getValue() > redacted.of(one.getKey()));
  }

  private void redactAndPause(Map<Integer, Map<Integer, Long>> byNode) {
    try {
      boolean hasMore = true;
      while (hasMore) {
        hasMore = redact(byNode);
      }
    } catch (IOException | RuntimeException e) {
      if (!worker.isShutdown()) {
        LOG.info(
            "ids are not yet erased from the records, trying again: {}",
            RefusedException.cause(e).toString());
      }
    } finally {
      redactedNanos = System.nanoTime();
      isWorking.set(false);
    }
  }

  /** Returns whether erasures remain for which this pass had no room. */
  private boolean redact(Map<Integer, Map<Integer, Long>> byNode) throws IOException {
    RecordErasure pass = new RecordErasure(records, this::ask);
    Map<Integer, Long> reached = new HashMap<>();
    byNode.forEach(
        (node, numbers) ->
            numbers.forEach((shard, last) -> fetch(node, shard, last, pass, reached)));
    pass.run(byNode.keySet(), byNode.size() >= members.current().present().size());
    raise(redacted, reached);
    redacted.store();
    return pass.isFull();
  }

  private void fetch(
      int node, int shard, long last, RecordErasure pass, Map<Integer, Long> reached) {
    long after = reached.getOrDefault(shard, redacted.of(shard));
    while (after < last && !pass.isFull()) {
      ErasureQuery.Builder query = ErasureQuery.newBuilder();
      query.getErasuresBuilder().setShard(shard).setAfter(after);
      ErasureReply.Erasures reply = ask(node, query).getErasures();
      if (reply.getLast() <= after) {
        return; // that replica has begun again
      }
      pass.add(reply);
      after = reply.getLast();
      reached.put(shard, after);
    }
  }

  private ErasureReply ask(int node, ErasureQuery.Builder query) {
    return node == self
        ? answer(query.build()).orTimeout(OWN_REPLY_SECONDS, TimeUnit.SECONDS).join().build()
        : rpc.erasure(node, query).join();
  }

  // ---- replies

  public void onRequest(InboundLink link, ErasureQuery query) {
    answer(query)
        .exceptionally(
            failure -> ErasureReply.newBuilder().setFailure(StreamReplicas.reason(failure)))
        .thenAccept(
            reply ->
                link.send(FromNode.newBuilder().setErasure(reply.setId(query.getId())).build()));
  }

  private CompletableFuture<ErasureReply.Builder> answer(ErasureQuery query) {
    if (query.hasArrivals()) {
      return findArrivals(query.getArrivals()).thenApply(ErasureReply.newBuilder()::setArrivals);
    }
    long after = query.getErasures().getAfter();
    return copies.replicas().stream()
        .filter(replica -> replica.shard() == query.getErasures().getShard())
        .findAny()
        .map(replica -> replica.ask(now -> list(now.state().erasures(), after)))
        .orElseGet(() -> CompletableFuture.completedFuture(none(after)))
        .exceptionally(failed -> none(after)) // another replica has them
        .thenApply(ErasureReply.newBuilder()::setErasures);
  }

  private static ErasureReply.Erasures none(long after) {
    return ErasureReply.Erasures.newBuilder().setLast(after).build();
  }

  private static ErasureReply.Erasures list(Erasures erasures, long after) {
    ErasureReply.Erasures.Builder reply = none(after).toBuilder();
    if (erasures.forgotten() > after) {
      reply.setForgottenMs(Erasures.timeMs(erasures.forgotten()));
    }
    int spans = 0;
    for (Erasure erasure : erasures.after(after)) {
      if (reply.getPlacesCount() == MAX_ERASURES_IN_REPLY || spans >= MAX_SPANS_IN_REPLY) {
        break;
      }
      ErasedPlaces.Builder places =
          ErasedPlaces.newBuilder()
              .setQueueId(erasure.getQueueId())
              .setTimeMs(Erasures.timeMs(erasure.getNumber()))
              .setHasTurnedAway(erasure.getHasTurnedAway())
              .setVhostId(erasure.getVhostId());
      for (Erasures.Span gone : erasures.goneOf(erasure)) {
        places.addPositions(gone.first()).addPositions(gone.last());
        spans++;
      }
      reply.addPlaces(places).setLast(erasure.getNumber());
    }
    return reply.build();
  }

  private CompletableFuture<ErasureReply.Arrivals> findArrivals(ErasureQuery.Arrivals query) {
    Map<Long, ArrivalSearch.Places> places = new HashMap<>();
    for (ErasedPlaces queue : query.getPlacesList()) {
      Spans positions = new Spans();
      positions.addAll(queue.getPositionsList());
      places.put(
          queue.getQueueId(),
          new ArrivalSearch.Places(positions, queue.getHasTurnedAway() ? queue.getTimeMs() : 0));
    }
    return records.findArrivals(places, query.getCursor()).thenApply(NodeEraser::describe);
  }

  private static ErasureReply.Arrivals describe(ArrivalSearch.Found found) {
    ErasureReply.Arrivals.Builder reply =
        ErasureReply.Arrivals.newBuilder()
            .addAllMarks(found.marks().ends())
            .setSinceMs(found.sinceMs())
            .setCursor(found.next());
    found
        .lowest()
        .forEach(
            (queueId, arrival) ->
                reply
                    .addLowestBuilder()
                    .setQueueId(queueId)
                    .setPosition(arrival.position())
                    .setTimeMs(arrival.timeMs()));
    return reply.build();
  }

  @Override
  public void close() {
    worker.shutdownNow();
  }
}
