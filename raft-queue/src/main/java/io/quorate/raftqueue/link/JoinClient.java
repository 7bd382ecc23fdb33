package io.quorate.raftqueue.link;

import io.quorate.link.v1.JoinReply;
import io.quorate.link.v1.JoinRequest;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.link.route.NodeTls;
import io.quorate.raftqueue.tls.ClusterKey;
import java.net.ConnectException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.jspecify.annotations.Nullable;

/** Asks a member of a cluster to make another node a member. */
public final class JoinClient {

  private static final long TIMEOUT_S = 10;

  private JoinClient() {}

  /**
   * Sends a request and waits for the reply, for 10 s at most.
   *
   * @throws RefusedException PRECONDITION_FAILED if the node cannot join; UNAVAILABLE if it may ask
   *     again, or another member
   */
  public static JoinReply join(
      String host, int port, @Nullable ClusterKey key, JoinRequest request) {
    ManagedChannel channel = LinkProtocol.channel(host, port, key).build();
    try {
      return ClientCalls.blockingUnaryCall(
          channel,
          LinkProtocol.JOIN,
          CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_S, TimeUnit.SECONDS),
          request);
    } catch (StatusRuntimeException e) {
      boolean isFinal = e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION;
      throw new RefusedException(
          isFinal ? Reason.PRECONDITION_FAILED : Reason.UNAVAILABLE, explain(e, key));
    } finally {
      channel.shutdownNow();
    }
  }

  private static String explain(StatusRuntimeException failure, @Nullable ClusterKey key) {
    String wrongKey = NodeTls.findWrongKey(failure);
    if (wrongKey != null) {
      return wrongKey;
    }
    if (failure.getCause() instanceof ConnectException) {
      return "nothing listens there. That node must run, with bind.host and with cluster.address or cluster.nodes";
    }
    String text = String.valueOf(failure.getStatus().getDescription());
    return key == null && text.contains("closed")
        ? text + ". If that node has a cluster.key, this one needs it too"
        : text;
  }
}
