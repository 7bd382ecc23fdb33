package io.quorate.raftqueue.cluster.health;

import io.quorate.raftqueue.api.admin.HealthCheck;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.fitness.Fitness;
import io.quorate.raftqueue.system.PlainText;
import io.quorate.raftqueue.thread.Progress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the <em>stalls</em> of this node: threads and queues that are stuck, and operations that a
 * leader does not answer. Decides which health checks they fail. One thread calls {@link #tick};
 * all else is thread-safe and takes no lock.
 */
public final class Watchdog implements Problem.Source {
  /** With the time until a probe and until the next ping, every node names a stall within 10 s. */
  static final long MIN_LIMIT_MS = 6_000;

  /** A longer time between two ticks is a pause of the process, in which nothing could progress. */
  private static final long MAX_TICK_MS = 2 * Fitness.IDLE_TICK_MS;

  private static final int MAX_NAMED_QUEUES = 3;

  /** What a watched part is for. */
  public enum Role {
    /** A thread that serves connections of clients or of other nodes. */
    NETWORK,
    /** A thread for replicas or their files. What stops it may stop the other nodes too. */
    STORAGE,
    /** A thread that checks passwords or tokens. */
    LOGINS,
    /** Questions to a server for logins. All nodes share it, so it fails no check. */
    LOGIN_SERVER,
    /** A thread of the HTTP API or of the admin API. */
    ADMINISTRATION,
    /** A queue that this node leads. It serves the clients of other nodes no better. */
    QUEUE,
    /** A thread for which no client of this node waits. */
    BRIDGES,
    /** Operations that wait for a leader. */
    OPERATIONS
  }

  /**
   * Something to watch. It is the same part for as long as it has the same {@code progress} object.
   *
   * @param name completes "the thread for" or "gets no answer to"
   * @param graceMs for how much longer than others it may wait
   */
  public record Part(
      Role role, @Nullable Integer group, String name, Progress progress, long graceMs) {
    public Part(Role role, @Nullable Integer group, String name, Progress progress) {
      this(role, group, name, progress, 0);
    }
  }

  private record Stall(Role role, Problem problem) {}

  private record Wait(long mark, long ms, @Nullable Stall stall) {}

  private final int node;
  private final long limitMs;
  private final Consumer<String> log;
  private final List<Supplier<List<Part>>> sources = new CopyOnWriteArrayList<>();
  private volatile List<Stall> stalledParts = List.of();
  private volatile List<Stall> silentShards = List.of();
  private volatile List<Stall> stuckQueues = List.of();

  // Of the thread that ticks.
  private Map<Progress, Wait> waits = Map.of();
  private long lastMs;

  /**
   * @param minTimeoutMs the minimum election timeout, which is long in a cluster of slow machines
   * @param log receives each stall once, and its end, and must not block
   */
  public Watchdog(int node, long minTimeoutMs, Consumer<String> log) {
    this.node = node;
    this.limitMs = Math.max(MIN_LIMIT_MS, 4 * minTimeoutMs);
    this.log = log;
  }

  /** Adds parts. The supplier is asked at each tick, and must not block. */
  public void watch(Supplier<List<Part>> parts) {
    sources.add(parts);
  }

  /** As {@link #watch}, for threads that have the same purpose. */
  public void watchThreads(
      Role role, String name, Supplier<Collection<? extends Progress>> threads) {
    watch(() -> threads.get().stream().map(one -> new Part(role, null, name, one)).toList());
  }

  public void tick(long nowMs) {
    long ranMs = Math.min(nowMs - lastMs, MAX_TICK_MS);
    lastMs = nowMs;
    Map<Progress, Wait> next = new HashMap<>();
    List<Stall> found = new ArrayList<>();
    for (Supplier<List<Part>> source : sources) {
      for (Part part : source.get()) {
        long mark = part.progress().mark(nowMs);
        if (mark != Progress.IDLE) {
          Wait wait = waitOf(part, mark, ranMs);
          next.put(part.progress(), wait);
          if (wait.stall() != null) {
            found.add(wait.stall());
          }
        }
      }
    }
    waits = next;
    logChanges(stalledParts, found);
    stalledParts = found;
  }

  private Wait waitOf(Part part, long mark, long ranMs) {
    Wait before = waits.get(part.progress());
    if (before == null || before.mark() != mark) {
      return new Wait(mark, 0, null);
    } else if (before.stall() != null) {
      return before;
    }
    long ms = before.ms() + ranMs;
    if (ms < limitMs + part.graceMs()) {
      return new Wait(mark, ms, null);
    }
    return new Wait(
        mark,
        ms,
        switch (part.role()) {
          case OPERATIONS -> unanswered(part.group(), part.name());
          case LOGIN_SERVER -> silentServer(part);
          default -> stuck(part);
        });
  }

  /** Takes for how long the leader of each shard has been silent. For one thread at a time. */
  public void setSilences(Map<Integer, Long> msByShard) {
    List<Stall> found = new ArrayList<>();
    msByShard.forEach(
        (shard, ms) -> {
          if (ms >= limitMs) {
            found.add(unanswered(shard < 0 ? null : shard, "operations on " + shardName(shard)));
          }
        });
    logChanges(silentShards, found);
    silentShards = found;
  }

  /**
   * Takes for how long queues that this node leads have served nobody. For one thread at a time.
   *
   * @param definitions finds a queue by its id; null if it is deleted
   */
  public void setQueueWaits(
      Map<Long, Long> msByQueue, LongFunction<@Nullable QueueDefinition> definitions) {
    List<Stall> found = new ArrayList<>();
    for (Map.Entry<Long, Long> wait : new TreeMap<>(msByQueue).entrySet()) {
      QueueDefinition queue =
          wait.getValue() >= limitMs && found.size() < MAX_NAMED_QUEUES
              ? definitions.apply(wait.getKey())
              : null;
      if (queue != null) {
        found.add(stuckQueue(queue));
      }
    }
    logChanges(stuckQueues, found);
    stuckQueues = found;
  }

  private Stall stuckQueue(QueueDefinition queue) {
    int shard = queue.ref().shard();
    String text =
        "queue '%s' in vhost '%s' is stuck: node %d leads it, but it serves no client"
            .formatted(queue.name(), queue.vhost(), node);
    return new Stall(
        Role.QUEUE,
        Problem.failure(
            Problem.Kind.QUEUE_STUCK, node, shard < 0 ? null : shard, PlainText.printable(text)));
  }

  /** The name of a replicated or a local shard in a problem. */
  public static String shardName(int shard) {
    return shard < 0 ? "the unreplicated queues of node " + (-shard - 1) : "shard " + shard;
  }

  private void logChanges(List<Stall> before, List<Stall> now) {
    for (Stall stall : now) {
      if (!before.contains(stall)) {
        log.accept(stall.problem().text());
      }
    }
    for (Stall stall : before) {
      if (!now.contains(stall)) {
        log.accept("this has ended: " + stall.problem().text());
      }
    }
  }

  private Stall unanswered(@Nullable Integer group, String what) {
    String text = "node %d gets no answer to %s, although there is a leader".formatted(node, what);
    return new Stall(
        Role.OPERATIONS, Problem.failure(Problem.Kind.OPERATIONS_UNANSWERED, node, group, text));
  }

  private Stall silentServer(Part part) {
    String text = "node %d gets no answer to %s".formatted(node, part.name());
    return new Stall(part.role(), Problem.notice(Problem.Kind.LOGINS_UNANSWERED, node, null, text));
  }

  private Stall stuck(Part part) {
    Thread thread = part.progress().thread();
    String text =
        "a thread of node %d for %s is stuck%s"
            .formatted(node, part.name(), thread == null ? "" : ": " + describe(thread));
    return new Stall(
        part.role(), Problem.failure(Problem.Kind.THREAD_STUCK, node, part.group(), text));
  }

  private static String describe(Thread thread) {
    String state =
        switch (thread.getState()) {
          case RUNNABLE -> " runs";
          case TERMINATED -> " has ended";
          default -> " waits";
        };
    return thread.getName()
        + state
        + Arrays.stream(thread.getStackTrace())
            .filter(
                frame ->
                    frame.getClassName().startsWith("io.quorate.") && frame.getLineNumber() > 0)
            .findFirst()
            .map(frame -> " in line %d of %s".formatted(frame.getLineNumber(), frame.getFileName()))
            .orElse("");
  }

  private List<Stall> stalls() {
    List<Stall> all = new ArrayList<>(stalledParts);
    all.addAll(silentShards);
    all.addAll(stuckQueues);
    return all;
  }

  @Override
  public List<Problem> problems() {
    return stalls().stream().map(Stall::problem).toList();
  }

  /**
   * Returns the stalls that fail a check of this node.
   *
   * @param isDiskHanging a thread that writes to the log may then be stuck on any node
   * @param doOthersServe whether there are other nodes for the clients, and none reports a stall
   */
  public List<Problem> failing(HealthCheck check, boolean isDiskHanging, boolean doOthersServe) {
    List<Stall> all = stalls();
    // A network thread may only be waiting for a lock that a stuck replica holds.
    boolean isCurable =
        !isDiskHanging
            && all.stream()
                .noneMatch(one -> one.role() == Role.STORAGE && one.problem().group() != null);
    return all.stream()
        .filter(one -> one.role() != Role.BRIDGES && one.problem().isFailure())
        .filter(
            one ->
                switch (check) {
                  case SERVICE -> true;
                  case ROUTING ->
                      (doOthersServe
                              && one.role() != Role.QUEUE
                              && one.role() != Role.ADMINISTRATION)
                          || (one.role() == Role.NETWORK && isCurable);
                  case LIVENESS -> one.role() == Role.NETWORK && isCurable;
                })
        .map(Stall::problem)
        .toList();
  }
}
