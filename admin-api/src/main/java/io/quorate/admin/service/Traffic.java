package io.quorate.admin.service;

import io.quorate.raftqueue.api.admin.ClientConnections.ClientChannel;
import io.quorate.raftqueue.api.stats.ClientTraffic;
import io.quorate.raftqueue.api.stats.MessageCounts;
import io.quorate.raftqueue.api.stats.MessageEvent;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/** The traffic of virtual hosts and exchanges: each node counts for its own clients. */
public final class Traffic {

  /**
   * Nodes send it to each other, so no component may be renamed, nor one of {@link
   * QueueStats.Traffic}.
   *
   * @param subject the name of a virtual host, then that of an exchange if it is about one
   */
  record Counts(List<String> subject, Map<String, QueueStats.Traffic> byEvent) {}

  /** The label for deliveries and gets of all kinds together. */
  public static final String DELIVER_GET = "deliver_get";

  private static final List<MessageEvent> DELIVERIES =
      List.of(
          MessageEvent.DELIVER,
          MessageEvent.DELIVER_NO_ACK,
          MessageEvent.GET,
          MessageEvent.GET_NO_ACK);

  private final Map<List<String>, Map<String, QueueStats.Traffic>> sums = new HashMap<>();

  private Traffic(List<Counts> ofNodes) {
    for (Counts counts : ofNodes) {
      Map<String, QueueStats.Traffic> sum =
          sums.computeIfAbsent(counts.subject(), key -> new HashMap<>());
      counts.byEvent().forEach((event, count) -> sum.merge(event, count, QueueStats.Traffic::plus));
    }
  }

  /** Of the nodes that reply in time. */
  public static CompletableFuture<Traffic> ofVhosts(NodeReports reports, Gathering gathering) {
    return reports
        .items(NodeReports.VHOST_TRAFFIC, Map.of(), any -> true, gathering)
        .thenApply(Traffic::new);
  }

  /**
   * Of the nodes that reply in time.
   *
   * @param only can name a {@code vhost} and an {@code exchange}
   */
  public static CompletableFuture<Traffic> ofExchanges(
      NodeReports reports, Map<String, String> only, Gathering gathering) {
    return reports
        .items(NodeReports.EXCHANGE_TRAFFIC, only, any -> true, gathering)
        .thenApply(Traffic::new);
  }

  /** By the label of the event; empty without traffic. */
  public Map<String, QueueStats.Traffic> of(String... subject) {
    return sums.getOrDefault(List.of(subject), Map.of());
  }

  /** Adds {@link #DELIVER_GET} to counts by label. */
  public static <T> Map<String, T> withDeliverGet(Map<String, T> counts, BinaryOperator<T> sum) {
    Map<String, T> all = new HashMap<>(counts);
    for (MessageEvent event : DELIVERIES) {
      all.merge(DELIVER_GET, Objects.requireNonNull(counts.get(event.label())), sum);
    }
    return all;
  }

  /** Counts as the field {@code message_stats} has them, without a history. */
  public static Map<String, Object> describe(Map<String, QueueStats.Traffic> counts) {
    return describe(counts, (name, count) -> Rate.of(count.perSecond()));
  }

  /**
   * @param details makes the field with the rate of a count
   */
  public static Map<String, Object> describe(
      Map<String, QueueStats.Traffic> counts,
      BiFunction<String, QueueStats.Traffic, Rate> details) {
    Map<String, Object> fields = new TreeMap<>();
    counts.forEach(
        (name, count) -> {
          fields.put(name, count.total());
          fields.put(name + "_details", details.apply(name, count));
        });
    return fields;
  }

  // ---- the replies of this node

  /**
   * The {@code message_stats} of some channels of a connection; null if they have had no message.
   */
  static @Nullable Map<String, Object> describeChannels(
      MessageCounts counts, String connection, List<ClientChannel> channels) {
    Map<String, QueueStats.Traffic> sums = new HashMap<>();
    long nanoTime = System.nanoTime();
    for (ClientChannel channel : channels) {
      ClientTraffic traffic = counts.clients().ofChannel(connection, channel.number());
      if (traffic != null) {
        traffic
            .read(nanoTime)
            .forEach((event, one) -> sums.merge(event, one, QueueStats.Traffic::plus));
      }
    }
    if (sums.isEmpty()) {
      return null;
    }
    MessageCounts.OF_VHOSTS.forEach(
        event -> sums.putIfAbsent(event.label(), QueueStats.Traffic.NONE));
    return describe(withDeliverGet(sums, QueueStats.Traffic::plus));
  }

  static List<Counts> countVhosts(MessageCounts counts) {
    List<Counts> all = new ArrayList<>();
    counts.vhosts().forEach((name, vhost) -> all.add(new Counts(List.of(name), vhost.read())));
    return all;
  }

  static List<Counts> countExchanges(MessageCounts counts, Map<String, String> only) {
    List<Counts> all = new ArrayList<>();
    for (Map.Entry<String, MessageCounts.OfVhost> one : counts.vhosts().entrySet()) {
      String vhost = one.getKey();
      if (only.getOrDefault("vhost", vhost).equals(vhost)) {
        one.getValue()
            .exchanges()
            .forEach(
                (name, exchange) -> {
                  if (only.getOrDefault("exchange", name).equals(name)) {
                    all.add(new Counts(List.of(vhost, name), exchange.read()));
                  }
                });
      }
    }
    return all;
  }
}
