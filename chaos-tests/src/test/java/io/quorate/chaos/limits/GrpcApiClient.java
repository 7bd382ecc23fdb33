package io.quorate.chaos.limits;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.quorate.admin.v1.ClientServiceGrpc;
import io.quorate.admin.v1.DefinitionsServiceGrpc;
import io.quorate.admin.v1.ExchangeServiceGrpc;
import io.quorate.admin.v1.GetMessagesRequest;
import io.quorate.admin.v1.ImportDefinitionsRequest;
import io.quorate.admin.v1.ListBindingsRequest;
import io.quorate.admin.v1.ListChannelsRequest;
import io.quorate.admin.v1.ListConnectionsRequest;
import io.quorate.admin.v1.ListConsumersRequest;
import io.quorate.admin.v1.MessageServiceGrpc;
import io.quorate.admin.v1.PeekMessagesRequest;
import io.quorate.admin.v1.PublishMessageRequest;
import io.quorate.admin.v1.ReleaseMode;
import java.io.IOException;
import java.util.List;

/** The admin API, which the command line uses. */
final class GrpcApiClient implements ApiClient {
  private static final int ROWS = 10_000;

  private final Site site;
  private final ManagedChannel channel;

  GrpcApiClient(Site site) {
    this.site = site;
    Metadata login = new Metadata();
    login.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), site.basicLogin());
    channel =
        NettyChannelBuilder.forTarget(site.cluster().admin(site.node()).address())
            .usePlaintext()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(login))
            .proxyDetector(target -> null)
            .maxInboundMessageSize(64 << 20)
            .disableRetry()
            .build();
  }

  /** Each call logs in. */
  @Override
  public void logIn() throws IOException {
    peek(1);
  }

  @Override
  public void publish(int count, int size) throws IOException {
    for (int i = 0; i < count; i++) {
      Ledger.Message message = site.ledger().newMessage(size, Site.QUEUE);
      var request =
          PublishMessageRequest.newBuilder()
              .setVhost(site.vhost())
              .setRoutingKey(Site.QUEUE)
              .setBody(wrap(message.body()));
      call(() -> MessageServiceGrpc.newBlockingStub(channel).publishMessage(request.build()));
      site.ledger().onConfirmed(message);
    }
  }

  private void peek(int count) throws IOException {
    var request =
        PeekMessagesRequest.newBuilder()
            .setVhost(site.vhost())
            .setQueue(Site.QUEUE)
            .setMaxMessages(count);
    call(() -> MessageServiceGrpc.newBlockingStub(channel).peekMessages(request.build()));
  }

  @Override
  public void read(int count) throws IOException {
    peek(count);
    var request =
        GetMessagesRequest.newBuilder()
            .setVhost(site.vhost())
            .setQueue(Site.QUEUE)
            .setMaxMessages(count)
            .setRelease(ReleaseMode.RELEASE_MODE_REQUEUE);
    call(() -> MessageServiceGrpc.newBlockingStub(channel).getMessages(request.build()));
  }

  @Override
  public void importDefinitions(Bytes json) throws IOException {
    var upload = DefinitionsServiceGrpc.newBlockingV2Stub(channel).importDefinitions();
    try {
      for (Bytes part : json.split(256 << 10)) {
        upload.write(
            ImportDefinitionsRequest.newBuilder()
                .setVhost(site.vhost())
                .setData(wrap(part))
                .build());
      }
      upload.halfClose();
      while (upload.hasNext()) {
        List<String> refused = upload.read().getReport().getRefusedList();
        if (!refused.isEmpty()) {
          throw new Refusal(refused.get(0));
        }
      }
      site.ledger().onAnswer();
    } catch (StatusException e) {
      throw failure(e.getStatus());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
  }

  @Override
  public void list() throws IOException {
    var clients = ClientServiceGrpc.newBlockingStub(channel);
    call(
        () ->
            clients.listConnections(ListConnectionsRequest.newBuilder().setMaxItems(ROWS).build()));
    call(() -> clients.listChannels(ListChannelsRequest.newBuilder().setMaxItems(ROWS).build()));
    call(() -> clients.listConsumers(ListConsumersRequest.newBuilder().setMaxItems(ROWS).build()));
    call(
        () ->
            ExchangeServiceGrpc.newBlockingStub(channel)
                .listBindings(
                    ListBindingsRequest.newBuilder()
                        .setVhost(site.vhost())
                        .setMaxItems(ROWS)
                        .build()));
  }

  private static ByteString wrap(Bytes bytes) {
    return ByteString.copyFrom(
        bytes.parts().stream().map(UnsafeByteOperations::unsafeWrap).toList());
  }

  private void call(Runnable call) throws IOException {
    try {
      call.run();
      site.ledger().onAnswer();
    } catch (StatusRuntimeException e) {
      throw failure(e.getStatus());
    }
  }

  /** At its limit of connections, the API closes the oldest, which gRPC reports in several ways. */
  private static IOException failure(Status status) {
    String text = status.getCode() + ": " + status.getDescription();
    boolean isDefect = status.getCode() == Status.Code.INTERNAL && status.getCause() == null;
    return isDefect ? new IOException(text) : new Refusal(text);
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
