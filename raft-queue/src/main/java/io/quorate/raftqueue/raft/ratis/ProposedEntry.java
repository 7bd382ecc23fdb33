package io.quorate.raftqueue.raft.ratis;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * An entry that this replica has proposed. Ratis passes it from the proposal to the application of
 * the entry.
 *
 * @param context see {@link io.quorate.raftqueue.raft.RaftGroup#propose}
 * @param epoch epoch of {@link Leadership} in which the entry was proposed
 * @param applied the result of the proposal
 * @param isRegistered whether Ratis knows the request. If the entry were applied before, Ratis
 *     would keep the request for the rest of the term
 */
record ProposedEntry(
    ByteString bytes,
    @Nullable Object context,
    long epoch,
    CompletableFuture<Void> applied,
    AtomicBoolean isRegistered)
    implements Message {

  static ProposedEntry of(byte[] bytes, @Nullable Object context, long epoch) {
    return new ProposedEntry(
        UnsafeByteOperations.unsafeWrap(bytes),
        context,
        epoch,
        new CompletableFuture<>(),
        new AtomicBoolean());
  }

  @Override
  public ByteString getContent() {
    return bytes;
  }

  @Override
  public String toString() {
    return bytes.size() + " bytes";
  }
}
