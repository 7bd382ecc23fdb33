package io.quorate.admin.service.diagnosis;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.gson.reflect.TypeToken;
import io.quorate.admin.service.ChannelView;
import io.quorate.admin.service.ConsumerView;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.settings.ClusterConfiguration;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.ListFindingsResponse;
import io.quorate.admin.v1.ListSettingsResponse;
import io.quorate.raftqueue.api.admin.LastBackup;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Collects what {@link Checklist} needs to know of a running cluster.
 *
 * @param gathering for the replies of the nodes
 */
public record Doctor(Services services, UserDefinition user, Gathering gathering) {

  private static final NodeReports.Kind<Boolean> SCRAPED =
      new NodeReports.Kind<>("scraped", TypeToken.get(Boolean.class));
  private static final NodeReports.Kind<String> ANONYMOUS_SCRAPER =
      new NodeReports.Kind<>("anonymous-scraper", TypeToken.get(String.class));

  /**
   * Lets all nodes ask who has lately read the metrics of this one.
   *
   * @param anonymousScraper the address of a reader that lacks a login; empty without one
   */
  public static void offer(
      Services services, BooleanSupplier isScraped, Supplier<String> anonymousScraper) {
    services.reports().replyTo(ANONYMOUS_SCRAPER, none -> completedFuture(anonymousScraper.get()));
    services.reports().replyTo(SCRAPED, none -> completedFuture(isScraped.getAsBoolean()));
  }

  public CompletableFuture<ListFindingsResponse> examine() {
    CompletableFuture<GetStatusResponse> status =
        services.groups().all(gathering.waitMs()).thenApply(services.summary()::of);
    CompletableFuture<ListSettingsResponse> settings =
        new ClusterConfiguration(services, gathering).list();
    CompletableFuture<Map<Integer, Boolean>> scraped = services.reports().all(SCRAPED, gathering);
    // Release 0.4.0 lacks this report and asks no scraper for a login. The others tell of silence.
    CompletableFuture<Map<Integer, String>> anonymous =
        services.reports().all(ANONYMOUS_SCRAPER, new Gathering(gathering.waitMs()));
    CompletableFuture<List<ChannelView>> unconfirmed =
        services.clients().channels(user, Doctor::publishesWithoutConfirms, gathering);
    CompletableFuture<List<ConsumerView>> autoAcking =
        services.clients().consumers(user, consumer -> !consumer.ackRequired(), gathering);
    CompletableFuture<List<ConsumerView>> withUnusedTimeout =
        services.clients().consumers(user, this::hasUnusedTimeout, gathering);
    CompletableFuture<List<ConsumerView>> greedy =
        new GreedyConsumers(services, user, gathering).find();
    return CompletableFuture.allOf(
            status,
            settings,
            scraped,
            anonymous,
            unconfirmed,
            autoAcking,
            withUnusedTimeout,
            greedy)
        .thenApplyAsync(
            done ->
                new Checklist(
                        services.catalog(),
                        new Checklist.Facts(
                            status.join(),
                            settings.join(),
                            scraped.join(),
                            anonymous.join(),
                            unconfirmed.join(),
                            autoAcking.join(),
                            withUnusedTimeout.join(),
                            greedy.join(),
                            LastBackup.ageMs(services.catalog(), System.currentTimeMillis())))
                    .examine(),
            services.executor());
  }

  private static boolean publishesWithoutConfirms(ChannelView channel) {
    Map<String, Object> counts = channel.messageStats();
    return !channel.confirm()
        && !channel.transactional()
        && counts != null
        && counts.get("publish") instanceof Number published
        && published.longValue() > 0;
  }

  private boolean hasUnusedTimeout(ConsumerView consumer) {
    Object given = consumer.arguments().get(ConsumerOptions.TIMEOUT_ARGUMENT);
    if (given == null || (given instanceof Number ms && ms.doubleValue() == 0)) {
      return false;
    }
    QueueDefinition queue =
        services.catalog().queue(consumer.queue().vhost(), consumer.queue().name());
    return ConsumerOptions.timeoutMs(consumer.arguments()) == 0
        || (queue != null && queue.isStream());
  }
}
