package io.quorate.admin.grpc;

import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.StreamOperations;
import io.quorate.admin.service.trash.Undo;
import io.quorate.admin.v1.StreamServiceGrpc;
import io.quorate.admin.v1.TrimStreamRequest;
import io.quorate.admin.v1.TrimStreamResponse;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.concurrent.CompletableFuture;

/** Offsets of streams; trims and replays them. */
record StreamServiceImpl(Services services) implements Methods.Service {

  @Override
  public Methods bind(Replies replies) {
    return new Methods(StreamServiceGrpc.getServiceDescriptor(), replies)
        .add(
            StreamServiceGrpc.getListOffsetsMethod(),
            (request, call) -> stream(call, request.getVhost(), request.getStream()).offsets())
        .add(
            StreamServiceGrpc.getSetOffsetMethod(),
            (request, call) ->
                stream(call, request.getVhost(), request.getStream())
                    .setOffset(request.getConsumer(), request.getPlace(), request.getPlan()))
        .add(StreamServiceGrpc.getTrimStreamMethod(), this::trim)
        .add(
            StreamServiceGrpc.getReplayStreamMethod(),
            (request, call) ->
                stream(call, request.getVhost(), request.getStream()).replay(request));
  }

  private CompletableFuture<TrimStreamResponse> trim(TrimStreamRequest request, Call call) {
    Broker broker = services.broker();
    String vhost = Replies.vhost(request.getVhost());
    return stream(call, vhost, request.getStream())
        .trim(request.getBefore(), request.getPlan(), request.getForever())
        .thenCompose(
            trimmed -> {
              QueueDefinition kept =
                  request.getForever() ? null : broker.catalog().queue(vhost, request.getStream());
              return Undo.ofTrim(
                      broker, kept, trimmed.getMessages(), request.getPlan(), call.statsMs())
                  .thenApply(undo -> trimmed.toBuilder().setUndo(undo).build());
            });
  }

  private StreamOperations stream(Call call, String givenVhost, String name) {
    String vhost = Replies.vhost(givenVhost);
    return services.stream(call.asClient(vhost), vhost, name);
  }
}
