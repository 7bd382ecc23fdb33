package io.quorate.mqtt;

import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.message.MqttFormat;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.mqtt.protocol.Topics;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.PeekOptions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Asks the queue of retained messages about the copies that {@link RetainedOrder} cannot judge:
 * those that an earlier connection has left, whose client may have acknowledged their successors,
 * and {@link LateCopies}. For the connection's thread.
 */
final class CopyCheck {

  private final MqttConnection connection;
  private final Subscriptions subscriptions;

  /** Results of {@link RetainedIndex#positionOf}, by positions in the queue of the session. */
  private final Map<Long, CompletableFuture<Long>> answers = new HashMap<>(0);

  private @Nullable QueueRef resumed;
  private long leftUpTo;
  private long passed;

  CopyCheck(MqttConnection connection, Subscriptions subscriptions) {
    this.connection = connection;
    this.subscriptions = subscriptions;
  }

  /** An earlier connection has left the messages up to this position. */
  void onResumed(QueueRef queue, long position) {
    resumed = queue;
    leftUpTo = position;
  }

  /** Whether messages that an earlier connection has left may still be to come. */
  private boolean hasLeftovers() {
    return passed < leftUpTo;
  }

  /**
   * Only the queue knows that for sure: later messages overtake those that an unfinished commit of
   * the earlier connection holds.
   */
  void ifNoLeftoverCanCome(Runnable then) {
    if (resumed == null || leftUpTo == 0) {
      then.run();
    } else if (!hasLeftovers()) {
      connection.await(
          connection.context().broker().peek(resumed, new PeekOptions(leftUpTo, true, 1, 0)),
          page -> {
            if (page.messages().isEmpty()) {
              then.run();
            }
          });
    }
  }

  /** The position of the last of those messages; 0 if none is to come. */
  long lastLeftover() {
    return hasLeftovers() ? leftUpTo : 0;
  }

  /** Asks as messages arrive, so that the questions about many copies are in flight together. */
  void onArrived(List<Delivery> deliveries) {
    for (Delivery delivery : deliveries) {
      Message copy = delivery.getMessage();
      if (MqttFormat.isForNewSubscription(copy)
          && (delivery.getPosition() <= leftUpTo || MqttFormat.isLateCopy(copy))) {
        RetainedIndex index = connection.node().retained().index(connection.owner().vhost());
        CompletableFuture<Long> answer =
            index == null
                ? CompletableFuture.completedFuture(RetainedIndex.NOWHERE)
                : index.positionOf(copy);
        CompletableFuture<Long> known = new CompletableFuture<>();
        answers.put(delivery.getPosition(), known);
        connection.events().post(answer, (position, error) -> onAnswer(known, position, error));
      }
    }
  }

  private void onAnswer(
      CompletableFuture<Long> known, @Nullable Long position, @Nullable Throwable error) {
    if (position == null && !RefusedException.is(error, RefusedException.Reason.NOT_FOUND)) {
      throw Refusals.of(error); // the next connection asks again
    }
    known.complete(position == null ? RetainedIndex.NOWHERE : position);
    connection.requestFlush();
  }

  boolean isPending(Delivery delivery) {
    CompletableFuture<Long> answer = answerFor(delivery);
    return answer != null && !answer.isDone();
  }

  /** Whether a copy was replaced, or is a late one that its subscription has read itself. */
  boolean isNeedless(Delivery delivery) {
    CompletableFuture<Long> answer = answerFor(delivery);
    if (answer == null) {
      return false;
    }
    long position = answer.join();
    Message copy = delivery.getMessage();
    return position == RetainedIndex.NOWHERE
        || (MqttFormat.isLateCopy(copy)
            && !subscriptions.hasMissed(Topics.swap(MqttFormat.routingKey(copy)), position));
  }

  private @Nullable CompletableFuture<Long> answerFor(Delivery delivery) {
    return MqttFormat.isForNewSubscription(delivery.getMessage())
        ? answers.get(delivery.getPosition())
        : null;
  }

  /** A message of the session's queue was sent or dropped. */
  void onPassed(long position) {
    passed = Math.max(passed, position);
    if (!answers.isEmpty()) {
      answers.remove(position);
    }
  }
}
