package io.quorate.admin.service.stories;

import static io.quorate.raftqueue.api.records.MessageRecord.BY_TIME;

import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.RecordKind;
import io.quorate.raftqueue.api.records.RecordKind.Shape;
import io.quorate.raftqueue.api.stats.Client;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Puts the records of one message in the order of cause and effect, and leaves out those that are
 * about another message. The times alone cannot do that, because they come from several clocks.
 *
 * @param chapters the first record of each has the mark
 */
record Plot(List<Chapter> chapters) {

  /**
   * A record of the message, or its stay at one place.
   *
   * @param isOpen whether a queue has the message after the last record
   */
  record Chapter(List<MessageRecord> records, boolean isOpen) {
    MessageRecord first() {
      return records.get(0);
    }

    boolean has(Shape shape) {
      return records.stream().anyMatch(record -> record.kind().shape() == shape);
    }

    boolean endsInTrash() {
      return has(Shape.TRASH)
          || records.stream()
              .anyMatch(
                  record -> record.kind().shape() == Shape.RANGE && !record.texts().isEmpty());
    }
  }

  private static final long CLOCK_ERROR_MS = 1_000;

  private static final Comparator<MessageRecord> ROUNDS =
      Comparator.comparingLong(MessageRecord::amount).thenComparing(BY_TIME);

  static boolean beginsStay(MessageRecord record) {
    return record.kind().shape() == Shape.ARRIVAL && record.position() != MessageRecord.NO_POSITION;
  }

  /**
   * @param ofMark the publications, answers and arrivals of the message
   * @param atPlaces the records at its places, and any others
   */
  static Plot of(Collection<MessageRecord> ofMark, Collection<MessageRecord> atPlaces) {
    Map<Long, List<MessageRecord>> byQueue =
        atPlaces.stream().collect(Collectors.groupingBy(MessageRecord::queueId));
    List<Chapter> chapters = new ArrayList<>();
    List<MessageRecord> sorted = withOneGap(ofMark.stream().sorted(BY_TIME));
    // The first publication has caused all else, whatever the clocks say.
    sorted.stream()
        .filter(record -> record.kind() == RecordKind.PUBLISHED)
        .findFirst()
        .ifPresent(first -> Collections.rotate(sorted.subList(0, sorted.indexOf(first) + 1), 1));
    for (MessageRecord record : sorted) {
      chapters.add(
          beginsStay(record)
              ? stay(record, byQueue.getOrDefault(record.queueId(), List.of()))
              : new Chapter(List.of(record), false));
    }
    return new Plot(chapters);
  }

  /**
   * The publication or forwarding that has brought the message to a queue. A record names only the
   * first queue of its route, so for the others it is the latest one that can have led there.
   */
  Optional<Chapter> causeOf(Chapter arrival, long vhostId) {
    long queueId = arrival.first().queueId();
    boolean isDeadLetter = arrival.first().kind() == RecordKind.STORED_DEAD_LETTER;
    Chapter latest = null;
    boolean isEarlier = true;
    for (Chapter chapter : chapters) {
      isEarlier &= !chapter.equals(arrival);
      MessageRecord record = chapter.first();
      Client client = record.client();
      if (record.kind().shape() != Shape.PUBLICATION
          || client == null
          || client.vhostId() != vhostId) {
        continue;
      }
      if (record.queueId() == queueId && !isDeadLetter) {
        return Optional.of(chapter);
      } else if (isEarlier && record.amount() > (isDeadLetter ? 0 : 1)) {
        latest = chapter;
      }
    }
    return Optional.ofNullable(latest);
  }

  /**
   * Whether only a restore can explain an arrival: the trash has taken the message from its last
   * stay, and nobody has published it since. Stays of a route with several queues are told apart by
   * their queue.
   */
  boolean isRestore(Chapter arrival) {
    if (arrival.first().kind() != RecordKind.STORED) {
      return false;
    }
    Chapter last = null;
    Chapter lastHere = null;
    boolean hasOneQueue = false;
    for (Chapter chapter : chapters.subList(0, chapters.indexOf(arrival))) {
      MessageRecord record = chapter.first();
      if (record.kind().shape() == Shape.PUBLICATION) {
        last = null;
        lastHere = null;
        hasOneQueue = record.amount() == 1;
      } else if (beginsStay(record)) {
        last = chapter;
        lastHere = record.queueId() == arrival.first().queueId() ? chapter : lastHere;
      }
    }
    Chapter former = hasOneQueue ? last : lastHere;
    return former != null && former.endsInTrash();
  }

