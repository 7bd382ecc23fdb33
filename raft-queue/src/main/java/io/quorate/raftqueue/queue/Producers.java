package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Producer;
import io.quorate.log.v1.ProducerRecord;
import io.quorate.log.v1.QueueRecord;
import io.quorate.raftqueue.digest.Digest;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Which numbered messages a queue has taken from each producer: it takes a number once. Numbers can
 * come in any order and with gaps.
 *
 * <p>Bounded: of more than {@link #MAX_PRODUCERS} the one that was silent for longest is forgotten.
 * With more than {@link #MAX_RANGES} ranges the lowest is forgotten: its numbers, and those below
 * it, are neither taken nor confirmed any more. A committed message cannot be refused, so the
 * ranges that a transaction still needs are forgotten after it.
 */
public final class Producers {

  static final int MAX_PRODUCERS = 10_000;

  /** Maximum ranges of numbers of a producer. */
  public static final int MAX_RANGES = 1_000;

  /** The bound while a transaction needs them: its hold lasts as long as its home has no leader. */
  private static final int MAX_NEEDED_RANGES = 250_000;

  /** What a queue does with a numbered message. */
  enum Answer {
    NEW,
    /** The queue took it before: a repetition is confirmed. */
    TAKEN,
    /** A producer of the same name and a higher epoch has begun. */
    FENCED,
    /** A transaction of the same name and a lower epoch has not ended. */
    TOO_EARLY,
    /** The queue does not know any more whether it took it. */
    FORGOTTEN
  }

  private static final class Taken {
    long epoch;
    long floor;

    /** The queue does not know which numbers between the floor and this one it has taken. */
    long known;

    /** The last number of each range by its first. */
    final TreeMap<Long, Long> ranges = new TreeMap<>();

    /** The sum of the hashes of the ranges, so that a message costs the same with a thousand. */
    long rangesHash;

    private final long queueId;
    private final int nameHash;

    Taken(long queueId, String name) {
      this.queueId = queueId;
      this.nameHash = name.hashCode();
    }

    void put(long first, long last) {
      remove(first);
      ranges.put(first, last);
      rangesHash += Digest.producer(queueId, nameHash, ~first, ~last);
    }

    /** Returns the last number of the range; 0 if none begins here. */
    long remove(long first) {
      Long last = ranges.remove(first);
      if (last == null) {
        return 0;
      }
      rangesHash -= Digest.producer(queueId, nameHash, ~first, ~last);
      return last;
    }

    boolean has(long sequence) {
      Map.Entry<Long, Long> range = ranges.floorEntry(sequence);
      return sequence < floor || (range != null && sequence <= range.getValue());
    }

    boolean hasForgotten(long sequence) {
      return sequence < known && !has(sequence);
    }

    void add(long sequence) {
      long first = sequence;
      Map.Entry<Long, Long> before = ranges.lowerEntry(sequence);
      if (before != null && before.getValue() == sequence - 1) {
        first = before.getKey();
      }
      put(first, Math.max(sequence, remove(sequence + 1)));
    }

    void forgetRanges(long neededFrom) {
      while (ranges.size() > MAX_RANGES
          && (ranges.firstEntry().getValue() < neededFrom || ranges.size() > MAX_NEEDED_RANGES)) {
        known = Math.max(known, remove(ranges.firstKey()) + 1);
      }
    }

    void raiseFloor(long to) {
      floor = Math.max(floor, to);
      while (!ranges.isEmpty() && ranges.firstKey() < floor) {
        long last = remove(ranges.firstKey());
        if (last >= floor) {
          put(floor, last);
        }
      }
    }
  }

  /** In the order of the last message. Only apply changes it, so it is the same on all replicas. */
  private final Map<String, Taken> producers = new LinkedHashMap<>();

  private final long queueId;
  private final Digest digest;

  Producers(long queueId, List<ProducerRecord> records, Digest digest) {
    this.queueId = queueId;
    this.digest = digest;
    for (ProducerRecord record : records) {
      Taken taken = new Taken(queueId, record.getName());
      taken.epoch = record.getEpoch();
      taken.floor = record.getFloor();
      taken.known = record.getKnown();
      for (int i = 0; i < record.getFirstCount(); i++) {
        taken.put(record.getFirst(i), record.getLast(i));
      }
      producers.put(record.getName(), taken);
      digest.add(hash(record.getName(), taken));
    }
  }

  Answer ask(Producer producer) {
    Taken taken = producers.get(producer.getName());
    if (taken == null) {
      return producer.getSequence() < producer.getFloor() ? Answer.TAKEN : Answer.NEW;
    }
    if (taken.has(producer.getSequence()) || producer.getSequence() < producer.getFloor()) {
      return Answer.TAKEN;
    }
    if (producer.getEpoch() < taken.epoch) {
      return Answer.FENCED;
    }
    return taken.hasForgotten(producer.getSequence()) ? Answer.FORGOTTEN : Answer.NEW;
  }

  long lastSequence(String name) {
    Taken taken = producers.get(name);
    return taken == null || taken.ranges.isEmpty() ? 0 : taken.ranges.lastEntry().getValue();
  }

  /** Whether the queue has taken a message of a higher epoch. */
  boolean isReplaced(Producer producer) {
    Taken taken = producers.get(producer.getName());
    return taken != null && producer.getEpoch() < taken.epoch;
  }

  /** Whether the queue has taken no message of this epoch or a higher one. */
  boolean begins(Producer producer) {
    Taken taken = producers.get(producer.getName());
    return producer.getEpoch() > (taken == null ? 0 : taken.epoch);
  }

  /** The queue has taken a new message. */
  void take(Producer producer) {
    take(producer, Long.MAX_VALUE);
  }

  /**
   * @param neededFrom the lowest number that a transaction may still bring
   */
  void take(Producer producer, long neededFrom) {
    String name = producer.getName();
    @Nullable Taken known = producers.remove(name);
    Taken taken = known == null ? new Taken(queueId, name) : known;
    if (known != null) {
      digest.add(-hash(name, known));
    }
    taken.epoch = Math.max(taken.epoch, producer.getEpoch());
    taken.raiseFloor(producer.getFloor());
    taken.add(producer.getSequence());
    taken.forgetRanges(neededFrom);
    producers.put(name, taken);
    digest.add(hash(name, taken));
    if (producers.size() > MAX_PRODUCERS) {
      Iterator<Map.Entry<String, Taken>> oldest = producers.entrySet().iterator();
      Map.Entry<String, Taken> forgotten = oldest.next();
      digest.add(-hash(forgotten.getKey(), forgotten.getValue()));
      oldest.remove();
    }
  }

  /** Forgets the ranges that were only kept for a transaction which has ended. */
  void forgetRanges(String name, long neededFrom) {
    Taken taken = producers.get(name);
    if (taken != null && taken.ranges.size() > MAX_RANGES) {
      digest.add(-hash(name, taken));
      taken.forgetRanges(neededFrom);
      digest.add(hash(name, taken));
    }
  }

  /** The queue is deleted. */
  void clear() {
    producers.forEach((name, taken) -> digest.add(-hash(name, taken)));
    producers.clear();
  }

  private long hash(String name, Taken taken) {
    long hash = Digest.producer(queueId, name.hashCode(), taken.epoch, taken.floor);
    if (taken.known > 0) {
      hash += Digest.producer(queueId, name.hashCode(), -1, taken.known);
    }
    return hash + taken.rangesHash;
  }

  /**
   * A queue of a restored shard without the numbers of dead letters that do not exist any more: its
   * snapshot can be later than that of the shard that had sent them, which gives their numbers
   * again.
   *
   * @param lastLetters the last number that each queue has given
   */
  public static QueueRecord forgetLetters(QueueRecord queue, Map<Long, Long> lastLetters) {
    QueueRecord.Builder restored = queue.toBuilder().clearProducers();
    for (ProducerRecord producer : queue.getProducersList()) {
      if (!DeadLetter.isProducer(producer.getName())) {
        restored.addProducers(producer);
        continue;
      }
      long last = lastLetters.getOrDefault(DeadLetter.queueId(producer.getName()), 0L);
      ProducerRecord.Builder kept =
          producer.toBuilder()
              .setFloor(Math.min(producer.getFloor(), last + 1))
              .setKnown(Math.min(producer.getKnown(), last + 1))
              .clearFirst()
              .clearLast();
      for (int i = 0; i < producer.getFirstCount(); i++) {
        if (producer.getFirst(i) <= last) {
          kept.addFirst(producer.getFirst(i)).addLast(Math.min(producer.getLast(i), last));
        }
      }
      restored.addProducers(kept);
    }
    return restored.build();
  }

  List<ProducerRecord> toRecords() {
    return producers.entrySet().stream()
        .map(
            entry ->
                ProducerRecord.newBuilder()
                    .setName(entry.getKey())
                    .setEpoch(entry.getValue().epoch)
                    .setFloor(entry.getValue().floor)
                    .setKnown(entry.getValue().known)
                    .addAllFirst(entry.getValue().ranges.keySet())
                    .addAllLast(entry.getValue().ranges.values())
                    .build())
        .toList();
  }
}
