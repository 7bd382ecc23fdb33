package io.quorate.admin.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.admin.service.MigrationControl;
import io.quorate.admin.service.MigrationView;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.EndMigrationRequest;
import io.quorate.admin.v1.GetMigrationRequest;
import io.quorate.admin.v1.MigratedQueue;
import io.quorate.admin.v1.Migration;
import io.quorate.admin.v1.MigrationServiceGrpc;
import io.quorate.admin.v1.MigrationSide;
import io.quorate.admin.v1.StartMigrationRequest;
import io.quorate.admin.v1.StartMigrationResponse;
import io.quorate.raftqueue.api.admin.Migrations;

/** Starts, shows and ends the move from a running RabbitMQ. */
final class MigrationServiceImpl extends MigrationServiceGrpc.MigrationServiceImplBase {

  private final Replies replies;
  private final MigrationControl control;

  MigrationServiceImpl(Replies replies, Services services) {
    this.replies = replies;
    this.control = new MigrationControl(services);
  }

  @Override
  public void startMigration(
      StartMigrationRequest request, StreamObserver<StartMigrationResponse> observer) {
    Migrations.Source source =
        new Migrations.Source(
            request.getUrlsList(),
            request.getAmqpUrlsList(),
            request.getUser(),
            request.getPassword(),
            request.getAcceptHarm(),
            request.getAmqp10Queues());
    replies.replyWith(
        observer,
        call ->
            control
                .start(source, request.getPlan(), request.getSkipRefused())
                .thenApply(
                    started ->
                        StartMigrationResponse.newBuilder()
                            .setReport(DefinitionsServiceImpl.toMessage(started.report()))
                            .addAllWarnings(started.warnings())
                            .addAllHarms(started.harms())
                            .build()));
  }

  @Override
  public void getMigration(GetMigrationRequest request, StreamObserver<Migration> observer) {
    replies.replyWith(
        observer,
        call -> control.status(call.statsMs()).thenApply(MigrationServiceImpl::toMessage));
  }

  @Override
  public void endMigration(EndMigrationRequest request, StreamObserver<Migration> observer) {
    replies.replyWith(
        observer,
        call ->
            control
                .end(request.getAbort(), request.getForce(), request.getNow(), call.statsMs() / 2)
                .thenApply(MigrationServiceImpl::toMessage));
  }

  private static Migration toMessage(MigrationView view) {
    Migration.Builder message =
        Migration.newBuilder()
            .setSource(view.source())
            .setPhase(view.phase())
            .setStartedAt(view.startedAt())
            .setReadAt(view.readAt())
            .addAllProblems(view.problems())
            .setRabbitmq(toMessage(view.rabbitmq()))
            .setQuorate(toMessage(view.quorate()))
            .addAllClients(view.clients());
    for (MigrationView.MigratedQueue queue : view.queues()) {
      MigratedQueue.Builder row =
          message
              .addQueuesBuilder()
              .setVhost(queue.vhost())
              .setName(queue.name())
              .setDirection(queue.direction())
              .setMoved(queue.moved())
              .setRabbitmq(toMessage(queue.rabbitmq()))
              .setQuorate(toMessage(queue.quorate()));
      if (queue.problem() != null) {
        row.setProblem(queue.problem());
      }
    }
    for (MigrationView.MigrationTally one : view.account()) {
      message
          .addAccountBuilder()
          .setVhost(one.vhost())
          .setName(one.name())
          .setTaken(one.taken())
          .setStored(one.stored())
          .setReturned(one.returned())
          .setLeft(one.left())
          .setDropped(one.dropped());
    }
    return message.build();
  }

  private static MigrationSide toMessage(MigrationView.MigrationSide side) {
    return MigrationSide.newBuilder()
        .setConnections(side.connections())
        .setConsumers(side.consumers())
        .setMessages(side.messages())
        .build();
  }
}
