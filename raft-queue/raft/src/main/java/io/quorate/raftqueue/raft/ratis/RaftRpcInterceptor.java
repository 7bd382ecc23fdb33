package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.raft.ratis.group.GroupRegistry;
import io.quorate.raftqueue.raft.ratis.group.RatisGroup;
import io.quorate.raftqueue.raft.ratis.lease.TransferFlag;
import io.quorate.raftqueue.raft.ratis.peers.RaftIdentity;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.Executor;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Intercepts the gRPC calls on the Raft port.
 *
 * <ul>
 *   <li>A request that is meant for another node is refused, see {@link RaftIdentity}.
 *   <li>The {@code Admission} of the group may refuse a request.
 *   <li>A vote is durable, with its directory entry, before its reply is sent.
 *   <li>Votes are sent only if the {@code VoteGuard} of the group permits it. A replica that joins
 *       does not vote before it has a part of the log: its node may have lost its disk.
 *   <li>{@link UnknownCandidates} can grant a vote that Ratis has refused.
 *   <li>Ratis's client and admin services are disabled, because Quorate does not use them.
 * </ul>
 */
final class RaftRpcInterceptor implements ServerInterceptor {
  private static final Set<String> DISABLED_SERVICES =
      Set.of("ratis.grpc.RaftClientProtocolService", "ratis.grpc.AdminProtocolService");
  private static final String SERVER_SERVICE = "ratis.grpc.RaftServerProtocolService";
  private static final String LINK_SERVICE = "quorate.link.v1.Link";

  private final GroupRegistry groups;
  private final RaftIdentity identity;

  RaftRpcInterceptor(GroupRegistry groups, RaftIdentity identity) {
    this.groups = groups;
    this.identity = identity;
  }

