package io.quorate.chaos.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a node says of its replicas at {@code /metrics}. A question takes a second at most.
 *
 * @param replicas by the label {@code shard}; empty if the node did not answer
 * @param balances by shard, its numbers of messages: {@code entered SOURCE}, {@code left REASON}
 *     and {@code remaining}
 */
public record NodeMetrics(Map<String, Replica> replicas, Map<String, Map<String, Long>> balances) {

  /**
   * A replica of a shard or of the catalog.
   *
   * @param leader 0 if none is known
   * @param term -1 while the replica is closing
   * @param digestIndex the log index before which the digest was taken; -1 if there is none
   * @param digest of the replica's state
   */
  public record Replica(
      int leader, long term, long commit, long applied, long digestIndex, long digest) {}

  private static final int TIMEOUT_MS = 1000;

  private static final String LEADER = "quorate_shard_leader";
  private static final String TERM = "quorate_shard_term";
  private static final String COMMIT_INDEX = "quorate_shard_commit_index";
  private static final String APPLIED_INDEX = "quorate_shard_applied_index";
  private static final String DIGEST_INDEX = "quorate_shard_state_digest_index";
  private static final String DIGEST = "quorate_shard_state_digest";

  private static final Pattern LINE =
      Pattern.compile("^(\\w+)\\{shard=\"([^\"]+)\"\\} (\\S+)$", Pattern.MULTILINE);

  private static final Pattern BALANCE_LINE =
      Pattern.compile(
          "^quorate_shard_messages(?:_(entered|left)_total)?\\{(.*)\\} (\\S+)$", Pattern.MULTILINE);
  private static final Pattern SHARD_LABEL = Pattern.compile("shard=\"([^\"]+)\"");
  private static final Pattern CAUSE_LABEL = Pattern.compile("(?:source|reason)=\"([^\"]+)\"");

  /**
   * Asks a node.
   *
   * @param address host and HTTP port
   */
  static NodeMetrics read(String address) {
    // The patterns are slow, and few lines are of shards.
    return parse(
        lines(address).filter(line -> line.contains("shard=")).collect(Collectors.joining("\n")));
  }

  /** Adds up all series of a metric; 0 if the node does not answer. */
  static double sum(String address, String metric) {
    return lines(address)
        .filter(line -> line.startsWith(metric + " ") || line.startsWith(metric + "{"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  private static Stream<String> lines(String address) {
    try {
      HttpURLConnection connection = connect(address, "/metrics");
      try (InputStream in = connection.getInputStream()) {
        return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines();
      } finally {
        connection.disconnect();
      }
    } catch (IOException e) {
      return Stream.empty();
    }
  }

  /** Whether a node answers that clients may connect to it. */
  static boolean isReady(String address) {
    try {
      HttpURLConnection connection = connect(address, "/health/ready");
      try {
        return connection.getResponseCode() == 200;
      } finally {
        connection.disconnect();
      }
    } catch (IOException e) {
      return false;
    }
  }

  private static HttpURLConnection connect(String address, String path) throws IOException {
    HttpURLConnection connection =
        (HttpURLConnection) URI.create("http://" + address + path).toURL().openConnection();
    connection.setConnectTimeout(TIMEOUT_MS);
    connection.setReadTimeout(TIMEOUT_MS);
    return connection;
  }

  private static NodeMetrics parse(String text) {
    Map<String, Map<String, Long>> byShard = new TreeMap<>();
    Matcher line = LINE.matcher(text);
    while (line.find()) {
      byShard
          .computeIfAbsent(line.group(2), shard -> new TreeMap<>())
          .put(line.group(1), (long) Double.parseDouble(line.group(3)));
    }
    byShard.remove("local"); // the node's unreplicated queues, which have no leader
    Map<String, Replica> replicas = new TreeMap<>();
    byShard.forEach(
        (shard, values) ->
            replicas.put(
                shard,
                new Replica(
                    values.getOrDefault(LEADER, 0L).intValue(),
                    values.getOrDefault(TERM, -1L),
                    values.getOrDefault(COMMIT_INDEX, -1L),
                    values.getOrDefault(APPLIED_INDEX, -1L),
                    values.getOrDefault(DIGEST_INDEX, -1L),
                    values.getOrDefault(DIGEST, 0L))));
    return new NodeMetrics(replicas, parseBalances(text));
  }

  private static Map<String, Map<String, Long>> parseBalances(String text) {
    Map<String, Map<String, Long>> byShard = new TreeMap<>();
    Matcher line = BALANCE_LINE.matcher(text);
    while (line.find()) {
      String labels = line.group(2);
      String name =
          line.group(1) == null ? "remaining" : line.group(1) + " " + label(CAUSE_LABEL, labels);
      byShard
          .computeIfAbsent(label(SHARD_LABEL, labels), shard -> new TreeMap<>())
          .put(name, (long) Double.parseDouble(line.group(3)));
    }
    return byShard;
  }

  private static String label(Pattern label, String labels) {
    Matcher found = label.matcher(labels);
    return found.find() ? found.group(1) : "";
  }
}
