package io.quorate.admin.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.StreamOperations;
import io.quorate.admin.v1.ListOffsetsRequest;
import io.quorate.admin.v1.ListOffsetsResponse;
import io.quorate.admin.v1.NamedConsumer;
import io.quorate.admin.v1.ReplayStreamRequest;
import io.quorate.admin.v1.ReplayStreamResponse;
import io.quorate.admin.v1.SetOffsetRequest;
import io.quorate.admin.v1.StreamServiceGrpc;
import io.quorate.admin.v1.StreamStats;
import io.quorate.admin.v1.TrimStreamRequest;
import io.quorate.admin.v1.TrimStreamResponse;
import java.util.Optional;

/** Offsets of streams; trims and replays them. */
final class StreamServiceImpl extends StreamServiceGrpc.StreamServiceImplBase {

  private final Replies replies;
  private final Services services;

  StreamServiceImpl(Replies replies, Services services) {
    this.replies = replies;
    this.services = services;
  }

  private StreamOperations stream(Replies.Call call, String givenVhost, String name) {
    String vhost = Replies.vhost(givenVhost);
    return services.stream(call.asClient(vhost), vhost, name);
  }

  @Override
  public void listOffsets(
      ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            stream(call, request.getVhost(), request.getStream())
                .tracking()
                .thenApplyAsync(
                    tracking ->
                        ListOffsetsResponse.newBuilder()
                            .setStream(toMessage(tracking.stats()))
                            .addAllConsumers(
                                StreamOperations.consumersOf(tracking).stream()
                                    .map(StreamServiceImpl::toMessage)
                                    .toList())
                            .build(),
                    services.executor()));
  }

  @Override
  public void setOffset(SetOffsetRequest request, StreamObserver<NamedConsumer> observer) {
    replies.replyWith(
        observer,
        call ->
            stream(call, request.getVhost(), request.getStream())
                .setOffset(request.getConsumer(), request.getPlace(), request.getPlan())
                .thenApply(StreamServiceImpl::toMessage));
  }

  @Override
  public void trimStream(TrimStreamRequest request, StreamObserver<TrimStreamResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            stream(call, request.getVhost(), request.getStream())
                .trim(request.getBefore(), request.getPlan())
                .thenApply(
                    range ->
                        TrimStreamResponse.newBuilder()
                            .setMessages(range.before() - range.from())
                            .setFirstOffset(range.before())
                            .build()));
  }

  @Override
  public void replayStream(
      ReplayStreamRequest request, StreamObserver<ReplayStreamResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            stream(call, request.getVhost(), request.getStream())
                .replay(
                    request.getFrom(), request.getBefore(), request.getQueue(), request.getPlan())
                .thenApply(
                    done ->
                        ReplayStreamResponse.newBuilder()
                            .setMessages(done.messages())
                            .setNextOffset(done.rest().from())
                            .setBeforeOffset(done.rest().before())
                            .build()));
  }

  static StreamStats toMessage(io.quorate.raftqueue.api.stream.StreamStats stats) {
    return StreamStats.newBuilder()
        .setFirstOffset(stats.firstOffset())
        .setNextOffset(stats.nextOffset())
        .setSegments(stats.segments())
        .setFirstTimeMs(stats.firstTimeMs())
        .setLastTimeMs(stats.lastTimeMs())
        .build();
  }

  private static NamedConsumer toMessage(StreamOperations.NamedConsumer consumer) {
    NamedConsumer.Builder message =
        NamedConsumer.newBuilder().setName(consumer.name()).setMembers(consumer.members());
    Optional.ofNullable(consumer.offset()).ifPresent(message::setOffset);
    Optional.ofNullable(consumer.lag()).ifPresent(message::setLag);
    return message.build();
  }
}
