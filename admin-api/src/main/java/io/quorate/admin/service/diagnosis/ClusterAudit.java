package io.quorate.admin.service.diagnosis;

import com.google.gson.reflect.TypeToken;
import io.quorate.admin.Protos;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.ListAuditResponse;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Searches the {@link AuditFiles} of all nodes. */
public record ClusterAudit(Services services) {

  private static final int MAX_LINES = 10_000;
  private static final NodeReports.Kind<AuditFiles.Found> AUDIT =
      new NodeReports.Kind<>("audit", TypeToken.get(AuditFiles.Found.class));

  /** Lets all nodes search the files of this one. */
  public void offer(AuditFiles own) {
    services
        .reports()
        .replyTo(
            AUDIT,
            query ->
                own.find(
                    query.getOrDefault("text", ""),
                    Long.parseLong(query.getOrDefault("since", "0")),
                    Integer.parseInt(query.getOrDefault("limit", "1"))));
  }

  /** Finds the latest lines that have a text in any field, in upper or lower case. */
  public CompletableFuture<ListAuditResponse> find(
      String text, long sinceMs, int limit, Gathering gathering) {
    if (limit < 1 || limit > MAX_LINES) {
      throw new RefusedException(
          RefusedException.Reason.COMMAND_INVALID,
          "invalid limit: expected 1 to " + MAX_LINES + ", got " + limit);
    }
    Map<String, String> query =
        Map.of("text", text, "since", Long.toString(sinceMs), "limit", Integer.toString(limit + 1));
    return services
        .reports()
        .all(AUDIT, query, gathering)
        .thenApply(
            replies -> {
              List<AuditLine> all =
                  replies.values().stream().flatMap(found -> found.lines().stream()).toList();
              List<String> gaps = gaps(replies, sinceMs);
              if (all.size() > limit) {
                gaps.add("earlier lines match too, beyond the limit of " + limit);
              }
              ListAuditResponse.Builder response = ListAuditResponse.newBuilder();
              AuditLine.latest(all.stream(), limit)
                  .forEach(line -> Protos.fill(line, response.addLinesBuilder()));
              return response.addAllGaps(gaps).build();
            });
  }

  private List<String> gaps(Map<Integer, AuditFiles.Found> replies, long sinceMs) {
    List<String> gaps = new ArrayList<>();
    services
        .reports()
        .nodesWithout(replies)
        .forEach(node -> gaps.add("node " + node + " has not answered, so its lines are missing"));
    replies.forEach(
        (node, found) -> {
          if (found.completeSinceMs() > sinceMs) {
            gaps.add(
                "node %s has overwritten some of its lines from before %s"
                    .formatted(node, Instant.ofEpochMilli(found.completeSinceMs())));
          }
          if (found.unwritten() > 0) {
            gaps.add(
                "node %s could not write its last %s lines".formatted(node, found.unwritten()));
          }
        });
    return gaps;
  }
}
