package io.quorate.admin.http;

import io.quorate.admin.service.ConsumerView.ChannelDetails;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.Traffic;
import io.quorate.admin.service.flows.Flows;
import io.quorate.admin.v1.FlowClient;
import io.quorate.admin.v1.ListFlowsResponse;
import io.quorate.admin.v1.ListFlowsResponse.Flow;
import io.quorate.raftqueue.api.stats.MessageEvent;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Puts flows into RabbitMQ's fields {@code incoming}, {@code outgoing}, {@code publishes} and
 * {@code deliveries}.
 *
 * @param isWanted false leaves the fields out
 */
record FlowFields(Services services, String vhost, List<Flow> flows, boolean isWanted) {

  /** An element of such a field. It has one of the last three. */
  record FlowStats(
      Map<String, Object> stats,
      @Nullable FlowEnd exchange,
      @Nullable FlowEnd queue,
      @Nullable ChannelDetails channelDetails) {}

  record FlowEnd(String name, String vhost) {}

  /**
   * Asks the nodes only if the caller wants one of the fields.
   *
   * @param fields the names of those that the reply has
   */
  static CompletableFuture<FlowFields> of(
      Call call,
      String vhost,
      Function<Flows, CompletableFuture<ListFlowsResponse>> ask,
      String... fields) {
    return Stream.of(fields).anyMatch(call::wants)
        ? ask.apply(new Flows(call.services(), call.user(), call.gathering()))
            .thenApply(uses -> new FlowFields(call.services(), vhost, uses.getFlowsList(), true))
        : CompletableFuture.completedFuture(
            new FlowFields(call.services(), vhost, List.of(), false));
  }

  /** For the field {@code incoming} of a queue. */
  @Nullable List<FlowStats> routedByExchange() {
    return sum(routed(), this::exchangeOf);
  }

  /** For the field {@code outgoing} of an exchange. */
  @Nullable List<FlowStats> routedByQueue() {
    return sum(routed(), this::queueOf);
  }

  /** For the field {@code publishes} of a channel. */
  @Nullable List<FlowStats> publishedByExchange() {
    return sum(published(), this::exchangeOf);
  }

  /** For the field {@code incoming} of an exchange. */
  @Nullable List<FlowStats> publishedByChannel() {
    return sum(published(), this::channelOf);
  }

  /** For the field {@code deliveries} of a channel. */
  @Nullable List<FlowStats> deliveredByQueue() {
    return sum(delivered(), this::queueOf);
  }

  /** For the field {@code deliveries} of a queue. */
  @Nullable List<FlowStats> deliveredByChannel() {
    return sum(delivered(), this::channelOf);
  }

  private Stream<Flow> routed() {
    return flows.stream().filter(flow -> flow.hasExchange() && flow.hasQueue());
  }

  private Stream<Flow> published() {
    return flows.stream().filter(flow -> !flow.hasQueue());
  }

  private Stream<Flow> delivered() {
    return flows.stream().filter(flow -> !flow.hasExchange());
  }

  private FlowStats exchangeOf(Flow flow) {
    return new FlowStats(Map.of(), new FlowEnd(flow.getExchange(), vhost), null, null);
  }

  private FlowStats queueOf(Flow flow) {
    return new FlowStats(Map.of(), null, new FlowEnd(flow.getQueue(), vhost), null);
  }

  /** Null for a client without a channel, which RabbitMQ's tools do not expect. */
  private @Nullable FlowStats channelOf(Flow flow) {
    FlowClient client = flow.getClient();
    if (client.getConnection().isEmpty()) {
      return null;
    }
    ChannelDetails channel =
        ChannelDetails.of(
            services.name(client.getNode()),
            client.getConnection(),
            client.getChannel(),
            client.getUser());
    return new FlowStats(Map.of(), null, null, channel);
  }

  /**
   * @param end makes the element of a flow, without its figures
   */
  private @Nullable List<FlowStats> sum(
      Stream<Flow> flows, Function<Flow, @Nullable FlowStats> end) {
    if (!isWanted) {
      return null;
    }
    Map<FlowStats, Map<String, QueueStats.Traffic>> sums = new LinkedHashMap<>();
    flows.forEach(
        flow -> {
          FlowStats key = end.apply(flow);
          String event = flow.hasExchange() ? MessageEvent.PUBLISH.label() : Traffic.DELIVER_GET;
          if (key != null) {
            sums.computeIfAbsent(key, any -> new LinkedHashMap<>())
                .merge(
                    event,
                    new QueueStats.Traffic(flow.getMessages(), flow.getPerSecond()),
                    QueueStats.Traffic::plus);
          }
        });
    return sums.entrySet().stream()
        .map(
            sum ->
                new FlowStats(
                    Traffic.describe(sum.getValue()),
                    sum.getKey().exchange(),
                    sum.getKey().queue(),
                    sum.getKey().channelDetails()))
        .toList();
  }
}
