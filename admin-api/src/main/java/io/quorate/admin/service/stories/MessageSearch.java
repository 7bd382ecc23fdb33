package io.quorate.admin.service.stories;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.stories.Story.Stories;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.RecordKind;
import io.quorate.raftqueue.api.records.RecordSearch;
import io.quorate.raftqueue.api.records.RecordSearch.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One search for the stories of messages, by one user. */
public final class MessageSearch {

  /**
   * @param texts what the user knows of the messages; exactly one field
   * @param vhost empty for all that the user may see
   * @param sinceMs the messages were published then or later, or came to the queue; in milliseconds
   *     since 1970
   * @param untilMs as {@code sinceMs}, and 0 for no end
   * @param limit 0 for the default
   */
  public record Query(
      Map<Field, String> texts, String vhost, long sinceMs, long untilMs, long limit) {}

  private static final int DEFAULT_LIMIT = 10;
  private static final int MAX_LIMIT = 100;

  /** The stories of one search share so many stays in queues. */
  private static final int MAX_STAYS = 1_000;

  /** The clocks of two nodes are not expected to differ by more. */
  private static final long SKEW_MS = 60_000;

  private final Services services;
  private final UserDefinition user;
  private final NodeSearches nodes;

  /** The latest comes first. Only one step of the search runs at a time. */
  private final List<Story> stories = new ArrayList<>();

  /** What the query has found. A user who may see none of a story's must not learn of the match. */
  private final Set<MessageRecord> matches = new HashSet<>();

  /** In a search by a queue, the records of that queue. They must be a part of their stories. */
  private final Set<MessageRecord> arrivals = new HashSet<>();

  public MessageSearch(Services services, UserDefinition user, Gathering gathering) {
    this.services = services;
    this.user = user;
    this.nodes = new NodeSearches(services, gathering);
  }

  /** Lets all nodes search the records of this one. */
  public static void offer(Services services) {
    NodeSearches.offer(services);
  }

  public CompletableFuture<Stories> find(Query query) {
    RecordSearch.Lookup asked = lookupOf(query);
    CompletableFuture<Stories> found = find(query, asked);
    for (String text : otherSpellings(asked)) {
      RecordSearch.Lookup other =
          new RecordSearch.Lookup(
              asked.field(), text, asked.vhosts(), asked.untilMs(), asked.limit());
      found =
          found.thenCompose(
              some ->
                  some.stories().isEmpty() && !some.hasMore()
                      ? find(query, other)
                      : completedFuture(some));
    }
    return found.thenApply(all -> requireVhost(query.vhost(), all));
  }

  /** The records of a virtual host outlast it, so only an empty result is refused. */
  private Stories requireVhost(String vhost, Stories found) {
    if (found.stories().isEmpty() && !vhost.isEmpty() && services.catalog().vhost(vhost) == null) {
      throw new RefusedException(RefusedException.Reason.NOT_FOUND, "no vhost '" + vhost + "'");
    }
    return found;
  }

  /** Nobody sees a space at the end of an id, whether it was pasted or published with it. */
  private static List<String> otherSpellings(RecordSearch.Lookup lookup) {
    String bare = lookup.text().strip();
    boolean isId = lookup.field() == Field.MESSAGE_ID || lookup.field() == Field.CORRELATION_ID;
    return (isId ? Stream.of(bare, bare + " ") : Stream.of(bare))
        .filter(text -> !bare.isEmpty() && !text.equals(lookup.text()))
        .toList();
  }

  private CompletableFuture<Stories> find(Query query, RecordSearch.Lookup lookup) {
    int limit = query.limit() == 0 ? DEFAULT_LIMIT : (int) query.limit();
    return nodes
        .run(RecordSearch.of(lookup, query.sinceMs()))
        .thenCompose(
            found -> {
              matches.addAll(found);
              if (lookup.field() == Field.QUEUE) {
                arrivals.addAll(found);
              }
              List<Long> marks =
                  found.stream()
                      .sorted(MessageRecord.BY_TIME.reversed())
                      .map(MessageRecord::mark)
                      .distinct()
                      .limit(lookup.limit())
                      .toList();
              // One more tells whether there are more. The rest fills in for hidden messages.
              int first = Math.min(marks.size(), limit + 1);
              return follow(marks.subList(0, first))
                  .thenCompose(
                      some ->
                          follow(
                              stories.size() > limit
                                  ? List.of()
                                  : marks.subList(first, marks.size())))
                  .thenApply(all -> answer(query, limit, marks.size() == lookup.limit()));
            });
  }

  private RecordSearch.Lookup lookupOf(Query query) {
    if (query.texts().size() != 1) {
      throw invalid(
          "expected one of a message id, a correlation id, a routing key and a queue, got "
              + query.texts().size());
    } else if (query.limit() < 0 || query.limit() > MAX_LIMIT) {
      throw invalid("expected a limit of 1 to " + MAX_LIMIT + ", got " + query.limit());
    } else if (query.untilMs() != 0 && query.untilMs() < query.sinceMs()) {
      throw invalid("expected a period that ends after it begins");
    }
    Map.Entry<Field, String> known = query.texts().entrySet().iterator().next();
    if (known.getValue().isEmpty() && known.getKey() != Field.ROUTING_KEY) {
      throw invalid("expected an id or the name of a queue, got an empty text");
    }
    Right.requireVisible(user, query.vhost());
    return new RecordSearch.Lookup(
        known.getKey(),
        known.getValue(),
        query.vhost().isEmpty() ? Sight.vhostsOf(services, user) : List.of(query.vhost()),
        query.untilMs() == 0 ? Long.MAX_VALUE : query.untilMs(),
        MAX_LIMIT + 1);
  }

