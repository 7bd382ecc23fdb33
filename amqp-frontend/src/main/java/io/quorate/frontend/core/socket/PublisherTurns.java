package io.quorate.frontend.core.socket;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.memory.PublisherBudget;
import io.quorate.raftqueue.api.message.AppendedEntries;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The turns of a connection at shards that are over their budget: waits for each, and gives it back
 * when the client does not use it. For the connection's thread.
 */
public final class PublisherTurns {

  /** A turn ends when no input has come for so long. */
  private static final long IDLE_MS = 5;

  /** Or after so many times {@link #IDLE_MS}: others do not wait for a slow client. */
  private static final int LONGEST_TURN = 40;

  private final Broker broker;
  private final ClientSocket socket;
  private final EventQueue events;
  private final Runnable onTurn;

  // null until the first message
  private @Nullable PublisherBudget budget;
  private PublisherBudget.@Nullable Pause latest;
  private boolean hasRead;

  public PublisherTurns(Broker broker, ClientSocket socket, EventQueue events, Runnable onTurn) {
    this.broker = broker;
    this.socket = socket;
    this.events = events;
    this.onTurn = onTurn;
  }

  /** As {@link PublisherBudget#charge}; {@code onTurn} runs at the end of the pause. */
  public PublisherBudget.@Nullable Pause charge(Message message, List<QueueRef> queues) {
    return awaitTurn(budget().charge(message, queues));
  }

  public PublisherBudget.@Nullable Pause charge(AppendedEntries entries, QueueDefinition stream) {
    return awaitTurn(budget().charge(entries, stream));
  }

  private PublisherBudget budget() {
    if (budget == null) {
      budget = broker.newPublisherBudget();
    }
    return budget;
  }

  private PublisherBudget.@Nullable Pause awaitTurn(PublisherBudget.@Nullable Pause pause) {
    if (pause != null) {
      latest = pause;
      events.post(pause.turn(), (begun, error) -> begin(pause));
    }
    return pause;
  }

  private void begin(PublisherBudget.Pause pause) {
    if (pause.equals(latest)) {
      endWhenIdle(pause, LONGEST_TURN);
      onTurn.run();
    }
  }

  private void endWhenIdle(PublisherBudget.Pause pause, int looksLeft) {
    hasRead = false;
    socket.schedule(
        IDLE_MS,
        () -> {
          if (!pause.equals(latest)) {
            return;
          }
          if (hasRead && looksLeft > 1) {
            endWhenIdle(pause, looksLeft - 1);
          } else {
            end();
          }
        });
  }

  public void onRead() {
    hasRead = true;
  }

  /** Gives up the turn, or the wait for it. */
  public void end() {
    latest = null;
    if (budget != null) {
      budget.endTurn();
    }
  }
}
