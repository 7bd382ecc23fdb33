package io.quorate.raftqueue.raft.ratis.apply;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * An entry that this replica has proposed. Ratis passes it from the proposal to the application of
 * the entry.
 */
public final class ProposedEntry implements Message {
  private final ByteString bytes;
  private final @Nullable Object context;
  private final long epoch;
  private final CompletableFuture<Void> applied = new CompletableFuture<>();
  private volatile boolean isRegistered;

  /**
   * @param context see {@link io.quorate.raftqueue.raft.RaftGroup#propose}
   * @param epoch epoch of {@link Leadership} in which the entry was proposed
   */
  public ProposedEntry(byte[] bytes, @Nullable Object context, long epoch) {
    this.bytes = UnsafeByteOperations.unsafeWrap(bytes);
    this.context = context;
    this.epoch = epoch;
  }

  @Override
  public ByteString getContent() {
    return bytes;
  }

  @Nullable Object context() {
    return context;
  }

  long epoch() {
    return epoch;
  }

  /** The result of the proposal. */
  public CompletableFuture<Void> applied() {
    return applied;
  }

  /**
   * Whether Ratis knows the request. If the entry were applied before, Ratis would keep the request
   * for the rest of the term.
   */
  boolean isRegistered() {
    return isRegistered;
  }

  public void setRegistered(boolean isRegistered) {
    this.isRegistered = isRegistered;
  }

  @Override
  public String toString() {
    return bytes.size() + " bytes";
  }
}