  private static RefusedException invalid(String text) {
    return new RefusedException(RefusedException.Reason.COMMAND_INVALID, "invalid search: " + text);
  }

  private Stories answer(Query query, int limit, boolean mayHaveMore) {
    List<Story> shown = new ArrayList<>(stories.subList(0, Math.min(limit, stories.size())));
    Collections.reverse(shown);
    return new Stories(
        shown,
        stories.size() > limit || mayHaveMore,
        nodes.coveredSinceMs(),
        nodes.gaps(query.sinceMs()));
  }

  /** Adds the stories of these messages that the user may see. */
  private CompletableFuture<?> follow(List<Long> marks) {
    if (marks.isEmpty()) {
      return completedFuture(null);
    }
    return nodes
        .run(RecordSearch.ofMarks(marks))
        .thenCompose(
            found -> {
              Map<Long, List<MessageRecord>> byMark =
                  Stream.concat(
                          found.stream(),
                          arrivals.stream().filter(one -> marks.contains(one.mark())))
                      .distinct()
                      .collect(Collectors.groupingBy(MessageRecord::mark));
              byMark.replaceAll((mark, own) -> withFewStays(own, MAX_STAYS / marks.size()));
              List<MessageRecord> kept = byMark.values().stream().flatMap(List::stream).toList();
              Map<Long, KnownQueue> queues = livingQueues(kept);
              return nodes
                  .run(placesOf(kept, queues.keySet()))
                  .thenCompose(
                      atPlaces ->
                          tell(
                              marks.stream()
                                  .filter(byMark::containsKey)
                                  .map(
                                      mark ->
                                          Plot.of(byMark.getOrDefault(mark, List.of()), atPlaces))
                                  .toList(),
                              withDeleted(queues, atPlaces)));
            });
  }

  /** Keeps the first and the last stays of a message that has too many. */
  private List<MessageRecord> withFewStays(List<MessageRecord> records, int max) {
    List<MessageRecord> stays =
        records.stream()
            .filter(one -> Plot.beginsStay(one) && !arrivals.contains(one))
            .sorted(MessageRecord.BY_TIME)
            .toList();
    if (stays.size() <= max) {
      return records;
    }
    List<MessageRecord> middle = stays.subList(max / 2, stays.size() - max / 2);
    List<MessageRecord> kept = new ArrayList<>(records);
    kept.removeAll(Set.copyOf(middle));
    kept.add(middle.get(0).omission(middle.get(0).mark(), MessageRecord.NOWHERE, middle.size()));
    return kept;
  }

  private Map<Long, KnownQueue> livingQueues(List<MessageRecord> records) {
    Map<Long, KnownQueue> queues = new HashMap<>();
    for (MessageRecord record : records) {
      QueueDefinition queue = services.catalog().queue(record.queueId());
      if (queue != null) {
        queues.put(
            record.queueId(), KnownQueue.of(MessageRecord.naming(services.catalog(), queue, 0)));
      }
    }
    return queues;
  }

  private static RecordSearch placesOf(List<MessageRecord> records, Set<Long> livingQueues) {
    return RecordSearch.ofPlaces(
        records.stream().filter(Plot::beginsStay).map(MessageRecord::place).toList(),
        records.stream()
            .map(MessageRecord::queueId)
            .filter(id -> id != 0 && !livingQueues.contains(id))
            .distinct()
            .toList(),
        records.stream().mapToLong(MessageRecord::timeMs).min().orElse(0) - SKEW_MS);
  }

  /** A restart learns of a deletion again, so the earliest time is the closest. */
  private static Map<Long, KnownQueue> withDeleted(
      Map<Long, KnownQueue> living, Collection<MessageRecord> records) {
    Map<Long, KnownQueue> all = new HashMap<>(living);
    records.stream()
        .filter(record -> record.kind() == RecordKind.QUEUE_GONE)
        .sorted(Comparator.comparingLong(MessageRecord::timeMs))
        .forEach(record -> all.putIfAbsent(record.queueId(), KnownQueue.of(record)));
    return all;
  }

  private CompletableFuture<?> tell(List<Plot> plots, Map<Long, KnownQueue> queues) {
    Sight sight = new Sight(services, user, queues);
    Set<Long> streams =
        queues.keySet().stream()
            .flatMap(id -> Stream.ofNullable(services.catalog().queue(id)))
            .filter(QueueDefinition::isStream)
            .map(stream -> stream.ref().id())
            .collect(Collectors.toSet());
    Whereabouts whereabouts =
        new Whereabouts(queues, streams, services.broker().records().timeMs());
    Narrator narrator = new Narrator(user, queues, nodes.nodes(), whereabouts);
    CompletableFuture<?> done = completedFuture(null);
    for (Plot plot : plots) {
      done =
          done.thenCompose(before -> sight.visiblePart(plot))
              .thenAccept(
                  visible -> {
                    if (visible.stream().anyMatch(one -> matches.contains(one.first()))) {
                      stories.add(narrator.tell(plot, visible));
                    }
                  });
    }
    return done;
  }
}
