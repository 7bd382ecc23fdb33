package io.quorate.admin.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.diagnosis.AuditLine;
import io.quorate.admin.service.diagnosis.ClusterAudit;
import io.quorate.admin.service.diagnosis.ClusterReport;
import io.quorate.admin.v1.DiagnosisServiceGrpc;
import io.quorate.admin.v1.GetReportRequest;
import io.quorate.admin.v1.GetReportResponse;
import io.quorate.admin.v1.ListAuditRequest;
import io.quorate.admin.v1.ListAuditResponse;

/** Reads the audit log of the cluster, and collects a report. */
final class DiagnosisServiceImpl extends DiagnosisServiceGrpc.DiagnosisServiceImplBase {

  private final Replies replies;
  private final Services services;

  DiagnosisServiceImpl(Replies replies, Services services) {
    this.replies = replies;
    this.services = services;
  }

  /** A node that hangs must leave time for the reply with the others. */
  private static long waitMs(Replies.Call call) {
    return call.callMs() / 3 * 2;
  }

  @Override
  public void listAudit(ListAuditRequest request, StreamObserver<ListAuditResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            new ClusterAudit(services)
                .find(request.getText(), request.getSinceMs(), request.getLimit(), waitMs(call))
                .thenApply(DiagnosisServiceImpl::toMessage));
  }

  private static ListAuditResponse toMessage(ClusterAudit.Result found) {
    ListAuditResponse.Builder response = ListAuditResponse.newBuilder().addAllGaps(found.gaps());
    for (AuditLine line : found.lines()) {
      response
          .addLinesBuilder()
          .setTimeMs(line.timeMs())
          .setNode(line.node())
          .setAction(line.action())
          .setEvent(line.event())
          .setOutcome(line.outcome())
          .setUser(line.user())
          .setPeer(line.peer())
          .setDetails(line.details());
    }
    return response.build();
  }

  @Override
  public void getReport(GetReportRequest request, StreamObserver<GetReportResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            new ClusterReport(services)
                .collect(waitMs(call))
                .thenApply(
                    report ->
                        GetReportResponse.newBuilder()
                            .setArchive(report.archive())
                            .addAllSilentNodes(report.silentNodes())
                            .build()));
  }
}
