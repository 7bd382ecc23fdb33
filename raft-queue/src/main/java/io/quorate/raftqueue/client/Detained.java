package io.quorate.raftqueue.client;

import io.quorate.link.v1.Reply;
import io.quorate.link.v1.Request;
import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** An operation or a request for one queue that has had no effect yet, since the queue moves. */
sealed interface Detained {

  void sendTo(ShardClient client);

  void endAsDeleted();

  void endAsStopping();

  record Change(Operation operation, Completion completion, boolean urgent) implements Detained {

    @Override
    public void sendTo(ShardClient client) {
      client.send(operation.toBuilder(), 0, urgent, completion);
    }

    @Override
    public void endAsDeleted() {
      completion.done(
          operation.hasAck() || operation.hasRequeue() ? Outcome.ACCEPTED : Outcome.UNROUTED);
    }

    @Override
    public void endAsStopping() {
      completion.done(Outcome.UNKNOWN);
    }
  }

  /**
   * @param request has the id of its queue
   */
  record Question(
      Request request, CompletableFuture<Reply> future, @Nullable ClientConsumer consumer)
      implements Detained {

    @Override
    public void sendTo(ShardClient client) {
      client.request(request.toBuilder(), consumer, future);
    }

    @Override
    public void endAsDeleted() {
      if (request.hasCancel()) {
        future.complete(Reply.getDefaultInstance());
      } else {
        future.completeExceptionally(
            new RefusedException(RefusedException.Reason.NOT_FOUND, "the queue has been deleted"));
      }
    }

    @Override
    public void endAsStopping() {
      future.completeExceptionally(Refusals.stopping());
    }
  }
}
