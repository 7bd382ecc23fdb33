package io.quorate.raftqueue.cluster.backup;

import io.quorate.log.v1.Drop;
import io.quorate.log.v1.LetterRoute;
import io.quorate.message.v1.MessageKeys;
import io.quorate.message.v1.SavedMessage;
import io.quorate.raftqueue.api.catalog.BoundedRouting;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.OutgoingLetter;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.saved.SavedParts;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongPredicate;

/** The letters of one queue in a backup, routed by the definitions of that backup. */
final class SavedLetters {

  /** Gets each letter. */
  interface Listener {
    /**
     * @param targets none if no queue is bound
     */
    void onLetter(IncomingMessages.Item letter, boolean isForHistory, List<QueueRef> targets);
  }

  private final LocalCatalog catalog;
  private final DeadLetterFormat format;
  private final QueueDefinition source;
  private final long timeMs;

  /** By position, the drops that a committed transaction has yet to turn into letters. */
  private final Map<Long, Drop> committed;

  SavedLetters(
      LocalCatalog catalog,
      DeadLetterFormat format,
      QueueDefinition source,
      long timeMs,
      Map<Long, Drop> committed) {
    this.catalog = catalog;
    this.format = format;
    this.source = source;
    this.timeMs = timeMs;
    this.committed = committed;
  }

  private QueueState queueIn(ShardState state) {
    return Objects.requireNonNull(SavedShards.find(state, source.ref().id()));
  }

  SavedParts.OfQueue messagesIn(ShardState state) {
    return new SavedParts.OfQueue(state.store(), queueIn(state).messages(), source, timeMs);
  }

  /**
   * Goes through the letters in the order in which the leader would forward them.
   *
   * @param isGone whether an operator has taken the letter at a position
   */
  void forEach(ShardState state, LongPredicate isGone, Listener listener) throws IOException {
    QueueMessages messages = queueIn(state).messages();
    List<Long> positions = positionsIn(messages);
    positions.removeIf(isGone::test);
    positions.sort(Comparator.comparingLong(at -> messages.value(Column.DEAD_LETTER, at)));
    positions.addAll(committed.keySet());
    SavedParts.OfQueue stored = messagesIn(state);
    int done = 0;
    while (done < positions.size()) {
      List<Long> next = positions.subList(done, positions.size());
      for (SavedMessage saved : SavedShards.await(stored.readAt(next)).getMessagesList()) {
        long position = saved.getPosition();
        DeadLetter letter = letterOf(state, saved);
        // The targets' floor passes the old number of a parked letter, although none has it.
        boolean isParked = DeadLetter.isParked(messages.value(Column.DEAD_LETTER, position));
        listener.onLetter(
            new IncomingMessages.Item(
                position, isParked ? 0 : letter.number(), null, messages.size(position)),
            letter.reason() == Drop.Reason.ACKED,
            targetsOf(letter));
        done++;
      }
    }
  }

  static List<Long> positionsIn(QueueMessages messages) {
    List<Long> positions = new ArrayList<>();
    for (long chunk : messages.chunksWith(Column.DEAD_LETTER)) {
      messages.forEachValue(
          chunk, Column.DEAD_LETTER, (position, value) -> positions.add(position));
    }
    return positions;
  }

  private DeadLetter letterOf(ShardState state, SavedMessage saved) {
    QueueState queue = queueIn(state);
    long position = saved.getPosition();
    Drop drop = committed.get(position);
    Drop.Reason reason = drop == null ? queue.letterReason(position) : drop.getReason();
    LetterRoute stored =
        drop != null && drop.hasRoute() ? drop.getRoute() : queue.routeOfLetter(position);
    LetterRoute present = DeadLetter.routeOf(catalog.settings(source));
    return new DeadLetter(
        queue.id(),
        DeadLetter.number(queue.messages().value(Column.DEAD_LETTER, position)),
        0,
        reason,
        queue.withFeedback(position, saved.getMessage()),
        present == null || reason == Drop.Reason.ACKED ? stored : present,
        false);
  }

  private List<QueueRef> targetsOf(DeadLetter letter) {
    if (letter.reason() == Drop.Reason.ACKED) {
      String name = letter.historyStream(catalog.settings(source));
      QueueDefinition stream = name == null ? null : catalog.queue(source.vhost(), name);
      return stream == null || !stream.isStream() || letter.message().hasLargeBody()
          ? List.of()
          : List.of(stream.ref());
    }
    LetterRoute route = letter.route();
    if (route == null) {
      return List.of();
    }
    OutgoingLetter outgoing = outgoing(letter, route);
    List<QueueRef> targets =
        outgoing.targetsAmong(route(route.getExchange(), outgoing.formatted()));
    return outgoing.isTooLargeFor(targets) ? List.of() : targets;
  }

  private List<QueueRef> route(String exchange, DeadLetterFormat.Letter letter) {
    try {
      BoundedRouting bounded = new BoundedRouting(letter.properties(), steps -> {});
      return Objects.requireNonNullElse(
          catalog.route(source.vhost(), exchange, letter.routingKeys(), bounded), List.of());
    } catch (RefusedException e) {
      return List.of(); // its routing takes too much work, so it would stay in its queue
    }
  }

  private OutgoingLetter outgoing(DeadLetter letter, LetterRoute route) {
    return new OutgoingLetter(catalog, format, source, letter, route, timeMs);
  }

  /** A letter as its targets get it. */
  SavedMessage.Builder forwarded(ShardState state, SavedMessage saved) {
    DeadLetter letter = letterOf(state, saved);
    if (letter.reason() == Drop.Reason.ACKED) {
      return SavedMessage.newBuilder().setMessage(letter.messageForHistory());
    }
    OutgoingLetter outgoing = outgoing(letter, Objects.requireNonNull(letter.route()));
    PublishOptions options = outgoing.options(null);
    MessageKeys keys = options.keys();
    SavedMessage.Builder arrived =
        SavedMessage.newBuilder()
            .setMessage(outgoing.formatted().message())
            .setReadyAtMs(options.delayMs() == 0 ? 0 : timeMs + options.delayMs())
            .setGroup(options.group())
            .setDelayKey(keys == null ? 0 : keys.getDelayKey());
    return options.priority() < 0 ? arrived : arrived.setPriority(options.priority());
  }

  /**
   * A letter without a target, as a message of a queue again. One that had expired expires once
   * more, if that queue passes it on.
   */
  SavedMessage.Builder returned(ShardState state, SavedMessage saved, QueueDefinition queue) {
    SavedMessage.Builder message = saved.toBuilder().clearIsReplaced();
    return letterOf(state, saved).reason() == Drop.Reason.EXPIRED
            && catalog.settings(queue).deadLetterExchange() != null
        ? message.setTtlMs(0)
        : message;
  }
}
