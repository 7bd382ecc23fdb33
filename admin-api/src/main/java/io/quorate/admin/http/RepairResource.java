package io.quorate.admin.http;

import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.QueueRepairs;
import io.quorate.admin.service.QueueRepairs.RepairView;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.message.Repair;
import io.quorate.raftqueue.api.message.Selector;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Pauses queues, by LavinMQ's routes, and deletes, moves or retries their messages. */
record RepairResource(Services services) implements Routes.Resource {

  @Override
  public void addTo(Routes routes) {
    routes
        .put(
            "/queues/:vhost/:queue/pause", Operation.PAUSE_QUEUE, "stops the deliveries of a queue")
        .done(call -> repairs(call).setPaused(true));
    routes
        .put(
            "/queues/:vhost/:queue/resume",
            Operation.PAUSE_QUEUE,
            "lets a paused queue deliver again")
        .done(call -> repairs(call).setPaused(false));
    add(
        routes,
        Repair.Action.DELETE,
        "deletes ready and delayed messages",
        "forever boolean?",
        "deletion_ms integer?");
    add(routes, Repair.Action.MOVE, "moves ready and delayed messages to a queue", "to string");
    add(routes, Repair.Action.RETRY, "moves dead letters to the queues that have dropped them");
  }

  private void add(Routes routes, Repair.Action action, String summary, String... fields) {
    routes
        .post(
            "/quorate/v1/queues/:vhost/:queue/messages/" + action.label(),
            Operation.REPAIR_MESSAGES,
            summary)
        .body(fields)
        .body("positions array?", "all boolean?", "plan boolean?")
        .body(Selectors.declared("string?"))
        .body("from_position integer?", "last_position integer?")
        .oneLater(RepairView.class, call -> repair(call, action));
  }

  private CompletableFuture<RepairView> repair(Call call, Repair.Action action) {
    JsonItem body = call.body();
    QueueRepairs repairs = repairs(call);
    Selector selector = Selectors.inBody(body);
    Repair repair =
        new Repair(
            action,
            body.text("to", ""),
            positions(body),
            repairs.isForAll(body.flag("all", false), selector),
            selector,
            body.longInteger("from_position", 0),
            body.longInteger("last_position", 0),
            body.flag("plan", false),
            repairs.deletion(
                action, body.longInteger("deletion_ms", 0), body.flag("forever", false)));
    return repairs.repair(repair, call.isAwaited(), call.statsMs());
  }

  private static List<Long> positions(JsonItem body) {
    Object given = body.has("positions") ? body.table().get("positions") : List.of();
    if (given instanceof List<?> list && list.stream().allMatch(Long.class::isInstance)) {
      return list.stream().map(Long.class::cast).toList();
    }
    throw HttpError.badRequest(
        "invalid 'positions': expected an array of integers, got "
            + JsonItem.shortened(body.json().get("positions")));
  }

  private QueueRepairs repairs(Call call) {
    return new QueueRepairs(services, call.user(), call.vhost(), call.path("queue"));
  }
}
