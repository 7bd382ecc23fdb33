package io.quorate.stomp;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends receipts in the order of their frames. A receipt thus tells that the broker has answered
 * all earlier messages too, which clients expect of the receipt for DISCONNECT.
 */
final class Receipts {

  private static final int ENTRY_BYTES = 64;

  /** A frame that the broker has not finished, or whose receipt waits for an earlier one. */
  final class Pending {
    private final @Nullable String id;
    private final long bytes;
    private boolean isDone;
    private @Nullable String refusal;

    private Pending(@Nullable String id, long bytes) {
      this.id = id;
      this.bytes = bytes;
    }

    void finish(boolean isAccepted) {
      isDone = true;
      refusal = isAccepted ? null : Outcome.WHY_REJECTED;
      sendFinished();
    }

    void refuse(String why) {
      isDone = true;
      refusal = why;
      sendFinished();
    }
  }

  private final StompConnection connection;
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();
  private @Nullable CompletableFuture<Boolean> drained;

  Receipts(StompConnection connection) {
    this.connection = connection;
  }

  /**
   * @param id null if the client wants no receipt
   * @param messageBytes count against the connection's limit of unconfirmed bytes until its turn
   */
  Pending begin(@Nullable String id, long messageBytes) {
    Pending one = new Pending(id, messageBytes + (id == null ? 0 : ENTRY_BYTES + id.length()));
    pending.add(one);
    connection.flowControl().onPublish(one.bytes);
    return one;
  }

  /** The frame is finished. */
  void send(@Nullable String id) {
    if (id != null) {
      begin(id, 0).finish(true);
    }
  }

  /** Completes when no frame is pending any more. For the end of the connection. */
  CompletableFuture<Boolean> drained() {
    CompletableFuture<Boolean> future = new CompletableFuture<>();
    drained = future;
    sendFinished();
    return future;
  }

  private void sendFinished() {
    while (!pending.isEmpty() && pending.getFirst().isDone) {
      Pending next = pending.removeFirst();
      connection.flowControl().onPublishAnswered(next.bytes);
      if (next.id != null && next.refusal != null) {
        connection.writeError(
            StompException.of("Message refused", "%s\n", next.refusal),
            Map.of("receipt-id", next.id));
      } else if (next.id != null) {
        connection.write(new Frame("RECEIPT", Map.of("receipt-id", next.id), ByteString.EMPTY));
      }
    }
    if (drained != null && pending.isEmpty()) {
      drained.complete(true);
    }
  }
}
