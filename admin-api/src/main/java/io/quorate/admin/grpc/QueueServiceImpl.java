package io.quorate.admin.grpc;

import io.quorate.admin.Protos;
import io.quorate.admin.Structs;
import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.QueueFilter;
import io.quorate.admin.service.QueueMoves;
import io.quorate.admin.service.QueueRepairs;
import io.quorate.admin.service.QueueStatsCollector;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.SuperStreamChanges;
import io.quorate.admin.service.TenantOperations;
import io.quorate.admin.service.flows.Flows;
import io.quorate.admin.service.impact.PolicyImpact;
import io.quorate.admin.service.impact.QueueChange;
import io.quorate.admin.service.trash.RemovalPlans;
import io.quorate.admin.service.trash.Undo;
import io.quorate.admin.v1.ChangeQueueRequest;
import io.quorate.admin.v1.ChangeQueueResponse;
import io.quorate.admin.v1.DeclareQueueRequest;
import io.quorate.admin.v1.DeclareQueueResponse;
import io.quorate.admin.v1.DeleteQueueRequest;
import io.quorate.admin.v1.DeleteQueueResponse;
import io.quorate.admin.v1.GetQueueRequest;
import io.quorate.admin.v1.GetQueueResponse;
import io.quorate.admin.v1.ListQueuesRequest;
import io.quorate.admin.v1.ListQueuesResponse;
import io.quorate.admin.v1.ListTenantsRequest;
import io.quorate.admin.v1.ListTenantsResponse;
import io.quorate.admin.v1.MoveQueueRequest;
import io.quorate.admin.v1.MoveQueueResponse;
import io.quorate.admin.v1.PauseQueueRequest;
import io.quorate.admin.v1.PurgeQueueRequest;
import io.quorate.admin.v1.PurgeQueueResponse;
import io.quorate.admin.v1.QuarantineQueueRequest;
import io.quorate.admin.v1.QuarantineQueueResponse;
import io.quorate.admin.v1.Queue;
import io.quorate.admin.v1.QueueServiceGrpc;
import io.quorate.admin.v1.Shard;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.admin.ClusterStatus.Group;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.api.catalog.QueuePlace;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.problems.EffectiveSettings;
import io.quorate.raftqueue.api.problems.ExplainedSetting;
import io.quorate.raftqueue.api.problems.QueueProblem;
import io.quorate.raftqueue.api.problems.UnusedSetting;
import io.quorate.raftqueue.api.stats.QueueAges;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** Lists, shows, changes, purges and deletes queues. */
final class QueueServiceImpl implements Methods.Service {

  private final Services services;
  private final Broker broker;

  QueueServiceImpl(Services services) {
    this.services = services;
    this.broker = services.broker();
  }

  @Override
  public Methods bind(Replies replies) {
    return new Methods(QueueServiceGrpc.getServiceDescriptor(), replies)
        .add(QueueServiceGrpc.getListQueuesMethod(), this::listQueues)
        .add(QueueServiceGrpc.getGetQueueMethod(), this::getQueue)
        .add(QueueServiceGrpc.getListTenantsMethod(), this::listTenants)
        .add(QueueServiceGrpc.getDeclareQueueMethod(), this::declareQueue)
        .add(QueueServiceGrpc.getChangeQueueMethod(), this::changeQueue)
        .add(QueueServiceGrpc.getPurgeQueueMethod(), this::purgeQueue)
        .addEmpty(QueueServiceGrpc.getPauseQueueMethod(), this::pauseQueue)
        .add(QueueServiceGrpc.getQuarantineQueueMethod(), this::quarantineQueue)
        .add(QueueServiceGrpc.getMoveQueueMethod(), this::moveQueue)
        .add(QueueServiceGrpc.getDeleteQueueMethod(), this::deleteQueue);
  }

  private CompletableFuture<ListQueuesResponse> listQueues(ListQueuesRequest request, Call call) {
    QueuePage page = QueuePage.of(request, services.settings());
    Right.requireVisible(call.user(), request.getVhost());
    QueueFilter filter =
        QueueFilter.parse(request.getFilter(), broker.catalog(), services.problems());
    return Replies.requireVhost(broker, call.user(), request.getVhost())
        .thenComposeAsync(known -> list(page, filter, call), services.executor());
  }

