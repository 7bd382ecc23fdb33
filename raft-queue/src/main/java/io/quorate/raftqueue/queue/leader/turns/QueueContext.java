package io.quorate.raftqueue.queue.leader.turns;

import io.quorate.log.v1.ContinueCancellations;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.EndTtl;
import io.quorate.log.v1.ForgetKeys;
import io.quorate.log.v1.KeyExchange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.consumers.QueueConsumers;
import io.quorate.raftqueue.queue.leader.context.Timer;
import io.quorate.raftqueue.queue.leader.messages.MessageView;
import org.jspecify.annotations.Nullable;

/**
 * What a feature sees of its queue. It can read, set timers and propose its own bookkeeping. It
 * cannot change the state of a message or remove one: it names such messages to {@code QueueRules}.
 */
public interface QueueContext {

  long id();

  /** The replicated state; null until the first message. */
  @Nullable QueueState state();

  MessageView messages();

  QueueConsumers consumers();

  /** Null if the queue is deleted. */
  @Nullable QueueDefinition definition();

  /** They may be out of date, so only those of a {@link Turn} may remove anything. */
  QueueSettings settings();

  /** For a decision outside the queue's turn, as in a timer. */
  Turn beginTurn();

  /** This node's timeout for consumers that get none from the settings; 0 without one. */
  long defaultConsumerTimeoutMs();

  /** Whether a consumer that is not handed over yet may have a message. */
  boolean anyMayBeUnacked();

  /** Whether such a consumer may have this message or a later one. */
  boolean mayBeUnacked(long position);

  long nanoTime();

  /** The time of the cluster, in milliseconds since 1970. */
  long clusterTimeMs();

  /** The queue gets a turn at the end of the burst. */
  void touch();

  /** Runs a task later, unless the queue is deleted or rests by then. */
  Timer schedule(Runnable task, long delayMs);

  /** Whether an exchange is gone, by a catalog that may be out of date. */
  boolean isDeleted(KeyExchange exchange);

  void propose(ForgetKeys.Builder forget);

  void propose(EndTtl.Builder end);

  void propose(ContinueCancellations.Builder next);

  void proposeShorterDelays(DeliveredMessages.Builder delays);

  void proposeReplaced(DeliveredMessages.Builder replaced);
}
