package io.quorate.node.lifecycle;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Redundancy;
import io.quorate.raftqueue.api.cluster.Release;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the nodes that are asked to stop do so one at a time. A node first notes its own attempt,
 * and then asks the others for theirs, so of two attempts at least one sees the other. The lower
 * number goes first. A node that does not answer counts as gone. Thread-safe.
 */
final class StopTurn {

  /** Whether a node may stop. */
  enum Answer {
    MAY_STOP,
    WAIT,
    /** Queues stop with this node, and no wait changes that. */
    NO_WAIT_HELPS
  }

  /**
   * @param reasons sentences; none if the node may stop
   */
  record Advice(Answer answer, List<String> reasons) {

    /** What {@link Redundancy} says of the stop of a node. */
    static Advice of(Redundancy redundancy, int node) {
      List<Redundancy.Quorum> needing = redundancy.needing(node);
      Answer answer =
          needing.isEmpty()
              ? Answer.MAY_STOP
              : needing.stream().anyMatch(Redundancy.Quorum::canEverSpare)
                  ? Answer.WAIT
                  : Answer.NO_WAIT_HELPS;
      return new Advice(
          answer,
          needing.stream()
              .map(group -> ClusterStatus.Group.name(group.group()))
              .map(name -> name + " has no majority without this node")
              .toList());
    }
  }

  /** What a node tells the others. The names are on the wire. */
  private enum Intent {
    STAYS,
    WAITS,
    STOPS,
    /** Only for a node that has not answered. */
    UNKNOWN
  }

  /** One request for the turn, with the answers of the other nodes. */
  static final class Attempt {
    private final long startNanos;
    private final Map<Integer, Intent> others = new ConcurrentSkipListMap<>();

    private Attempt(long startNanos) {
      this.startNanos = startNanos;
    }
  }

  /** How long a node has to begin its stop. Then the others may have the turn. */
  static final Duration GRANT = Duration.ofMinutes(1);

  /** How long the last nodes wait for a missing one when all of them are asked to stop. */
  static final Duration LAST_WAIT = Duration.ofMinutes(10);

  /** How long an attempt lasts, and a node counts as waiting after it. */
  private static final Duration REQUEST = Duration.ofSeconds(30);

  private static final Duration ANSWER = Duration.ofSeconds(2);
  private static final Duration LOG_PAUSE = Duration.ofMinutes(1);
  private static final ByteString PREFIX = ByteString.copyFromUtf8("stop-turn:");
  private static final Logger LOG = LoggerFactory.getLogger(StopTurn.class);

  private final ClusterStatus status;
  private final LongSupplier clock;

  // Guarded by this. The times are those of the clock, and null if that has not happened.
  private @Nullable Attempt attempt;
  private @Nullable Long askedNanos;
  private @Nullable Long grantedNanos;
  private @Nullable Long allWaitNanos;
  private @Nullable Long loggedNanos;
  private boolean isStopping;

  private StopTurn(ClusterStatus status, LongSupplier clock) {
    this.status = status;
    this.clock = clock;
  }

  /**
   * Begins to answer the other nodes.
   *
   * @param clock monotonic nanoseconds
   */
  static StopTurn start(ClusterStatus status, LongSupplier clock) {
    StopTurn turn = new StopTurn(status, clock);
    status.onAsked(
        PREFIX,
        asker -> {
          Intent intent = turn.tellIntent(Integer.parseInt(asker.toStringUtf8()));
          return CompletableFuture.completedFuture(ByteString.copyFromUtf8(intent.name()));
        });
    return turn;
  }

  /** The node has begun to stop, with the turn or without it. */
  synchronized void stopping() {
    isStopping = true;
  }

  private synchronized Intent tellIntent(int asker) {
    if (asker < status.nodeId()) {
      attempt = null;
    }
    if (isStopping
        || isWithin(grantedNanos, GRANT)
        || (attempt != null && isWithin(attempt.startNanos, REQUEST))) {
      return Intent.STOPS;
    }
    return isWithin(askedNanos, REQUEST) ? Intent.WAITS : Intent.STAYS;
  }

