package io.quorate.raftqueue.raft.ratis.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.TestCluster;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import io.quorate.raftqueue.raft.ratis.stream.LeaderStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Found by the chaos suite, seed 6002: after a partition the leader's new stream appended entries
 * while another thread still appended entries of the old stream. Ratis's log threw "Already running
 * a method".
 */
@Tag("raft")
class AppendsTakeTurnsTest {

  private static final int STREAMS = 4;
  private static final int ENTRIES = 4_000;
  private static final int ENTRIES_PER_APPEND = 4;
  private static final long TERM = 1_000;

  /** The call numbers of the replies on a stream, and a text for its end. */
  private static final class Replies implements LeaderStream.Listener {
    final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

    @Override
    public void onReply(LeaderStream stream, AppendEntriesReplyProto reply) {
      received.add(reply.getServerReply().getCallId());
    }

    @Override
    public void onReply(LeaderStream stream, InstallSnapshotReplyProto reply) {
      received.add("a reply to a snapshot");
    }

    @Override
    public void onEnd(LeaderStream stream, IOException cause) {
      received.add("the stream ended: " + cause.getMessage());
    }
  }

  @TempDir Path directory;

  @Test
  void severalStreamsOfALeaderAppendConcurrently() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      TestCluster.Member follower = cluster.start(1);
      int port = cluster.config(1).self().port();
      RatisGroup group = (RatisGroup) follower.group();
      InetSocketAddress address = new InetSocketAddress("127.0.0.1", port);
      List<Replies> answers = new ArrayList<>();
      List<LeaderStream> streams = new ArrayList<>();
      for (int i = 0; i < STREAMS; i++) {
        answers.add(new Replies());
        streams.add(LeaderStream.open(address, null, "old and new", answers.get(i)));
      }

      for (long first = 0; first < ENTRIES; first += ENTRIES_PER_APPEND) {
        AppendEntriesRequestProto request = append(group, first);
        for (LeaderStream stream : streams) {
          stream.send(request);
        }
        int replied = 0;
        for (int i = 0; i < STREAMS; i++) {
          Object reply = answers.get(i).received.poll(20, TimeUnit.SECONDS);
          if (reply instanceof String end) {
            // The thread that had the turn got no processor. A leader opens a new stream then.
            assertThat(end).contains("append of another stream not complete");
            answers.set(i, new Replies());
            streams.set(i, LeaderStream.open(address, null, "new", answers.get(i))).close();
          } else {
            assertThat(reply).isEqualTo(first);
            replied++;
          }
        }
        assertThat(replied).isPositive();
      }
      streams.forEach(LeaderStream::close);
    }
  }

  private static AppendEntriesRequestProto append(RatisGroup group, long first) {
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRequestorId(PeerIds.peerId(2).toByteString())
                    .setReplyId(PeerIds.peerId(1).toByteString())
                    .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group.groupId()))
                    .setCallId(first))
            .setLeaderTerm(TERM)
            .setLeaderCommit(-1);
    if (first > 0) {
      request.setPreviousLog(TermIndexProto.newBuilder().setTerm(TERM).setIndex(first - 1));
    }
    for (long index = first; index < first + ENTRIES_PER_APPEND; index++) {
      request.addEntries(
          LogEntryProto.newBuilder()
              .setTerm(TERM)
              .setIndex(index)
              .setStateMachineLogEntry(
                  StateMachineLogEntryProto.newBuilder()
                      .setClientId(
                          ByteString.copyFrom(new byte[15])
                              .concat(ByteString.copyFrom(new byte[] {1})))
                      .setLogData(ByteString.copyFromUtf8("entry " + index))));
    }
    return request.build();
  }
}