  /** Each node tells of its own omission. */
  private static List<MessageRecord> withOneGap(Stream<MessageRecord> records) {
    List<MessageRecord> kept = new ArrayList<>();
    boolean hasGap = false;
    for (MessageRecord record : records.toList()) {
      if (record.kind() != RecordKind.OMITTED || !hasGap) {
        kept.add(record);
      }
      hasGap |= record.kind() == RecordKind.OMITTED;
    }
    return kept;
  }

  private static Chapter stay(MessageRecord arrival, List<MessageRecord> ofQueue) {
    List<MessageRecord> rounds = new ArrayList<>();
    List<MessageRecord> ends = new ArrayList<>();
    boolean isLetter = arrival.kind() == RecordKind.REFUSED;
    boolean isOpen = true;
    for (MessageRecord record : ownAtPlace(arrival, ofQueue)) {
      Shape shape = record.kind().shape();
      if (shape == Shape.DELIVERY || shape == Shape.RETURN || shape == Shape.GAP) {
        rounds.add(record);
      } else if (shape == Shape.TRASH) {
        ends.add(record);
        isOpen = false;
      } else if (isOpen && !(isLetter && record.kind() == RecordKind.PURGED)) {
        ends.add(record);
        isLetter = shape == Shape.REMOVAL && record.amount() == 1;
        isOpen = isLetter;
      }
    }
    List<MessageRecord> records = new ArrayList<>(List.of(arrival));
    records.addAll(inRounds(rounds));
    records.addAll(ends);
    return new Chapter(records, isOpen);
  }

  /**
   * A recovery or a restore can give a position to a later message. Its arrival ends the stay, and
   * a delivery must have the right mark.
   */
  private static List<MessageRecord> ownAtPlace(
      MessageRecord arrival, List<MessageRecord> ofQueue) {
    List<MessageRecord> here =
        ofQueue.stream()
            .filter(record -> record.kind().shape() != Shape.QUEUE)
            .filter(record -> record.covers(arrival.place()) && !record.equals(arrival))
            .sorted(BY_TIME)
            .toList();
    List<MessageRecord> own = new ArrayList<>();
    boolean isTakenOver = false;
    for (MessageRecord record : here) {
      Shape shape = record.kind().shape();
      if (shape == Shape.DELIVERY && record.mark() != 0) {
        if (record.mark() == arrival.mark()) {
          own.add(record);
        }
      } else if (shape == Shape.ARRIVAL) {
        isTakenOver |= record.timeMs() > arrival.timeMs();
      } else if (!isTakenOver && (shape == Shape.DELIVERY || isAfter(arrival, record))) {
        own.add(record);
      }
    }
    return own;
  }

  /**
   * The order starts anew in another shard, and the clock of a new leader can be a little behind.
   */
  private static boolean isAfter(MessageRecord arrival, MessageRecord record) {
    return record.timeMs() > arrival.timeMs()
        || (record.order() > arrival.order()
            && record.timeMs() > arrival.timeMs() - CLOCK_ERROR_MS);
  }

  /** An omission has no round, so it follows the last record before its time. */
  private static List<MessageRecord> inRounds(List<MessageRecord> records) {
    List<MessageRecord> sorted =
        new ArrayList<>(
            records.stream()
                .filter(one -> one.kind() != RecordKind.OMITTED)
                .sorted(ROUNDS)
                .toList());
    records.stream()
        .filter(one -> one.kind() == RecordKind.OMITTED)
        .findFirst()
        .ifPresent(
            gap ->
                sorted.add(
                    (int) sorted.stream().filter(one -> one.timeMs() <= gap.timeMs()).count(),
                    gap));
    return sorted;
  }
}
