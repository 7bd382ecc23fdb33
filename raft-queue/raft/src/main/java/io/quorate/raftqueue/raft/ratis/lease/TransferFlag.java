package io.quorate.raftqueue.raft.ratis.lease;

import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;

/**
 * A flag in vote requests: the leader itself asked the candidate to start the election, to transfer
 * its leadership. Stored in a field that Ratis does not use in vote requests.
 */
public final class TransferFlag {
  private TransferFlag() {}

  public static RequestVoteRequestProto set(RequestVoteRequestProto request) {
    RequestVoteRequestProto.Builder flagged = request.toBuilder();
    flagged.getServerRequestBuilder().setToLeader(true);
    return flagged.build();
  }

  public static boolean isSet(RequestVoteRequestProto request) {
    return request.getServerRequest().getToLeader();
  }
}
