package io.quorate.raftqueue.raft.ratis.internals;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.raft.NotProposedException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/** The requests that a replica makes to Ratis as its own client. Thread-safe. */
public final class RatisCalls {

  public interface Request {
    CompletableFuture<RaftClientReply> send() throws IOException;
  }

  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();

  public ClientId clientId() {
    return clientId;
  }

  public long next() {
    return calls.incrementAndGet();
  }

  /**
   * Submits a request on the current thread. {@link RaftServer#submitClientRequestAsync} would use
   * another thread and wait for it.
   */
  public CompletableFuture<RaftClientReply> submit(
      RaftServer.Division division, RaftClientRequest.Type type, Message message) {
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(clientId)
            .setServerId(division.getId())
            .setGroupId(division.getMemberId().getGroupId())
            .setCallId(next())
            .setType(type)
            .setMessage(message)
            .build();
    return send(
        () -> ((RaftClientAsynchronousProtocol) division).submitClientRequestAsync(request));
  }

  /** Ratis throws some failures and returns others. This returns all. */
  public static CompletableFuture<RaftClientReply> send(Request request) {
    try {
      return request.send();
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Sends a request. Fails with {@link NotProposedException} if it fails. */
  public static CompletableFuture<Void> confirmed(Request request) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    send(request)
        .whenComplete(
            (reply, failure) -> {
              if (failure == null && reply.isSuccess()) {
                result.complete(null);
              } else {
                result.completeExceptionally(
                    new NotProposedException(failureReason(reply, failure)));
              }
            });
    return result;
  }

  public static CompletableFuture<Void> notProposed(String reason) {
    return CompletableFuture.failedFuture(new NotProposedException(reason));
  }

  /** Returns the cause of a failed request in one line. Ratis's messages contain stack traces. */
  public static String failureReason(@Nullable RaftClientReply reply, @Nullable Throwable failure) {
    Throwable raw = failure != null || reply == null ? failure : reply.getException();
    return raw == null
        ? "the group is closing"
        : String.valueOf(RefusedException.cause(raw).getMessage()).lines().findFirst().orElse("");
  }
}
