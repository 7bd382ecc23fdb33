package io.quorate.admin.grpc;

import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.diagnosis.ClusterAudit;
import io.quorate.admin.service.diagnosis.ClusterReport;
import io.quorate.admin.service.diagnosis.Doctor;
import io.quorate.admin.service.diagnosis.ProblemGroups;
import io.quorate.admin.service.flows.Flows;
import io.quorate.admin.service.map.Cartographer;
import io.quorate.admin.service.stories.MessageSearch;
import io.quorate.admin.v1.DiagnosisServiceGrpc;
import io.quorate.admin.v1.FindMessagesRequest;
import io.quorate.admin.v1.ListFlowsRequest;
import io.quorate.admin.v1.ListFlowsResponse;
import io.quorate.raftqueue.api.records.RecordSearch.Field;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Reads what the nodes have recorded and counted, and collects a report. */
record DiagnosisServiceImpl(Services services) implements Methods.Service {

  @Override
  public Methods bind(Replies replies) {
    return new Methods(DiagnosisServiceGrpc.getServiceDescriptor(), replies)
        .add(
            DiagnosisServiceGrpc.getListAuditMethod(),
            (request, call) ->
                new ClusterAudit(services)
                    .find(
                        request.getText(), request.getSinceMs(), request.getLimit(), patient(call)))
        .addCopying(
            DiagnosisServiceGrpc.getFindMessagesMethod(),
            (request, call) ->
                new MessageSearch(services, call.user(), call.gathering()).find(queryOf(request)))
        .add(
            DiagnosisServiceGrpc.getListQueueProblemsMethod(),
            (request, call) ->
                ProblemGroups.of(services.queuesVisibleTo(call.user()), services, call.gathering()))
        .add(DiagnosisServiceGrpc.getListFlowsMethod(), this::listFlows)
        .addCopying(
            DiagnosisServiceGrpc.getGetMapMethod(),
            (request, call) ->
                new Cartographer(
                        services, call.user(), Replies.vhost(request.getVhost()), call.gathering())
                    .draw(
                        request.hasQueue() ? request.getQueue() : null,
                        request.hasExchange() ? request.getExchange() : null))
        .add(
            DiagnosisServiceGrpc.getListFindingsMethod(),
            (request, call) -> new Doctor(services, call.user(), patient(call)).examine())
        .add(
            DiagnosisServiceGrpc.getGetReportMethod(),
            (request, call) -> new ClusterReport(services).collect(patient(call)));
  }

  /** A node that hangs must leave time for the reply with the others. */
  private static Gathering patient(Call call) {
    return call.gathering().within(call.callMs() / 3 * 2);
  }

  private static MessageSearch.Query queryOf(FindMessagesRequest request) {
    Map<Field, String> texts =
        switch (request.getKnownCase()) {
          case MESSAGE_ID -> Map.of(Field.MESSAGE_ID, request.getMessageId());
          case CORRELATION_ID -> Map.of(Field.CORRELATION_ID, request.getCorrelationId());
          case ROUTING_KEY -> Map.of(Field.ROUTING_KEY, request.getRoutingKey());
          case QUEUE -> Map.of(Field.QUEUE, request.getQueue());
          case KNOWN_NOT_SET -> Map.of();
        };
    return new MessageSearch.Query(
        texts, request.getVhost(), request.getSinceMs(), request.getUntilMs(), request.getLimit());
  }

  private CompletableFuture<ListFlowsResponse> listFlows(ListFlowsRequest request, Call call) {
    Flows flows = new Flows(services, call.user(), call.gathering());
    return switch (request.getSubjectCase()) {
      case EXCHANGE -> flows.ofExchange(Replies.vhost(request.getVhost()), request.getExchange());
      case CONNECTION -> flows.ofConnection(request.getConnection());
      case SUBJECT_NOT_SET ->
          throw Replies.invalid("missing subject: expected an exchange or a connection");
    };
  }
}
