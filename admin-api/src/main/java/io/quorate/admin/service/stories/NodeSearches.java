package io.quorate.admin.service.stories;

import com.google.gson.reflect.TypeToken;
import io.quorate.admin.Json;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.records.Coverage;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.MessageRecords.Findings;
import io.quorate.raftqueue.api.records.RecordSearch;
import java.io.StringReader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends the searches for one answer to all nodes, and keeps account of what they have covered.
 * Thread-safe.
 */
final class NodeSearches {

  private static final NodeReports.Kind<Findings> RECORDS =
      new NodeReports.Kind<>("records", TypeToken.get(Findings.class));

  /** A node gives up its own search before this. */
  private static final long WAIT_MS = 6_000;

  private final Services services;
  private final Gathering gathering;
  private final Map<MessageRecord, Integer> nodes = new HashMap<>();
  private final Map<Integer, Long> sinceMs = new TreeMap<>();
  private final Map<Integer, Set<Coverage.Gap>> gaps = new TreeMap<>();

  /** They are not asked again, because each further search would wait for them too. */
  private final Set<Integer> silent = new TreeSet<>();

  NodeSearches(Services services, Gathering gathering) {
    this.services = services;
    this.gathering = gathering.within(WAIT_MS);
  }

  static void offer(Services services) {
    services
        .reports()
        .replyTo(
            RECORDS,
            query ->
                services
                    .broker()
                    .records()
                    .search(
                        Json.read(
                            new StringReader(query.getOrDefault("search", "")),
                            TypeToken.get(RecordSearch.class))));
  }

  /** Completes with the records of all nodes, each once. */
  synchronized CompletableFuture<Set<MessageRecord>> run(RecordSearch search) {
    Map<String, String> query = Map.of("search", Json.of(search).toString());
    List<Integer> asked =
        services.status().nodes().stream()
            .map(ClusterStatus.Node::id)
            .filter(node -> !silent.contains(node))
            .toList();
    return services
        .reports()
        .ofEach(asked, RECORDS, query, gathering)
        .thenApplyAsync(replies -> add(asked, replies), services.executor());
  }

  private synchronized Set<MessageRecord> add(List<Integer> asked, Map<Integer, Findings> replies) {
    asked.stream().filter(node -> !replies.containsKey(node)).forEach(silent::add);
    Set<MessageRecord> found = new HashSet<>();
    replies.forEach(
        (node, reply) -> {
          found.addAll(reply.records());
          reply.records().forEach(record -> nodes.put(record, node));
          sinceMs.merge(node, reply.coverage().sinceMs(), Math::max);
          gaps.computeIfAbsent(node, any -> new LinkedHashSet<>()).addAll(reply.coverage().gaps());
        });
    return found;
  }

  /** The node that has a record; of a replicated one, any. */
  synchronized Map<MessageRecord, Integer> nodes() {
    return Map.copyOf(nodes);
  }

  /** Null if no node has records. One that has none now is among the {@link #gaps}. */
  synchronized @Nullable Long coveredSinceMs() {
    return sinceMs.values().stream()
        .filter(since -> since != Coverage.NOW)
        .max(Long::compare)
        .orElse(null);
  }

  /** The reasons why records from a time on may be missing. */
  synchronized List<String> gaps(long fromMs) {
    List<String> sentences = new ArrayList<>();
    silent.forEach(
        node ->
            sentences.add(
                "node %s has not answered, so the steps of its clients and of its transient queues are missing"
                    .formatted(node)));
    gaps.forEach(
        (node, own) ->
            own.stream()
                .filter(gap -> gap.toMs() >= fromMs)
                .forEach(gap -> sentences.add(describe(node, gap))));
    return sentences;
  }

  private static String describe(int node, Coverage.Gap gap) {
    String why =
        switch (gap.cause()) {
          case CRASH -> "it crashed or was killed before it wrote its last ones";
          case OVERLOAD -> "they came faster than its disk took them";
          case DISK_LOW -> "its disk is low on space";
          case WRITE_FAILED -> "it could not write them";
          case DAMAGE -> "a file of them cannot be read";
          case NOT_SEARCHED -> "its search has run out of time";
          case OFF -> "records.max-bytes is 0 there";
        };
    if (gap.fromMs() == 0 && gap.toMs() == Coverage.NOW) {
      return "node %s has no records, because %s".formatted(node, why);
    }
    return "records of node %s%s%s may be missing, because %s"
        .formatted(
            node,
            gap.fromMs() == 0 ? "" : " from " + Instant.ofEpochMilli(gap.fromMs()),
            gap.toMs() == Coverage.NOW ? " on" : " until " + Instant.ofEpochMilli(gap.toMs()),
            why);
  }
}
