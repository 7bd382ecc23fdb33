package io.quorate.raftqueue.client;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.BodyChange;
import io.quorate.message.v1.LargeBody;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.BodyUpload;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Cuts a large body into parts, and sends them as operations of the node's session. So a failover
 * repeats only the parts that were not committed.
 */
public final class ShardUpload implements BodyUpload {
  /**
   * The messages of other publishers wait behind the parts in flight. So the uploads of a node to
   * one shard share so many, but each may always have one.
   */
  private static final int MAX_IN_FLIGHT = 4;

  private record Part(BodyChange.Part content, CompletableFuture<Void> stored) {}

  private final ShardClient client;
  private final LargeBody body;
  private final CompletableFuture<Void> stored = new CompletableFuture<>();

  // Guarded by this. The client never calls back while it holds its own lock.
  private final ArrayDeque<Part> unsent = new ArrayDeque<>();
  private ByteString beginning = ByteString.EMPTY;
  private ByteString rest = ByteString.EMPTY;
  private int cutBytes;
  private int inFlight;
  private boolean isBegun;
  private boolean isClosed;
  private @Nullable RefusedException failure;

  private ShardUpload(ShardClient client, LargeBody body) {
    this.client = client;
    this.body = body;
  }

  /**
   * @param client that of the body's shard
   */
  public static BodyUpload begin(ShardClient client, LargeBody body, String vhost) {
    ShardUpload upload = new ShardUpload(client, body);
    BodyChange.Begin.Builder begin =
        BodyChange.Begin.newBuilder().setBytes(body.getBytes()).setVhost(vhost);
    client.changeBody(upload.change().setBegin(begin), upload::onBegun);
    return upload;
  }

  private BodyChange.Builder change() {
    return BodyChange.newBuilder().setId(body.getId());
  }

  @Override
  public QueueRef place() {
    return new QueueRef(body.getId(), body.getShard());
  }

  @Override
  public synchronized CompletableFuture<Void> write(ByteString bytes) {
    if (failure != null) {
      return CompletableFuture.failedFuture(failure);
    }
    int missing = body.getBytes() - cutBytes - rest.size();
    if (bytes.size() > missing) {
      throw new IllegalArgumentException(
          "the body is too long: expected at most %d more bytes, got %d"
              .formatted(missing, bytes.size()));
    }
    rest = rest.concat(bytes);
    CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
    while (rest.size() >= LargeBodies.PART_BYTES || (bytes.size() == missing && !rest.isEmpty())) {
      last = cutPart();
    }
    sendParts();
    return last;
  }

  private CompletableFuture<Void> cutPart() {
    ByteString data = rest.substring(0, Math.min(rest.size(), LargeBodies.PART_BYTES));
    rest = rest.substring(data.size());
    if (cutBytes == 0) { // a copy, so that the message does not keep the part in memory
      beginning =
          ByteString.copyFrom(
              data.substring(0, Math.min(data.size(), LargeBodies.BEGINNING_BYTES)).toByteArray());
    }
    Part part =
        new Part(
            BodyChange.Part.newBuilder().setOffset(cutBytes).setData(data).build(),
            new CompletableFuture<>());
    cutBytes += data.size();
    unsent.add(part);
    return part.stored();
  }

  /** No part is sent before the body is admitted, so a refused body does not enter the log. */
  private void sendParts() {
    while (isBegun
        && !unsent.isEmpty()
        && (inFlight == 0 || client.partsInFlight.get() < MAX_IN_FLIGHT)) {
      Part part = unsent.remove();
      inFlight++;
      client.partsInFlight.incrementAndGet();
      client.changeBody(change().setPart(part.content()), outcome -> onAnswered(part, outcome));
    }
  }

  private synchronized void onBegun(Outcome outcome) {
    isBegun = outcome == Outcome.ACCEPTED;
    if (isBegun) {
      sendParts();
    } else {
      fail(refusal(outcome, "the virtual host is at its quota"));
    }
  }

  private synchronized void onAnswered(Part part, Outcome outcome) {
    inFlight--;
    client.partsInFlight.decrementAndGet();
    if (outcome != Outcome.ACCEPTED) {
      part.stored().completeExceptionally(fail(refusal(outcome, "its shard has given it up")));
      return;
    }
    sendParts();
    part.stored().complete(null);
    if (part.content().getOffset() + part.content().getData().size() == body.getBytes()) {
      stored.complete(null);
    }
  }

  private static RefusedException refusal(Outcome outcome, String cause) {
    return outcome == Outcome.UNKNOWN
        ? Refusals.stopping()
        : new RefusedException(Reason.PRECONDITION_FAILED, "the body was refused: " + cause);
  }

  /** Returns the first failure. */
  private RefusedException fail(RefusedException cause) {
    RefusedException first = failure == null ? cause : failure;
    failure = first;
    rest = ByteString.EMPTY;
    while (!unsent.isEmpty()) {
      unsent.remove().stored().completeExceptionally(first);
    }
    stored.completeExceptionally(first);
    return first;
  }

  @Override
  public CompletableFuture<Void> stored() {
    return stored;
  }

  @Override
  public synchronized Message attachTo(Message message) {
    return message.toBuilder().setBody(beginning).setLargeBody(body).build();
  }

  @Override
  public synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      fail(new RefusedException(Reason.UNAVAILABLE, "the upload of the body is closed"));
      client.changeBody(change().setRelease(true), outcome -> {});
    }
  }
}
