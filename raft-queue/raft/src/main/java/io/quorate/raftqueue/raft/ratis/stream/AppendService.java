package io.quorate.raftqueue.raft.ratis.stream;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.jspecify.annotations.Nullable;

/** Handles the requests that leaders send to this node on streams. */
public interface AppendService {

  /**
   * Appends entries to the log of a replica. Called on a network thread, one call at a time for
   * each stream, in the order of the requests.
   *
   * @throws IOException if the replica cannot append; the stream ends
   */
  CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
      throws IOException;

  /**
   * Returns the reply as it is to be sent. Called immediately before the reply is sent.
   *
   * @return null if it may not be sent now; the stream ends
   */
  @Nullable AppendEntriesReplyProto release(
      AppendEntriesRequestProto request, AppendEntriesReplyProto reply);

  /** Installs a chunk of a snapshot. May block. */
  InstallSnapshotReplyProto install(InstallSnapshotRequestProto request) throws IOException;
}
