package io.quorate.admin.service.diagnosis;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.ChannelView;
import io.quorate.admin.service.ConnectionView;
import io.quorate.admin.service.ConsumerView;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Finds the consumers that take all messages of a queue at once, so that no tenant gets a turn. */
record GreedyConsumers(Services services, UserDefinition user, Gathering gathering) {

  CompletableFuture<List<ConsumerView>> find() {
    return services
        .clients()
        .consumers(user, this::lacksOwnPrefetch, gathering)
        .thenCompose(found -> found.isEmpty() ? completedFuture(found) : withoutOtherLimit(found));
  }

  private boolean lacksOwnPrefetch(ConsumerView consumer) {
    if (consumer.ackRequired() && consumer.prefetchCount() > 0) {
      return false;
    }
    QueueDefinition queue =
        services.catalog().queue(consumer.queue().vhost(), consumer.queue().name());
    return queue != null
        && !queue.isStream()
        && services.catalog().settings(queue).tenants() != null;
  }

  /** A channel can have one prefetch for all its consumers, and a link of AMQP 1.0 has credit. */
  private CompletableFuture<List<ConsumerView>> withoutOtherLimit(List<ConsumerView> consumers) {
    CompletableFuture<Set<String>> sharing =
        services
            .clients()
            .channels(user, channel -> channel.globalPrefetchCount() > 0, gathering)
            .thenApply(all -> all.stream().map(ChannelView::name).collect(Collectors.toSet()));
    CompletableFuture<Set<String>> withCredit =
        services
            .clients()
            .connections(user, connection -> "AMQP 1.0".equals(connection.protocol()), gathering)
            .thenApply(all -> all.stream().map(ConnectionView::name).collect(Collectors.toSet()));
    return sharing.thenCombine(
        withCredit,
        (channels, connections) ->
            consumers.stream()
                .filter(
                    one -> !one.ackRequired() || !channels.contains(one.channelDetails().name()))
                .filter(one -> !connections.contains(one.channelDetails().connectionName()))
                .toList());
  }
}
