package io.quorate.admin.http;

import io.quorate.admin.Incomplete;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.diagnosis.Doctor;
import io.quorate.admin.service.flows.Flows;
import io.quorate.admin.service.map.Cartographer;
import io.quorate.admin.service.map.FlowMap;
import io.quorate.admin.service.stories.MessageSearch;
import io.quorate.admin.service.stories.Story.Stories;
import io.quorate.admin.v1.ListFindingsResponse;
import io.quorate.admin.v1.ListFlowsResponse;
import io.quorate.raftqueue.api.records.RecordSearch.Field;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Where messages went, who uses what, and what the cluster lacks for production. */
record DiagnosisResource(Services services) implements Routes.Resource {

  private static final Map<String, Field> FIELDS =
      Map.of(
          "id", Field.MESSAGE_ID,
          "correlation-id", Field.CORRELATION_ID,
          "routing-key", Field.ROUTING_KEY,
          "queue", Field.QUEUE);

  private static final String[] FLOW_FIELDS = {
    "flows", "has_more", "unroutable", "silent_nodes", Incomplete.FIELD
  };

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/quorate/v1/messages", Operation.FIND_MESSAGES, "tells what has become of messages")
        .query("id string", "correlation-id string", "routing-key string", "queue string")
        .query("vhost string", "since-ms integer", "until-ms integer", "limit integer")
        .oneLater(Stories.class, this::find);
    routes
        .get(
            "/quorate/v1/queues/:vhost/:queue/flows",
            Operation.LIST_FLOWS,
            "who fills a queue, and who consumes from it")
        .publishedAs("Uses", FLOW_FIELDS)
        .oneLater(
            ListFlowsResponse.class,
            call -> QueueResource.find(call, call.path("queue")).thenCompose(flows(call)::ofQueue));
    routes
        .get(
            "/quorate/v1/exchanges/:vhost/:exchange/flows",
            Operation.LIST_FLOWS,
            "who publishes to an exchange, where that goes, and its unroutable keys")
        .publishedAs("Uses", FLOW_FIELDS)
        .oneLater(
            ListFlowsResponse.class,
            call ->
                ExchangeResource.find(call)
                    .thenCompose(found -> flows(call).ofExchange(found.vhost(), found.name())));
    routes
        .get(
            "/quorate/v1/connections/:connection/flows",
            Operation.LIST_FLOWS,
            "what a connection publishes and consumes")
        .publishedAs("Uses", FLOW_FIELDS)
        .oneLater(
            ListFlowsResponse.class, call -> flows(call).ofConnection(call.path("connection")));
    routes
        .get(
            "/quorate/v1/vhosts/:vhost/map",
            Operation.GET_MAP,
            "how messages flow through a virtual host, or around one queue or exchange")
        .query("queue string", "exchange string")
        .oneLater(
            FlowMap.class,
            call ->
                new Cartographer(services, call.user(), call.vhost(), call.gathering())
                    .draw(call.query().get("queue"), call.query().get("exchange")));
    routes
        .get(
            "/quorate/v1/findings",
            Operation.LIST_FINDINGS,
            "where the cluster departs from the production checklist")
        .publishedAs("Examination")
        .oneLater(
            ListFindingsResponse.class,
            call -> new Doctor(services, call.user(), call.gathering()).examine());
  }

  private Flows flows(Call call) {
    return new Flows(services, call.user(), call.gathering());
  }

  private CompletableFuture<Stories> find(Call call) {
    Map<Field, String> texts = new EnumMap<>(Field.class);
    FIELDS.forEach(
        (name, field) -> {
          String text = call.query().get(name);
          if (text != null) {
            texts.put(field, text);
          }
        });
    return new MessageSearch(services, call.user(), call.gathering())
        .find(
            new MessageSearch.Query(
                texts,
                call.query("vhost"),
                call.wholeNumber("since-ms", 0),
                call.wholeNumber("until-ms", 0),
                call.wholeNumber("limit", 0)));
  }
}
