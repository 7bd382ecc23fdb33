package io.quorate.raftqueue.records;

import io.quorate.raftqueue.api.records.Coverage;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.MessageRecord.Place;
import io.quorate.raftqueue.api.records.MessageRecords.Findings;
import io.quorate.raftqueue.api.records.RecordKind;
import io.quorate.raftqueue.api.records.RecordKind.Shape;
import io.quorate.raftqueue.api.records.RecordSearch;
import io.quorate.raftqueue.api.records.RecordSearch.Lookup;
import io.quorate.raftqueue.api.stats.Client;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Turns a {@link RecordSearch} into the keys and the collector of a {@link Scan}.
 *
 * @param livingQueues see {@link Recorder}
 */
record Searcher(
    RecordFiles.View view, long deadlineNanos, Function<String, List<MessageRecord>> livingQueues) {

  /** A queue that is declared and deleted again and again has so many ids in a search. */
  private static final int MAX_NAMESAKES = 1_000;

  Findings find(RecordSearch search) {
    Lookup lookup = search.lookup();
    if (lookup == null) {
      return follow(search);
    }
    // The files have a long text only in part.
    String text = new String(Block.encode(lookup.text()), StandardCharsets.UTF_8);
    Predicate<String> isVhostMeant =
        lookup.vhosts() == null ? any -> true : Set.copyOf(lookup.vhosts())::contains;
    return switch (lookup.field()) {
      case MESSAGE_ID -> findPublished(search, MessageRecord.MESSAGE_ID, text, isVhostMeant);
      case CORRELATION_ID ->
          findPublished(search, MessageRecord.CORRELATION_ID, text, isVhostMeant);
      case ROUTING_KEY -> findPublished(search, MessageRecord.ROUTING_KEY, text, isVhostMeant);
      case QUEUE -> findArrived(search, idsOfQueue(text, isVhostMeant, search.sinceMs()));
    };
  }

  private Findings findPublished(
      RecordSearch search, int index, String text, Predicate<String> isVhostMeant) {
    return findLatest(
        search,
        IntStream.of(new Keys().ofText(index, text)),
        record -> {
          Client client = record.client();
          return record.kind().shape() == Shape.PUBLICATION
              && !record.wasErased()
              && record.text(index).equals(text)
              && client != null
              && isVhostMeant.test(client.vhost());
        });
  }

  private Findings findArrived(RecordSearch search, Set<Long> queueIds) {
    return findLatest(
        search,
        queueIds.stream().mapToInt(Keys::ofArrivals),
        record ->
            record.kind().shape() == Shape.ARRIVAL
                && record.mark() != 0
                && queueIds.contains(record.queueId()));
  }

  private Findings findLatest(
      RecordSearch search, IntStream keys, Predicate<MessageRecord> isMeant) {
    Lookup lookup = Objects.requireNonNull(search.lookup());
    Latest latest =
        new Latest(
            search.sinceMs(), lookup.untilMs(), lookup.limit(), isMeant, MessageRecord::mark);
    Coverage coverage = new Scan(view, deadlineNanos, keys, latest).run();
    return new Findings(latest.records(), coverage);
  }

  private Set<Long> idsOfQueue(String name, Predicate<String> isVhostMeant, long sinceMs) {
    Predicate<MessageRecord> isMeant =
        record ->
            record.kind() == RecordKind.QUEUE_GONE
                && record.text(MessageRecord.NAME).equals(name)
                && isVhostMeant.test(record.text(MessageRecord.VHOST));
    Latest gone =
        new Latest(sinceMs, Long.MAX_VALUE, MAX_NAMESAKES, isMeant, MessageRecord::queueId);
    new Scan(view, deadlineNanos, IntStream.of(new Keys().ofGoneQueue(name)), gone).run();
    Set<Long> ids = new HashSet<>();
    gone.records().forEach(record -> ids.add(record.queueId()));
    livingQueues.apply(name).stream().filter(isMeant).forEach(queue -> ids.add(queue.queueId()));
    return ids;
  }

  private Findings follow(RecordSearch search) {
    Set<Long> marks = Set.copyOf(search.marks());
    Set<Place> places = Set.copyOf(search.places());
    Set<Long> deleted = Set.copyOf(search.deletedQueues());
    Map<Long, List<Place>> byQueue = places.stream().collect(Collectors.groupingBy(Place::queueId));
    IntStream.Builder keys = IntStream.builder();
    marks.forEach(mark -> keys.add(Keys.ofMark(mark)));
    places.forEach(place -> keys.add(Keys.ofPlace(place.queueId(), place.position())));
    byQueue.keySet().forEach(queueId -> keys.add(Keys.ofRanges(queueId)));
    deleted.forEach(queueId -> keys.add(Keys.ofGoneQueue(queueId)));
    Ends ends = new Ends(marks.size() + places.size());
    Latest names =
        new Latest(
            0,
            Long.MAX_VALUE,
            deleted.size(),
            record -> deleted.contains(record.queueId()),
            MessageRecord::queueId);
    Scan.Collector collector =
        new Scan.Collector() {
          @Override
          public boolean wants(long fromMs, long toMs) {
            return toMs >= search.sinceMs();
          }

          @Override
          public void add(MessageRecord record) {
            Shape shape = record.kind().shape();
            if (shape == Shape.QUEUE) {
              names.add(record);
            } else if (shape == Shape.RANGE) {
              byQueue.getOrDefault(record.queueId(), List.of()).stream()
                  .filter(record::covers)
                  .forEach(place -> ends.add(place, record));
            } else if (shape != Shape.DELIVERY && marks.contains(record.mark())) {
              ends.add(record.mark(), record);
            } else if (places.contains(record.place())) {
              ends.add(record.place(), record);
            }
          }
        };
    Coverage coverage = new Scan(view, deadlineNanos, keys.build(), collector).run();
    List<MessageRecord> found = new ArrayList<>(ends.records());
    found.addAll(names.records());
    return new Findings(found, coverage);
  }
}
