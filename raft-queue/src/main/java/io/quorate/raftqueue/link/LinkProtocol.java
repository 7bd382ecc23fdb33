package io.quorate.raftqueue.link;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.quorate.link.v1.JoinReply;
import io.quorate.link.v1.JoinRequest;
import io.quorate.link.v1.ToNode;
import io.quorate.link.v1.ToShard;
import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.link.route.NodeTls;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.jspecify.annotations.Nullable;

/**
 * What nodes send to each other: the kinds of messages on links ({@link LinkStream}), and the gRPC
 * method {@code quorate.link.v1.Link/Join} for nodes that are no members yet.
 */
final class LinkProtocol {

  static final String SERVICE = "quorate.link.v1.Link";

  static final MethodDescriptor<JoinRequest, JoinReply> JOIN =
      MethodDescriptor.<JoinRequest, JoinReply>newBuilder()
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Join"))
          .setRequestMarshaller(new ProtoMarshaller<>(JoinRequest.parser()))
          .setResponseMarshaller(new ProtoMarshaller<>(JoinReply.parser()))
          .build();

  private LinkProtocol() {}

  /** A channel to the Raft port of another node. A proxy for the issuer of tokens is not for it. */
  static NettyChannelBuilder channel(String host, int port, @Nullable ClusterKey key) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(host, port).proxyDetector(any -> null);
    return key == null ? builder.usePlaintext() : builder.sslContext(NodeTls.client(key));
  }

  /**
   * Whether this release knows the kinds of a message and its operations. A later release sends
   * others only at a level that this one does not support, so they are a defect.
   */
  static boolean isKnown(ToNode message) {
    return message.getKindCase() != ToNode.KindCase.KIND_NOT_SET
        && (!message.hasToShard() || isKnown(message.getToShard()));
  }

  private static boolean isKnown(ToShard message) {
    for (Operation operation : message.getWork().getOperationsList()) {
      if (operation.getKindCase() == Operation.KindCase.KIND_NOT_SET) {
        return false; // all replicas would fail to apply it
      }
    }
    return message.getKindCase() != ToShard.KindCase.KIND_NOT_SET;
  }

  private static final class ProtoMarshaller<M extends MessageLite>
      implements MethodDescriptor.Marshaller<M> {
    private final Parser<M> parser;

    ProtoMarshaller(Parser<M> parser) {
      this.parser = parser;
    }

    @Override
    public InputStream stream(M message) {
      return new ByteArrayInputStream(message.toByteArray());
    }

    @Override
    public M parse(InputStream stream) {
      try {
        return parser.parseFrom(stream);
      } catch (IOException e) {
        throw Status.INTERNAL
            .withDescription("invalid link message")
            .withCause(e)
            .asRuntimeException();
      }
    }
  }
}
