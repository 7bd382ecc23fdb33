package io.quorate.raftqueue.cluster.stream;

import io.quorate.link.v1.BlocksQuery.Purpose;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The reads of a node's frontends. A read asks the replica of this node, and the others if that is
 * missing, damaged, or has nothing more and is not current. It first takes a glance at a replica,
 * which may wait and is served from memory; for anything else it takes a turn. Thread-safe.
 */
public final class StreamReads {
  /** Short, since most rounds without a result are those during an election. */
  private static final long RETRY_MS = 50;

  private static final long MAX_RETRY_MS = 500;

  private record Glance(int node, CompletableFuture<StreamRead> reply) {}

  /** Those that other nodes have to answer. */
  private final Map<Read, Glance> glances = new ConcurrentHashMap<>();

  private final StreamReplicas node;
  private final QueueDefinitions definitions;
  private final ReadTurns turns;
  private final ScheduledExecutorService timer;
  private final long timeoutNanos;

  /**
   * @param timeoutNanos after which a read that does not wait gives up
   */
  StreamReads(
      StreamReplicas node,
      QueueDefinitions definitions,
      ReadTurns turns,
      ScheduledExecutorService timer,
      long timeoutNanos) {
    this.node = node;
    this.definitions = definitions;
    this.turns = turns;
    this.timer = timer;
    this.timeoutNanos = timeoutNanos;
  }

  /** See {@link io.quorate.raftqueue.api.message.Streams#read}. */
  public CompletableFuture<StreamRead> read(
      QueueRef stream, StreamCursor cursor, StreamRead.Options options) {
    turns.release(cursor);
    Read read = new Read(stream, cursor, options);
    read.begin();
    return read.result;
  }

  /** A frozen leader is replaced long before its link ends, and its readers follow at once. */
  void onLeaderChanged(int shard, LeaderDirectory.@Nullable Leader leader) {
    glances.forEach(
        (read, glance) -> {
          if (read.stream.shard() == shard && leader != null && leader.node() != glance.node()) {
            glance.reply().cancel(false);
          }
        });
  }

  /** One step at a time, on any thread. */
  private final class Read {
    final CompletableFuture<StreamRead> result = new CompletableFuture<>();
    private final QueueRef stream;
    private final Query query;
    private final boolean waits;
    private final long startNanos = System.nanoTime();
    private int failedRounds;
    private @Nullable Iterator<Integer> others;

    /** The end of this node's replica, which is not current. */
    private @Nullable StreamRead ownEnd;

    private String problem = "no replica can be reached";

    Read(QueueRef stream, StreamCursor cursor, StreamRead.Options options) {
      this.stream = stream;
      this.waits = options.waits();
      this.query =
          new Query(
              stream.id(),
              cursor,
              Math.min(options.maxBytes(), Query.MAX_BYTES),
              options.filter(),
              waits ? Purpose.WAIT : Purpose.GLANCE,
              0);
    }

    private boolean isDeleted() {
      return definitions.isDeleted(stream.id());
    }

    void begin() {
      others = null;
      ownEnd = null;
      ShardStreams own = node.shard(stream.shard());
      if (isDeleted()) {
        result.completeExceptionally(
            new RefusedException(Reason.NOT_FOUND, "the stream is deleted"));
      } else if (own == null) {
        askNext();
      } else if (!result.isDone()) {
        own.reads()
            .read(query, () -> waits && !result.isDone() && own.isCurrent() && !isDeleted())
            .whenComplete((read, failure) -> onGlance(node.self(), read, failure));
      }
    }

    private void askNext() {
      if (others == null) {
        others = node.otherReplicas(stream.shard()).iterator();
      }
      if (result.isDone()) {
        return;
      }
      if (others.hasNext()) {
        int other = others.next();
        Glance glance = new Glance(other, node.readAt(other, stream.shard(), query));
        glances.put(this, glance);
        glance
            .reply()
            .whenComplete(
                (read, failure) -> {
                  glances.remove(this);
                  if (glance.reply().isCancelled()) {
                    begin();
                  } else {
                    onGlance(other, read, failure);
                  }
                });
      } else if (!waits && ownEnd != null) {
        result.complete(ownEnd);
      } else if (!waits && System.nanoTime() - startNanos > timeoutNanos) {
        result.completeExceptionally(
            new RefusedException(
                Reason.UNAVAILABLE,
                "cannot read offset %d: %s".formatted(query.cursor().offset(), problem)));
      } else {
        beginLater();
      }
    }

    private void beginLater() {
      try {
        long delayMs = Math.min(MAX_RETRY_MS, RETRY_MS + RETRY_MS * failedRounds++ / 4);
        timer.schedule(this::begin, delayMs, TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException e) {
        result.completeExceptionally(new RefusedException(Reason.UNAVAILABLE, "the node stops"));
      }
    }

    private void onGlance(int source, StreamRead read, @Nullable Throwable failure) {
      if (failure != null || hasAdvanced(read) || read.isAtEnd()) {
        onRead(source, read, failure);
        return;
      }
      turns
          .take(
              source,
              bytes ->
                  result.isDone() ? CompletableFuture.completedFuture(read) : fetch(source, bytes))
          .whenComplete((fetched, failed) -> onRead(source, fetched, failed));
    }

    private CompletableFuture<StreamRead> fetch(int source, int bytes) {
      return node.readAt(source, stream.shard(), query.with(Purpose.FETCH, bytes))
          .thenApply(read -> BlockCutter.cut(read, query.cursor().offset(), bytes));
    }

    private boolean hasAdvanced(StreamRead read) {
      return read.next().offset() > query.cursor().offset();
    }

    private void onRead(int source, StreamRead read, @Nullable Throwable failure) {
      ShardStreams own = source == node.self() ? node.shard(stream.shard()) : null;
      if (failure != null) {
        problem = "node " + source + ": " + RefusedException.cause(failure).getMessage();
        askNext();
      } else if (hasAdvanced(read)) {
        StreamCursor from = query.cursor();
        if (from.hint() != StreamCursor.NO_HINT && from.offset() < read.firstOffset()) {
          node.onSkip();
        }
        if (!result.complete(read)) {
          turns.release(read.next());
        }
      } else if (own != null && !own.isCurrent()) {
        ownEnd = read;
        askNext();
      } else if (waits || isDeleted()) {
        begin();
      } else {
        result.complete(read);
      }
    }
  }
}