  private CompletableFuture<ListQueuesResponse> list(
      QueuePage page, QueueFilter filter, Call call) {
    ListQueuesResponse.Builder response = ListQueuesResponse.newBuilder();
    return services
        .stats()
        .of(page.select(services.queuesVisibleTo(call.user()), filter, response), call.gathering())
        .thenApply(
            found -> {
              for (QueueStatsCollector.Figures queue : found) {
                if (filter.matches(queue)) {
                  response.addQueues(toMessage(queue));
                } else if (filter.isUndecided(queue)) {
                  response.addUndecidedQueues(toMessage(queue));
                }
              }
              return response.build();
            });
  }

  private CompletableFuture<GetQueueResponse> getQueue(GetQueueRequest request, Call call) {
    String vhost = Replies.vhost(request.getVhost());
    String name = request.getName();
    Right.requireVisible(call.user(), vhost);
    if (name.isEmpty()) {
      throw Replies.invalid("missing name: expected the name of a queue");
    }
    return find(call.user(), vhost, name)
        .thenComposeAsync(
            queue -> request.getWithFlows() ? showWithFlows(queue, call) : show(queue, call),
            services.executor());
  }

  private CompletableFuture<DeclareQueueResponse> declareQueue(
      DeclareQueueRequest request, Call call) {
    String vhost = Replies.vhost(request.getVhost());
    Map<String, Object> arguments = Structs.toMap(request.getArguments());
    List<String> warnings = new CopyOnWriteArrayList<>();
    return declare(call.asClient(vhost), vhost, request, arguments, warnings::add)
        .thenApply(
            isNew ->
                DeclareQueueResponse.newBuilder()
                    .setCreated(isNew)
                    .addAllWarnings(warnings)
                    .build());
  }

  private CompletableFuture<Boolean> declare(
      UserDefinition user,
      String vhost,
      DeclareQueueRequest request,
      Map<String, Object> arguments,
      Consumer<String> warnings) {
    String name = request.getName();
    if (request.getPartitions() == 0 && request.getBindingKeysCount() == 0) {
      return services
          .operations(user, vhost, request.getPlan(), warnings)
          .putQueue(new NewQueue(name, true, false, request.getAutoDelete(), arguments));
    } else if (request.getAutoDelete()) {
      throw Replies.invalid("invalid auto_delete: expected false for a super stream");
    }
    return new SuperStreamChanges(services, user, vhost, name)
        .declare(
            request.getPartitions(), request.getBindingKeysList(), arguments, request.getPlan());
  }

  private CompletableFuture<ChangeQueueResponse> changeQueue(
      ChangeQueueRequest request, Call call) {
    String vhost = Replies.vhost(request.getVhost());
    UserDefinition user = call.asClient(vhost);
    return new QueueChange(
            vhost,
            request.getName(),
            Structs.toMap(request.getArguments()),
            request.getRemoveArgumentsList(),
            request.getStrict())
        .make(services, user, new PolicyImpact(services, user, call.callMs(), request.getPlan()));
  }

  private CompletableFuture<PurgeQueueResponse> purgeQueue(PurgeQueueRequest request, Call call) {
    String vhost = Replies.vhost(request.getVhost());
    String name = request.getName();
    VhostOperations operations = services.operations(call.asClient(vhost), vhost, false);
    QueueDefinition kept = request.getForever() ? null : broker.catalog().queue(vhost, name);
    CompletableFuture<PurgeQueueResponse> purged =
        request.getPlan()
            ? operations.readableQueue(name).thenCompose(plans(call)::ofPurge)
            : operations
                .purgeQueue(name, request.getForever())
                .thenCompose(
                    ready ->
                        Undo.find(broker.trash(), kept, true, ready, call.statsMs())
                            .thenApply(undo -> purged(ready, undo)));
    return purged.exceptionallyCompose(
        failure ->
            CompletableFuture.failedFuture(
                RefusedException.is(failure, RefusedException.Reason.NOT_FOUND)
                    ? noQueue(call.user(), vhost, name)
                    : failure));
  }

  private static PurgeQueueResponse purged(long messages, UndoOffer undo) {
    return PurgeQueueResponse.newBuilder().setMessages(messages).setUndo(undo).build();
  }

  private CompletableFuture<ListTenantsResponse> listTenants(
      ListTenantsRequest request, Call call) {
    String vhost = Replies.vhost(request.getVhost());
    return new TenantOperations(services, call.asClient(vhost), vhost, request.getQueue())
        .largest(request.getLimit());
  }

