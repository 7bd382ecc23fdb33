package io.quorate.admin.grpc;

import io.quorate.admin.Protos;
import io.quorate.admin.service.MigrationControl;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.MigrationServiceGrpc;
import io.quorate.admin.v1.StartMigrationRequest;
import io.quorate.admin.v1.StartMigrationResponse;
import io.quorate.raftqueue.api.admin.Migrations;
import java.util.concurrent.CompletableFuture;

/** Starts, shows and ends the move from a running RabbitMQ. */
record MigrationServiceImpl(Services services) implements Methods.Service {

  @Override
  public Methods bind(Replies replies) {
    return new Methods(MigrationServiceGrpc.getServiceDescriptor(), replies)
        .add(MigrationServiceGrpc.getStartMigrationMethod(), (request, call) -> start(request))
        .add(
            MigrationServiceGrpc.getGetMigrationMethod(),
            (request, call) -> new MigrationControl(services).status(call.gathering()))
        .add(
            MigrationServiceGrpc.getEndMigrationMethod(),
            (request, call) ->
                new MigrationControl(services)
                    .end(
                        request.getAbort(),
                        request.getForce(),
                        request.getNow(),
                        call.gathering().within(call.statsMs() / 2)));
  }

  private CompletableFuture<StartMigrationResponse> start(StartMigrationRequest request) {
    Migrations.Source source =
        new Migrations.Source(
            request.getUrlsList(),
            request.getAmqpUrlsList(),
            request.getUser(),
            request.getPassword(),
            request.getAcceptHarm(),
            request.getAmqp10Queues());
    return new MigrationControl(services)
        .start(source, request.getPlan(), request.getSkipRefused())
        .thenApply(
            started ->
                Protos.fill(started, StartMigrationResponse.newBuilder(), "report")
                    .setReport(DefinitionsServiceImpl.toMessage(started.report()))
                    .build());
  }
}
