package io.quorate.admin.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.gson.JsonElement;
import io.quorate.admin.Json;
import io.quorate.admin.definitions.QueueItem;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.BulkyCalls;
import io.quorate.admin.service.ConsumerView;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.QueueFilter;
import io.quorate.admin.service.QueueStatsCollector;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.Undecided;
import io.quorate.admin.service.diagnosis.ProblemGroups;
import io.quorate.admin.service.diagnosis.Urgency;
import io.quorate.admin.v1.ListQueueProblemsResponse;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.problems.EffectiveSettings;
import io.quorate.raftqueue.api.problems.ExplainedSetting;
import io.quorate.raftqueue.api.problems.UnusedSetting;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Queues with their statistics; declares, purges and deletes them by the rights of AMQP. */
record QueueResource(Services services, History history, BulkyCalls lists)
    implements Routes.Resource {

  /**
   * Lists have no consumers, no flows and no settings. The name of the record is the released one
   * of its schema.
   */
  record Queue(
      @Json.Inline QueueView queue,
      @Nullable List<ConsumerView> consumerDetails,
      @Nullable String singleActiveConsumerTag,
      @Nullable String exclusiveConsumerTag,
      @Nullable Map<String, Integer> readers,
      @Nullable List<FlowFields.FlowStats> incoming,
      @Nullable List<FlowFields.FlowStats> deliveries,
      @Nullable List<ExplainedSetting> settings,
      @Nullable List<UnusedSetting> settingsWithoutEffect) {

    static Queue of(
        QueueView queue,
        List<ConsumerView> consumers,
        FlowFields flows,
        List<ExplainedSetting> settings,
        List<UnusedSetting> unused) {
      return new Queue(
          queue,
          consumers,
          tag(consumers, one -> one.activityStatus().equals(ConsumerView.SINGLE_ACTIVE)),
          tag(consumers, ConsumerView::exclusive),
          queue.type().equals("stream") ? readers(queue, consumers) : null,
          flows.routedByExchange(),
          flows.deliveredByChannel(),
          settings,
          unused);
    }

    /** The consumers of a stream, by their node. */
    private static Map<String, Integer> readers(QueueView stream, List<ConsumerView> consumers) {
      Map<String, Integer> readers = new TreeMap<>();
      if (stream.replicas() != null) {
        stream.replicas().online().forEach(node -> readers.put(node, 0));
      }
      consumers.forEach(one -> readers.merge(one.channelDetails().node(), 1, Integer::sum));
      return readers;
    }

    private static @Nullable String tag(List<ConsumerView> all, Predicate<ConsumerView> isMeant) {
      return all.stream().filter(isMeant).map(ConsumerView::consumerTag).findFirst().orElse(null);
    }
  }

  private static final String NOT_FOUND = "queue_not_found";

  private static final Comparator<QueueDefinition> ORDER =
      Comparator.comparing(QueueDefinition::vhost).thenComparing(QueueDefinition::name);

  /** The figures by which queues are sorted without a description of each. */
  private static final Map<String, ToDoubleFunction<QueueStats>> FIGURES =
      Map.ofEntries(
          Map.entry("consumers", QueueStats::consumers),
          Map.entry("messages", QueueStats::messages),
          Map.entry("messages_ready", QueueStats::ready),
          Map.entry("messages_unacknowledged", QueueStats::unacked),
          Map.entry("message_bytes", QueueStats::bodyBytes),
          Map.entry("memory", QueueStats::memory),
          Map.entry("oldest_message_seconds", stats -> stats.ages().oldestMs()),
          Map.entry("messages_details.rate", QueueStats::messagesPerSecond),
          Map.entry("messages_ready_details.rate", QueueStats::readyPerSecond),
          Map.entry("messages_unacknowledged_details.rate", QueueStats::unackedPerSecond),
          Map.entry("message_stats.publish", stats -> stats.published().total()),
          Map.entry("message_stats.deliver_get", stats -> stats.delivered().total()),
          Map.entry("message_stats.ack", stats -> stats.ackedByClients().total()),
          Map.entry("message_stats.publish_details.rate", stats -> stats.published().perSecond()),
          Map.entry(
              "message_stats.deliver_get_details.rate", stats -> stats.delivered().perSecond()),
          Map.entry("message_stats.ack_details.rate", stats -> stats.ackedByClients().perSecond()));

  private static final List<String> OF_LEADERS = Json.names(QueueView.Figures.class);

  /** The busiest queues of a shard, and as many of the longest ones. */
  private static final int BUSIEST = 100;

  /** So many can all be looked at. */
  private static final int FEW = 500;

  /** A queue with more takes turns with the lists. */
  private static final int FEW_CONSUMERS = 200;

  @Override
  public void addTo(Routes routes) {
    addList(routes, "/queues", "queues of all virtual hosts");
    addList(routes, "/queues/detailed", "the same");
    addList(routes, "/queues/:vhost", "queues of a virtual host");
    routes
        .get(
            "/quorate/v1/queue-problems",
            Operation.LIST_QUEUE_PROBLEMS,
            "the problems of queues in groups, the most urgent first")
        .query("busiest boolean")
        .oneLater(ListQueueProblemsResponse.class, this::listProblems);
    String one = "/queues/:vhost/:queue";
    routes
        .get(one, Operation.GET_QUEUE, "a queue")
        .query(Samples.PARAMETERS)
        .oneLater(Queue.class, this::get);
    routes
        .put(one, Operation.DECLARE_QUEUE, "declares a queue")
        .creates(call -> DefinitionName.ofQueue(call.vhost(), call.path("queue")))
        .body("type string?", "durable boolean?", "auto_delete boolean?", "arguments object?")
        .created(this::declare);
    TrashResource.addRemoval(
        routes
            .delete(one, Operation.DELETE_QUEUE, "deletes a queue")
            .query("if-unused boolean", "if-empty boolean"),
        false,
        this::delete);
    TrashResource.addRemoval(
        routes.delete(one + "/contents", Operation.PURGE_QUEUE, "purges a queue"),
        true,
        this::purge);
  }

  private void addList(Routes routes, String path, String summary) {
    routes
        .get(path, Operation.LIST_QUEUES, summary)
        .query("filter string", "busiest boolean")
        .query(Samples.PARAMETERS)
        .listing(Queue.class, this::list);
  }

  private CompletableFuture<Reply> list(Call call) {
    QueueFilter filter =
        QueueFilter.parse(call.query("filter"), call.catalog(), services.problems());
    List<QueueDefinition> queues =
        services.queuesVisibleTo(call.user()).stream()
            .filter(queue -> call.matches("vhost", queue.vhost()) && filter.isInScope(queue))
            .toList();
    QueueView.Factory views = new QueueView.Factory(call, history);
    Undecided undecided = new Undecided(call.gathering());
    return candidates(call, queues)
        .thenCompose(
            candidates -> services.stats().filter(candidates, filter, call.statsMs(), undecided))
        .thenCompose(
            chosen ->
                Listing.isSentInParts(call, chosen.size()) && needsFigures(call)
                    ? services.stats().probe(chosen, call.gathering()).thenApply(done -> chosen)
                    : completedFuture(chosen))
        .thenCompose(
            chosen ->
                new Listing<>(
                        call,
                        chosen,
                        queues.size(),
                        ORDER,
                        QueueDefinition::name,
                        part -> describe(call, part, one -> Json.fieldsOf(views.describe(one))),
                        keys(call, undecided))
                    .reply(undecided::names));
  }

  private CompletableFuture<ListQueueProblemsResponse> listProblems(Call call) {
    return candidates(call, services.queuesVisibleTo(call.user()))
        .thenCompose(queues -> ProblemGroups.of(queues, services, call.gathering()));
  }

  private CompletableFuture<List<QueueDefinition>> candidates(
      Call call, List<QueueDefinition> queues) {
    return call.flag("busiest") && queues.size() > FEW ? busiest(queues) : completedFuture(queues);
  }

  /** Whether the reply shows or is sorted by something that only the leader of a queue knows. */
  private static boolean needsFigures(Call call) {
    return call.query("columns").isEmpty()
        || Stream.of("columns", "sort").flatMap(call::fieldsIn).anyMatch(OF_LEADERS::contains);
  }

  /** A reply without figures, such as a list of names, is whole although a leader is silent. */
  private static Gathering gatheringOfFigures(Call call) {
    return needsFigures(call) ? call.gathering() : new Gathering(call.statsMs());
  }

  /** Null if the queues are sorted neither by a figure nor by their problems. */
  private @Nullable Function<List<QueueDefinition>, CompletableFuture<List<@Nullable JsonElement>>>
      keys(Call call, Undecided undecided) {
    if (call.query("sort").equals("problem")) {
      return queues ->
          describe(call, queues, one -> Json.of(Urgency.rankOf(one, services.problems())));
    }
    ToDoubleFunction<QueueStats> figure = FIGURES.get(call.query("sort"));
    if (figure == null) {
      return null;
    }
    Function<QueueStatsCollector.Figures, @Nullable JsonElement> key =
        one -> {
          QueueStats stats = one.stats();
          if (stats == null) {
            undecided.add(one.queue());
            return null;
          }
          return Json.of(figure.applyAsDouble(stats));
        };
    return queues -> describe(call, queues, key);
  }

  /** In the same order; null for a queue that is gone meanwhile. */
  private <T> CompletableFuture<List<@Nullable T>> describe(
      Call call,
      List<QueueDefinition> queues,
      Function<QueueStatsCollector.Figures, @Nullable T> view) {
    return services
        .stats()
        .of(queues, gatheringOfFigures(call))
        .thenApply(
            found -> {
              Map<Long, @Nullable T> byId = new HashMap<>();
              found.forEach(one -> byId.put(one.queue().ref().id(), view.apply(one)));
              return queues.stream().<@Nullable T>map(queue -> byId.get(queue.ref().id())).toList();
            });
  }

  private CompletableFuture<Queue> get(Call call) {
    QueueView.Factory views = new QueueView.Factory(call, history);
    return find(call, call.path("queue")).thenCompose(queue -> get(call, queue, views));
  }

  private CompletableFuture<Queue> get(Call call, QueueDefinition queue, QueueView.Factory views) {
    CompletableFuture<FlowFields> flows =
        FlowFields.of(call, queue.vhost(), all -> all.ofQueue(queue), "incoming", "deliveries");
    EffectiveSettings effective =
        call.wants("settings") ? services.policies().settingsFor(call.user()) : null;
    List<ExplainedSetting> settings =
        effective == null
            ? List.of()
            : effective.of(queue, services.broker().defaultConsumerTimeoutMs());
    List<UnusedSetting> unused = effective == null ? List.of() : effective.unusedIn(queue);
    return services
        .stats()
        .of(List.of(queue), gatheringOfFigures(call))
        .thenApply(found -> require(found.stream().findFirst()))
        .thenCompose(
            one ->
                consumers(call, one)
                    .thenCombine(
                        flows,
                        (all, own) -> Queue.of(views.describe(one), all, own, settings, unused)));
  }

  /** Autoscalers ask for a queue every few seconds: consumers are listed only if that is needed. */
  private CompletableFuture<List<ConsumerView>> consumers(
      Call call, QueueStatsCollector.Figures one) {
    boolean isWanted =
        Stream.of("consumer_details", "single_active", "exclusive_", "readers")
            .anyMatch(call::wants);
    QueueStats stats = one.stats();
    if (!isWanted || (stats != null && stats.consumers() == 0)) {
      return completedFuture(List.of());
    }
    Supplier<CompletableFuture<List<ConsumerView>>> work =
        () -> services.clients().consumersOf(call.user(), one.queue(), call.gathering());
    if (stats == null || stats.consumers() <= FEW_CONSUMERS) {
      return work.get();
    }
    int timeoutMs = services.settings().millis(AdminSettings.REQUEST_TIMEOUT);
    return lists.run(work, new CompletableFuture<>(), timeoutMs, services.executor());
  }

  /** Those with the most traffic, those with the most messages, and all of a silent shard. */
  private CompletableFuture<List<QueueDefinition>> busiest(List<QueueDefinition> queues) {
    return history
        .busiest(BUSIEST)
        .thenApplyAsync(
            shards -> {
              Set<Long> ids = new HashSet<>();
              shards.values().forEach(found -> ids.addAll(found.keySet()));
              return queues.stream()
                  .filter(
                      queue ->
                          ids.contains(queue.ref().id())
                              || !shards.containsKey(queue.ref().shard()))
                  .toList();
            },
            services.executor());
  }

  static CompletableFuture<QueueDefinition> find(Call call, String name) {
    return call.find(() -> call.catalog().queue(call.vhost(), name), NOT_FOUND);
  }

  private static <T> T require(Optional<T> ofQueue) {
    return ofQueue.orElseThrow(() -> HttpError.notFound(NOT_FOUND));
  }

  // ---- changes

  private CompletableFuture<Boolean> declare(Call call) {
    VhostOperations operations = call.operations();
    String name = call.path("queue");
    QueueItem item = QueueItem.of(call.body(), call::warn);
    Map<String, Object> arguments =
        call.catalog().queue(call.vhost(), name) == null
            ? item.newArguments(
                services.broker().defaultQueueType(call.catalog().vhost(call.vhost())))
            : item.arguments();
    return operations.putQueue(
        new NewQueue(name, item.durable(), false, item.autoDelete(), arguments));
  }

  private CompletableFuture<Long> delete(Call call) {
    DeleteCondition condition = DeleteCondition.of(call.flag("if-unused"), call.flag("if-empty"));
    return call.operations()
        .deleteQueue(call.path("queue"), condition, call.flag("forever"))
        .thenApply(QueueResource::require);
  }

  private CompletableFuture<Long> purge(Call call) {
    return call.operations()
        .purgeQueue(call.path("queue"), call.flag("forever"))
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedFuture(
                    RefusedException.is(failure, RefusedException.Reason.NOT_FOUND)
                        ? HttpError.notFound(NOT_FOUND)
                        : failure));
  }
}