  private CompletableFuture<?> pauseQueue(PauseQueueRequest request, Call call) {
    String vhost = Replies.vhost(request.getVhost());
    return new QueueRepairs(services, call.asClient(vhost), vhost, request.getName())
        .setPaused(!request.getResume());
  }

  private CompletableFuture<QuarantineQueueResponse> quarantineQueue(
      QuarantineQueueRequest request, Call call) {
    return (request.hasShard()
            ? CompletableFuture.completedFuture(
                new QueueRef(request.getNumber(), request.getShard()))
            : find(call.user(), Replies.vhost(request.getVhost()), request.getName())
                .thenApply(QueueDefinition::ref))
        .thenCompose(services.status()::quarantine)
        .thenApply(nodes -> QuarantineQueueResponse.newBuilder().addAllRestartNodes(nodes).build());
  }

  private CompletableFuture<MoveQueueResponse> moveQueue(MoveQueueRequest request, Call call) {
    return find(call.user(), Replies.vhost(request.getVhost()), request.getName())
        .thenCompose(queue -> new QueueMoves(services).change(queue, request, call.statsMs()));
  }

  private CompletableFuture<DeleteQueueResponse> deleteQueue(
      DeleteQueueRequest request, Call call) {
    String vhost = Replies.vhost(request.getVhost());
    String name = request.getName();
    VhostOperations operations = services.operations(call.asClient(vhost), vhost, false);
    return broker
        .refreshCatalog()
        .thenCompose(
            refreshed ->
                request.getPlan()
                    ? operations
                        .deletableQueue(name)
                        .thenCompose(queue -> planDeletion(queue, call))
                    : delete(operations, vhost, request, call));
  }

  private CompletableFuture<DeleteQueueResponse> delete(
      VhostOperations operations, String vhost, DeleteQueueRequest request, Call call) {
    QueueDefinition kept =
        request.getForever() ? null : broker.catalog().queue(vhost, request.getName());
    return operations
        .deleteQueue(request.getName(), DeleteCondition.NONE, request.getForever())
        .thenCompose(
            ready ->
                Undo.find(broker.trash(), kept, false, ready.orElse(0L), call.statsMs())
                    .thenApply(undo -> deleted(ready, undo)));
  }

  /**
   * @param ready empty if there was no such queue
   */
  private static DeleteQueueResponse deleted(Optional<Long> ready, UndoOffer undo) {
    DeleteQueueResponse.Builder response = DeleteQueueResponse.newBuilder();
    ready.ifPresent(response::setMessages);
    return response.setMissing(ready.isEmpty()).setUndo(undo).build();
  }

  private CompletableFuture<DeleteQueueResponse> planDeletion(
      Optional<QueueDefinition> queue, Call call) {
    return queue.isEmpty()
        ? CompletableFuture.completedFuture(deleted(Optional.empty(), Undo.NEEDLESS))
        : plans(call).ofDeletion(queue.get());
  }

  /** A plan says itself what it does not know, so its reply is not marked as incomplete. */
  private RemovalPlans plans(Call call) {
    return new RemovalPlans(services, new Gathering(call.statsMs()));
  }

  private CompletableFuture<QueueStatsCollector.Figures> statsOf(
      QueueDefinition queue, Gathering gathering) {
    return services
        .stats()
        .of(List.of(queue), gathering)
        .thenApply(
            found -> {
              if (found.isEmpty()) {
                throw Replies.noQueue(queue.vhost(), queue.name());
              }
              return found.get(0);
            });
  }

  /** Refreshes this node's catalog before it reports that the queue does not exist. */
  private CompletableFuture<QueueDefinition> find(UserDefinition user, String vhost, String name) {
    return broker.find(() -> broker.catalog().queue(vhost, name), () -> noQueue(user, vhost, name));
  }

  private RuntimeException noQueue(UserDefinition user, String vhost, String name) {
    return broker.catalog().vhost(vhost) == null
        ? Replies.noVhost(broker.catalog(), user, vhost)
        : Replies.noQueue(broker.catalog(), user, vhost, name);
  }

  private CompletableFuture<GetQueueResponse> showWithFlows(QueueDefinition queue, Call call) {
    return show(queue, call)
        .thenCombine(
            new Flows(services, call.user(), call.gathering()).ofQueue(queue),
            (shown, uses) -> shown.toBuilder().setUses(uses).build());
  }

