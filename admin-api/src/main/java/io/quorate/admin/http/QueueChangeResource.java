package io.quorate.admin.http;

import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.definitions.QueueItem;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.impact.PolicyImpact;
import io.quorate.admin.service.impact.QueueChange;
import io.quorate.admin.v1.ChangeQueueResponse;
import java.util.concurrent.CompletableFuture;

/** Gives a queue other arguments. RabbitMQ's PUT of a queue stays a declaration. */
record QueueChangeResource(Services services) implements Routes.Resource {

  @Override
  public void addTo(Routes routes) {
    routes
        .post(
            "/quorate/v1/queues/:vhost/:queue/change",
            Operation.CHANGE_QUEUE,
            "gives a queue other arguments while clients use it, and says what that removes")
        .query("dry_run boolean")
        .body("arguments object?", "remove_arguments array?", "strict boolean?")
        .oneLater(ChangeQueueResponse.class, this::change);
  }

  private CompletableFuture<ChangeQueueResponse> change(Call call) {
    JsonItem body = call.body();
    return new QueueChange(
            call.vhost(),
            call.path("queue"),
            QueueItem.of(body, call::warn).arguments(),
            body.texts("remove_arguments"),
            body.flag("strict", false))
        .make(services, call.user(), new PolicyImpact(services, call.user(), call.flag("dry_run")));
  }
}
