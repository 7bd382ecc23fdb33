package io.quorate.raftqueue.simulation;

import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockEntries;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.stream.MemorySegments;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.Segments;
import io.quorate.raftqueue.stream.StreamState;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Gets the blocks of the {@link Oracle}'s state, and so knows the one sequence of each stream. It
 * compares the files of the replicas with that. A record is named by its publisher, a dot, and a
 * number from 1 on.
 */
final class StreamChecker implements Segments {

  /** The publisher of the results of transactions. Result n is that of offset n - 1. */
  static final String RESULTS = "result";

  private record Appended(String name, long timeMs) {}

  private final Simulation sim;
  private final Map<Long, List<Appended>> sequences = new HashMap<>();

  /** The number of the last record of each publisher; each publishes to one stream. */
  private final Map<String, Long> lastNumbers = new HashMap<>();

  private int recordsRead;

  StreamChecker(Simulation sim) {
    this.sim = sim;
  }

  private List<Appended> sequence(long streamId) {
    return sequences.computeIfAbsent(streamId, id -> new ArrayList<>());
  }

  long nextOffset(long streamId) {
    return sequence(streamId).size();
  }

  int recordsRead() {
    return recordsRead;
  }

  private static List<Appended> records(Block block) {
    List<Appended> records = new ArrayList<>();
    for (BlockEntries entries = new BlockEntries(block.data(), 0); entries.next(); ) {
      String name =
          block.hasMessages()
              ? SimMessages.name(entries.message())
              : entries.content().toStringUtf8();
      records.add(new Appended(name, block.timeMs()));
    }
    return records;
  }

  // ---- the log

  @Override
  public void append(long streamId, long segment, long position, Block block) {
    String tag = "q" + streamId;
    sim.check(block.firstOffset() == nextOffset(streamId), tag, "a gap before %s", block);
    sim.check(block.timeMs() > 0, tag, "%s has no time", block);
    for (Appended record : records(block)) {
      int dot = record.name().lastIndexOf('.');
      String publisher = record.name().substring(0, dot);
      long number = Long.parseLong(record.name().substring(dot + 1));
      long last = lastNumbers.getOrDefault(publisher, 0L);
      sim.log(tag, "%s is in stream %d at %d", record.name(), streamId, nextOffset(streamId));
      sim.check(
          number > last,
          tag,
          publisher.equals(RESULTS) ? "%s: its record is processed twice" : "%s is appended twice",
          record.name());
      sim.check(number == last + 1, tag, "%s is appended after number %d", record.name(), last);
      lastNumbers.put(publisher, number);
      sequence(streamId).add(record);
    }
  }

  @Override
  public void delete(long streamId, long segment) {}

  @Override
  public void copyRest(long streamId, Segment whole, Segment rest) {}

  @Override
  public void deleteStream(long streamId) {
    sim.check(false, "q" + streamId, "stream %d is deleted without a request", streamId);
  }

  void confirmed(String publisher, long number) {
    sim.check(
        lastNumbers.getOrDefault(publisher, 0L) >= number,
        "",
        "%s.%d is confirmed and in no stream",
        publisher,
        number);
  }

  private static @Nullable StreamState find(ShardState state, long streamId) {
    QueueState queue = state.queue(streamId);
    return queue == null ? null : queue.stream();
  }

  /** After all committed entries. */
  long firstOffset(long streamId) {
    StreamState stream = find(sim.oracle().state(), streamId);
    return stream == null ? 0 : stream.firstOffset();
  }

  /** In all streams. */
  long keptRecords() {
    return sequences.keySet().stream().mapToLong(id -> nextOffset(id) - firstOffset(id)).sum();
  }

  void checkAge(long streamId, long maxAgeMs) {
    long first = firstOffset(streamId);
    sim.check(
        first == 0
            || sequence(streamId).get((int) first - 1).timeMs() + maxAgeMs
                <= sim.timeMs() + Simulation.CLOCK_ERROR_MS,
        "q" + streamId,
        "offset %d is removed before its age",
        first - 1);
  }

  // ---- replicas

  /** Reads all that a replica's state lists. */
  void read(SimProcess process, ShardState state, MemorySegments files, long streamId) {
    StreamState stream = find(state, streamId);
    if (stream == null) {
      return;
    }
    String tag = "q" + streamId;
    for (Segment segment : stream.segments()) {
      if (segment.nextOffset() <= firstOffset(streamId)) {
        continue; // deleted before a crash: it is missing until the log is replayed
      }
      List<Block> blocks;
      try {
        blocks = files.blocks(streamId, segment);
      } catch (UncheckedIOException e) {
        throw new Violation(tag, "node %s lacks records: %s".formatted(process, e.getMessage()));
      }
      List<Appended> found = blocks.stream().flatMap(block -> records(block).stream()).toList();
      recordsRead += found.size();
      sim.check(
          found.equals(
              sequence(streamId).subList((int) segment.firstOffset(), (int) segment.nextOffset())),
          tag,
          "node %s has other records or times than the log in %s",
          process,
          segment);
    }
  }
}