  private CompletableFuture<GetQueueResponse> show(QueueDefinition queue, Call call) {
    CompletableFuture<Queue> figures = statsOf(queue, call.gathering()).thenApply(this::toMessage);
    Group group = queue.ref().replicated() ? services.groups().local(queue.ref().shard()) : null;
    CompletableFuture<Shard> shard =
        group == null
            ? CompletableFuture.completedFuture(Shard.getDefaultInstance())
            : services.groups().view(group, call.statsMs());
    return figures.thenCombine(
        shard,
        (found, view) -> {
          Queue.Builder shown = found.toBuilder();
          if (view.hasLeader()) {
            shown.setLeader(view.getLeader());
          }
          Map<String, Object> previous = queue.previousArguments();
          if (previous != null) {
            shown.setPreviousArguments(Structs.of(previous));
          }
          EffectiveSettings settings = services.policies().settingsFor(call.user());
          for (ExplainedSetting one : settings.of(queue, broker.defaultConsumerTimeoutMs())) {
            Protos.fill(one, shown.addSettingsBuilder());
          }
          for (UnusedSetting unused : settings.unusedIn(queue)) {
            Protos.fill(unused, shown.addSettingsWithoutEffectBuilder());
          }
          return GetQueueResponse.newBuilder()
              .setQueue(shown)
              .addAllReplicas(view.getReplicasList())
              .build();
        });
  }

  private Queue toMessage(QueueStatsCollector.Figures figures) {
    List<QueueProblem> problems = figures.problems(services.problems());
    QueueDefinition queue = figures.queue();
    Queue.Builder result =
        Queue.newBuilder()
            .setVhost(queue.vhost())
            .setName(queue.name())
            .setId(queue.ref().id())
            .setType(queue.type())
            .setDurable(queue.durable())
            .setExclusive(queue.exclusive())
            .setAutoDelete(queue.autoDelete())
            .setReplicated(queue.ref().replicated())
            .setPolicy(policy(queue, false))
            .setOperatorPolicy(policy(queue, true))
            .setStatsError(figures.problem())
            .setProblem(QueueProblem.describe(problems))
            .addAllProblemKinds(
                problems.stream().map(one -> one.kind().label()).distinct().toList())
            .setProblemSeverity(Objects.requireNonNullElse(QueueProblem.severityOf(problems), ""));
    if (queue.ref().replicated()) {
      QueuePlace place = broker.catalog().place(queue.ref().id()); // both of one moment
      QueueMove move = place == null ? null : place.move();
      result.setShard(place == null ? queue.ref().shard() : place.shard());
      if (move != null) {
        result.setMovingToShard(move.to());
      }
    }
    if (figures.leader() != null) {
      result.setLeader(figures.leader());
    }
    if (figures.stream() != null) {
      Protos.fill(figures.stream(), result.getStreamBuilder());
    }
    QueueStats counts = figures.stats();
    if (counts != null) {
      result
          .getStatsBuilder()
          .setReady(counts.ready())
          .setUnacked(counts.unacked())
          .setDelayed(counts.delayed())
          .setDeadLetters(counts.deadLetters())
          .setConsumers(counts.consumers())
          .setReceived(counts.received())
          .setBytes(counts.bytes())
          .setExpired(counts.dropped().expired())
          .setReplaced(counts.dropped().replaced())
          .setOverLength(counts.dropped().overLength())
          .setOverDeliveryLimit(counts.dropped().overDeliveryLimit())
          .setRefused(counts.dropped().refused())
          .setDeadLettered(counts.dropped().deadLettered());
      addAges(counts.ages(), result.setPaused(counts.isPaused()).getStatsBuilder());
    }
    return result.build();
  }

  private static void addAges(QueueAges ages, io.quorate.admin.v1.QueueStats.Builder stats) {
    if (ages.hasOldest()) {
      stats.setOldestMs(ages.oldestMs());
    }
    for (int i = 0; i < ages.counts().size(); i++) {
      var bucket = stats.addTimeInQueueBuilder().setMessages(ages.counts().get(i));
      if (i < QueueAges.BOUNDS_MS.size()) {
        bucket.setMaxMs(QueueAges.BOUNDS_MS.get(i));
      }
    }
  }

  private String policy(QueueDefinition queue, boolean operator) {
    PolicyDefinition policy = broker.catalog().policy(queue, operator);
    return policy == null ? "" : policy.name();
  }
}
