package io.quorate.raftqueue.cluster.health;

import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ReaderHalt;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.raftqueue.api.stream.StreamStats;
import io.quorate.raftqueue.system.PlainText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Names the consumers of streams on this node that stay at one offset although messages wait. One
 * thread at a time calls {@link #tick}, every second; all else is thread-safe.
 */
public final class HaltedReaders implements Problem.Source {
  /** A reader has no timeout that could say how long its work may take. */
  static final int STUCK_TICKS = 20;

  private static final int MAX_NAMED = 5;

  /** Of all streams in one tick. The others have their turn in the next ticks. */
  private static final int MAX_QUESTIONS = 100;

  private static final class Halt {
    final long offset;
    int ticks;
    volatile long waiting;

    Halt(long offset) {
      this.offset = offset;
    }
  }

  private record Stuck(ReaderHalt reader, long offset, long waiting) {}

  private final int node;
  private final Function<QueueRef, CompletableFuture<StreamStats>> stats;
  private final Map<ReaderHalt, Halt> halts = new ConcurrentHashMap<>();
  private volatile List<Problem> problems = List.of();

  public HaltedReaders(int node, Function<QueueRef, CompletableFuture<StreamStats>> stats) {
    this.node = node;
    this.stats = stats;
  }

  /** As {@link Streams#reportHalt}. */
  public void report(ReaderHalt reader, long offset) {
    if (offset == ReaderHalt.NONE) {
      halts.remove(reader);
    } else {
      halts.put(reader, new Halt(offset));
    }
  }

  public void tick() {
    Map<QueueRef, CompletableFuture<StreamStats>> asked = new HashMap<>();
    List<Stuck> stuck = new ArrayList<>();
    halts.forEach(
        (reader, halt) -> {
          if (++halt.ticks >= STUCK_TICKS && asked.size() < MAX_QUESTIONS) {
            halt.ticks = 0;
            // A halted reader does not read, so only the leader knows the end of the stream.
            asked
                .computeIfAbsent(reader.stream().ref(), stats)
                .thenAccept(found -> halt.waiting = found.lag(halt.offset - 1));
          }
          if (halt.waiting > 0) {
            stuck.add(new Stuck(reader, halt.offset, halt.waiting));
          }
        });
    problems =
        stuck.stream()
            .sorted(Comparator.comparingLong(Stuck::waiting).reversed())
            .limit(MAX_NAMED)
            .map(this::describe)
            .toList();
  }

  private Problem describe(Stuck stuck) {
    String name = stuck.reader().name();
    QueueDefinition stream = stuck.reader().stream();
    String text =
        "%s of stream '%s' in vhost '%s' on node %d is stuck at offset %d: %s"
            .formatted(
                name == null ? "a consumer" : "consumer '" + name + "'",
                stream.name(),
                stream.vhost(),
                node,
                stuck.offset(),
                stuck.waiting() == 1 ? "1 message waits" : stuck.waiting() + " messages wait");
    return Problem.notice(
        Problem.Kind.STREAM_CONSUMER_STUCK, node, null, PlainText.printable(text));
  }

  @Override
  public List<Problem> problems() {
    return problems;
  }
}