  /**
   * Returns the executor for a call; null for gRPC's default executor. Link messages are only
   * queued for an event loop, so they are handled on the network thread. Votes may wait for the
   * disk.
   */
  static <Q, R> @Nullable Executor executorFor(ServerCall<Q, R> call, Metadata metadata) {
    return LINK_SERVICE.equals(call.getMethodDescriptor().getServiceName()) ? Runnable::run : null;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String service = call.getMethodDescriptor().getServiceName();
    if (service != null && DISABLED_SERVICES.contains(service)) {
      call.close(
          Status.PERMISSION_DENIED.withDescription("service disabled; use the admin API"),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    if (!SERVER_SERVICE.equals(service)) {
      return next.startCall(call, headers);
    }
    GuardedCall<Q, R> guarded = new GuardedCall<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(guarded, headers)) {
      private @Nullable RatisGroup askedToStand;

      @Override
      public void onMessage(Q message) {
        Status refusal = findRefusal(message);
        if (refusal != null) {
          guarded.abort(refusal);
          return;
        }
        if (message instanceof RequestVoteRequestProto request) {
          guarded.voteRequest = request;
          RatisGroup group = groups.find(request.getServerRequest().getRaftGroupId());
          if (group != null && !request.getPreVote()) {
            group
                .election()
                .onVoteRequest(
                    RatisGroup.sender(request.getServerRequest()), request.getCandidateTerm());
          }
        } else if (message instanceof StartLeaderElectionRequestProto request) {
          RatisGroup group = groups.find(request.getServerRequest().getRaftGroupId());
          if (group != null) {
            group.handoff().recordRequest(request.getLeaderLastEntry().getTerm());
            askedToStand = group;
          }
        }
        super.onMessage(message);
      }

      /** gRPC gives the request to Ratis in this call. */
      @Override
      public void onHalfClose() {
        if (askedToStand == null) {
          super.onHalfClose();
        } else {
          askedToStand.voting().stand(super::onHalfClose);
        }
      }
    };
  }

  /** Returns why Ratis must not see a request, or null. */
  private @Nullable Status findRefusal(Object message) {
    RaftRpcRequestProto header = header(message);
    if (header == null) {
      return Status.PERMISSION_DENIED.withDescription(
          "call disabled; entries and snapshots are sent on streams");
    }
    String wrongReceiver = identity.findWrongReceiver(header);
    if (wrongReceiver != null) {
      // With this status the sender reconnects, and resolves the name again.
      return Status.UNAVAILABLE.withDescription(wrongReceiver);
    }
    RatisGroup group = groups.find(header.getRaftGroupId());
    String refusal =
        groups.refuses(header)
            ? "the sender was removed from the cluster"
            : refusal(group, message);
    return refusal == null ? null : Status.ABORTED.withDescription(refusal);
  }

  private static @Nullable String refusal(@Nullable RatisGroup group, Object message) {
    if (group == null) {
      return null; // Ratis names the unknown group
    }
    if (message instanceof RequestVoteRequestProto request) {
      return group.admission().ofVote(request);
    }
    return message instanceof ReadIndexRequestProto
        ? group.admission().ofRead()
        : group.admission().ofHandover();
  }

  /** Returns the header of a request; null for a request that no node sends by gRPC. */
  private static @Nullable RaftRpcRequestProto header(Object message) {
    if (message instanceof RequestVoteRequestProto request) {
      return request.getServerRequest();
    }
    if (message instanceof StartLeaderElectionRequestProto request) {
      return request.getServerRequest();
    }
    return message instanceof ReadIndexRequestProto request ? request.getServerRequest() : null;
  }

  private final class GuardedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    /** Null if the call requests no vote or pre-vote. */
    private volatile @Nullable RequestVoteRequestProto voteRequest;

    /** This class has closed the call. Further replies from Ratis are ignored. */
    private volatile boolean aborted;

    GuardedCall(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    @SuppressWarnings("unchecked") // a vote replaces a vote
    public void sendMessage(R reply) {
      if (aborted) {
        return;
      }
      R sent = reply instanceof RequestVoteReplyProto vote ? (R) release(vote) : reply;
      if (sent == null) {
        // The call fails at the candidate, which counts no vote from this replica.
        abort(
            Status.ABORTED.withDescription("the replica is bound to another leader or candidate"));
      } else {
        super.sendMessage(sent);
      }
    }

    private void abort(Status status) {
      if (!aborted) {
        aborted = true;
        super.close(status, new Metadata());
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!aborted) {
        super.close(status, trailers);
      }
    }

    /** Returns the answer that the candidate gets; null for none. */
    private @Nullable RequestVoteReplyProto release(RequestVoteReplyProto ofRatis) {
      RequestVoteRequestProto request = voteRequest;
      RatisGroup group =
          request == null ? null : groups.find(request.getServerRequest().getRaftGroupId());
      if (request == null || group == null) {
        return ofRatis;
      }
      try {
        RequestVoteReplyProto reply = UnknownCandidates.reconsider(group, request, ofRatis);
        return maySend(group, request, reply) ? reply : null;
      } catch (IOException e) {
        group.reportLogFailure(e);
        return null;
      }
    }

    private boolean maySend(
        RatisGroup group, RequestVoteRequestProto request, RequestVoteReplyProto reply)
        throws IOException {
      int candidate = RatisGroup.sender(request.getServerRequest());
      if (request.getPreVote()) {
        return !reply.getServerReply().getSuccess()
            || group
                .election()
                .grantPreVote(
                    candidate,
                    TermIndex.valueOf(request.getCandidateLastEntry())
                            .compareTo(TermIndex.valueOf(reply.getLastEntry()))
                        > 0);
      }
      group.forceLogDirectory();
      group
          .election()
          .onVote(candidate, request.getCandidateTerm(), reply.getServerReply().getSuccess());
      return !reply.getServerReply().getSuccess()
          || (group.members().areKnown()
              && group.admission().ofVote(request) == null
              && group
                  .voting()
                  .guard()
                  .mayVote(
                      request.getCandidateTerm(), TransferFlag.isSet(request), System.nanoTime()));
    }
  }
}
