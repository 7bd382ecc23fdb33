package io.quorate.admin.http;

import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.trash.RemovalPlans;
import io.quorate.admin.v1.DeleteExchangeResponse;
import io.quorate.admin.v1.DeleteQueueResponse;
import io.quorate.admin.v1.DeleteVhostResponse;
import io.quorate.admin.v1.PurgeQueueResponse;
import io.quorate.raftqueue.api.access.VhostOperations;
import java.util.concurrent.CompletableFuture;

/**
 * What a purge or a deletion would remove. These are routes of their own and no parameter of the
 * removal, because a node of an earlier release would ignore that parameter, and remove.
 */
record RemovalPlanResource(Services services) implements Routes.Resource {

  private static final String UNDONE = ", and whether that could be undone";

  @Override
  public void addTo(Routes routes) {
    String queue = "/quorate/v1/queues/:vhost/:queue";
    routes
        .get(queue + "/purge-plan", Operation.GET_QUEUE, "what a purge would remove" + UNDONE)
        .oneLater(
            PurgeQueueResponse.class,
            call ->
                checks(call).readableQueue(call.path("queue")).thenCompose(plans(call)::ofPurge));
    routes
        .get(queue + "/deletion-plan", Operation.GET_QUEUE, "what a deletion would remove" + UNDONE)
        .oneLater(
            DeleteQueueResponse.class,
            call ->
                checks(call)
                    .deletableQueue(call.path("queue"))
                    .thenApply(
                        found -> found.orElseThrow(() -> HttpError.notFound("queue_not_found")))
                    .thenCompose(plans(call)::ofDeletion));
    routes
        .get(
            "/quorate/v1/exchanges/:vhost/:exchange/deletion-plan",
            Operation.LIST_EXCHANGES,
            "what a deletion would remove" + UNDONE)
        .oneLater(DeleteExchangeResponse.class, this::planExchange);
    routes
        .get(
            "/quorate/v1/vhosts/:vhost/deletion-plan",
            Operation.PLAN_VHOST_DELETION,
            "what a deletion would remove" + UNDONE)
        .oneLater(DeleteVhostResponse.class, call -> plans(call).ofVhost(call.vhost()));
  }

  private CompletableFuture<DeleteExchangeResponse> planExchange(Call call) {
    String name = call.exchange("exchange");
    return checks(call)
        .deleteExchange(name, false)
        .thenApply(checked -> plans(call).ofExchange(call.vhost(), name));
  }

  /** These check the rights that the removal needs, and change nothing. */
  private VhostOperations checks(Call call) {
    return services.operations(Right.asClient(call.user(), call.vhost()), call.vhost(), true);
  }

  private RemovalPlans plans(Call call) {
    return new RemovalPlans(services, call.gathering());
  }
}