  /**
   * Asks who is there, and takes no turn. The result says whether the majorities can spare this
   * node, and may wait for a lock.
   */
  CompletableFuture<Supplier<Advice>> advise() {
    return status
        .findSilent()
        .thenApply(
            silent -> () -> Advice.of(Redundancy.of(status).without(silent), status.nodeId()));
  }

  /** Asks the other nodes, and never fails. The caller passes the result to {@link #decide}. */
  CompletableFuture<Attempt> begin() {
    Attempt begun = new Attempt(clock.getAsLong());
    synchronized (this) {
      if (!isWithin(askedNanos, REQUEST)) {
        allWaitNanos = null;
      }
      attempt = begun;
      askedNanos = begun.startNanos;
    }
    return CompletableFuture.allOf(
            status.nodes().stream()
                .filter(node -> node.id() != status.nodeId())
                .map(node -> ask(node).thenAccept(intent -> begun.others.put(node.id(), intent)))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> begun);
  }

  private CompletableFuture<Intent> ask(ClusterStatus.Node node) {
    Release release = node.release();
    if (!node.reachable() || release == null) {
      return CompletableFuture.completedFuture(Intent.UNKNOWN);
    } else if (release.maxLevel() < Release.LEVEL_5) {
      return CompletableFuture.completedFuture(Intent.STAYS); // Release 0.4.0 takes no turns.
    }
    return status
        .ask(node.id(), PREFIX.concat(ByteString.copyFromUtf8(String.valueOf(status.nodeId()))))
        .thenApply(reply -> Intent.valueOf(reply.toStringUtf8()))
        .orTimeout(ANSWER.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionally(failure -> Intent.UNKNOWN);
  }

  /** Ends an attempt. Unless the node has to wait, it has the turn for {@link #GRANT}. */
  Advice decide(Attempt ended) {
    // After the answers: a node that has stopped before it could answer is missing here too.
    Redundancy redundancy = Redundancy.of(status);
    Set<Integer> gone = new HashSet<>();
    List<String> ahead = new ArrayList<>();
    for (ClusterStatus.Node node : status.nodes()) {
      Intent intent = ended.others.getOrDefault(node.id(), Intent.UNKNOWN);
      if (intent == Intent.STOPS) {
        ahead.add("node %d stops first".formatted(node.id()));
      } else if (intent == Intent.UNKNOWN && node.id() != status.nodeId()) {
        gone.add(node.id());
      }
    }
    return conclude(ended, Advice.of(redundancy.without(gone), status.nodeId()), ahead);
  }

  private synchronized Advice conclude(Attempt ended, Advice ofMajorities, List<String> ahead) {
    long now = clock.getAsLong();
    if (ofMajorities.answer() != Answer.WAIT || ended.others.containsValue(Intent.STAYS)) {
      allWaitNanos = null;
    } else if (allWaitNanos == null) {
      allWaitNanos = now;
    }
    boolean isCurrent = ended.equals(attempt) && isWithin(ended.startNanos, REQUEST);
    if (ended.equals(attempt)) {
      attempt = null;
    }
    Advice advice = ofMajorities;
    if (!ahead.isEmpty() || !isCurrent) {
      advice =
          new Advice(Answer.WAIT, ahead.isEmpty() ? List.of("another request goes first") : ahead);
    } else if (allWaitNanos != null && !isWithin(allWaitNanos, LAST_WAIT)) {
      String reason = "all running nodes are asked to stop, and the others have not returned";
      advice = new Advice(Answer.NO_WAIT_HELPS, List.of(reason));
    }
    String reasons = String.join("; ", advice.reasons());
    if (advice.answer() == Answer.NO_WAIT_HELPS) {
      LOG.warn("this node has the turn to stop, although queues stop with it: {}", reasons);
    } else if (advice.answer() == Answer.WAIT && !isWithin(loggedNanos, LOG_PAUSE)) {
      loggedNanos = now;
      LOG.warn("this node is asked to stop, and waits: {}", reasons);
    }
    if (advice.answer() != Answer.WAIT) {
      grantedNanos = now;
    }
    return advice;
  }

  private boolean isWithin(@Nullable Long sinceNanos, Duration time) {
    return sinceNanos != null && clock.getAsLong() - sinceNanos < time.toNanos();
  }
}
