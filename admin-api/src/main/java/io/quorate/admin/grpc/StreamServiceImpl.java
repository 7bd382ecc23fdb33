package io.quorate.admin.grpc;

import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.StreamOperations;
import io.quorate.admin.v1.StreamServiceGrpc;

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
        .add(
            StreamServiceGrpc.getTrimStreamMethod(),
            (request, call) ->
                stream(call, request.getVhost(), request.getStream())
                    .trim(request.getBefore(), request.getPlan()))
        .add(
            StreamServiceGrpc.getReplayStreamMethod(),
            (request, call) ->
                stream(call, request.getVhost(), request.getStream()).replay(request));
  }

  private StreamOperations stream(Call call, String givenVhost, String name) {
    String vhost = Replies.vhost(givenVhost);
    return services.stream(call.asClient(vhost), vhost, name);
  }
}
