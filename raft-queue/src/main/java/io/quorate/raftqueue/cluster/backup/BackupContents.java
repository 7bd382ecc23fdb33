package io.quorate.raftqueue.cluster.backup;

import io.quorate.log.v1.BackupGroup;
import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Hold;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.TransactionId;
import io.quorate.log.v1.TrashLabel;
import io.quorate.log.v1.TrashRestore;
import io.quorate.message.v1.SavedMessage;
import io.quorate.message.v1.SavedPart;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.Remnant;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.catalog.TrashLabels;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.Holds;
import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.TrashedQueue;
import io.quorate.raftqueue.queue.saved.SavedParts;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.stream.StreamState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the queue to which each message of a backup belongs.
 *
 * <p>Invariant: a message that was on its way belongs to the queues that a restored cluster would
 * bring it to, except those whose numbers show that they have it. A dead letter without such a
 * queue belongs to the one that it came from.
 */
final class BackupContents {

  /** What the backup has of one queue. */
  static final class Found {
    final QueueDefinition definition;

    /** It has the queue's own messages; null if it never had any. */
    @Nullable BackupGroup group;

    /** The queue's own messages, without its letters. */
    long messages;

    long bytes;
    long lastPosition;
    boolean hasLetters;

    /** The positions of the messages that committed transactions have removed. */
    final Set<Long> settled = new HashSet<>();

    /** Those of them that become letters. */
    final Map<Long, Drop> drops = new TreeMap<>();

    /** One for each source, in the order of their positions. */
    final List<Incoming> incoming = new ArrayList<>();

    /** Those of them that are gathered message by message, by their producer. */
    private final Map<String, IncomingMessages> singleMessages = new HashMap<>();

    Found(QueueDefinition definition) {
      this.definition = definition;
    }

    long id() {
      return definition.ref().id();
    }

    /** The trash would keep such a queue too. */
    boolean isRestorable() {
      return definition.has(QueueRole.Rule.GOES_TO_TRASH);
    }
  }

  private final SavedShards shards;
  private final LocalCatalog catalog;
  private final DeadLetterFormat format;
  private final Map<Long, Found> queues = new TreeMap<>();

  /** By virtual host and name, the deleted queues that get their letters back. */
  private final Map<List<String>, Found> deleted = new LinkedHashMap<>();

  private final List<Hold> holds = new ArrayList<>();
  private final Set<TransactionId> committed = new HashSet<>();

  /** The ids under which outboxes and the trash store messages that are on their way. */
  private final Set<Long> storeIds = new HashSet<>();

  /** A restore from the trash that waits for another one has the later messages. */
  private final List<Runnable> laterRestores = new ArrayList<>();

  BackupContents(SavedShards shards, LocalCatalog catalog, DeadLetterFormat format)
      throws IOException {
    this.shards = shards;
    this.catalog = catalog;
    this.format = format;
    for (QueueDefinition queue : catalog.queues()) {
      if (queue.ref().replicated()) {
        queues.put(queue.ref().id(), new Found(queue));
      }
    }
    for (BackupGroup group : shards.all()) {
      scan(group);
    }
    laterRestores.forEach(Runnable::run);
    holds.stream()
        .filter(hold -> committed.contains(hold.getId()))
        .flatMap(hold -> hold.getOperationsList().stream())
        .forEach(this::settle);
    for (BackupGroup group : shards.all()) {
      routeLetters(group);
    }
    for (BackupGroup group : shards.all()) {
      removeTaken(group);
    }
  }

  List<Found> restorable() {
    List<Found> all = new ArrayList<>(deleted.values());
    queues.values().stream().filter(Found::isRestorable).forEach(all::add);
    return all;
  }

  /** What {@link SavedShards#open} must keep for the queues of a virtual host. */
  Set<Long> wantedFor(String vhost) {
    Set<Long> wanted = new HashSet<>(storeIds);
    catalog.queues(vhost).forEach(queue -> wanted.add(queue.ref().id()));
    return wanted;
  }

  private List<Found> queuesIn(BackupGroup group) {
    return queues.values().stream()
        .filter(queue -> queue.group != null && queue.group.getGroup() == group.getGroup())
        .toList();
  }

  private @Nullable Found target(long id) {
    Found queue = queues.get(id);
    return queue != null && queue.isRestorable() ? queue : null;
  }

  private void scan(BackupGroup group) throws IOException {
    List<Long> outboxes =
        shards.all().stream().map(to -> Outbox.id(group.getGroup(), to.getGroup())).toList();
    ShardState state = shards.open(group, Set.copyOf(outboxes));
    for (Found queue : queues.values()) {
      QueueState found =
          queue.group == null ? SavedShards.find(state, queue.id()) : state.queue(queue.id());
      if (found != null) {
        describe(queue, group, found);
      }
    }
    for (long id : outboxes) {
      if (state.queue(id) != null) {
        scanOutbox(group, state, id);
      }
    }
    state.trash().entries().forEach(entry -> scanRestore(group, entry));
    holds.addAll(state.holds().all());
  }

  private static void describe(Found queue, BackupGroup group, QueueState state) {
    QueueMessages messages = state.messages();
    int letters = SavedLetters.positionsIn(messages).size();
    StreamState stream = state.stream();
    queue.group = group;
    queue.messages = state.length() - letters;
    queue.bytes = stream == null ? messages.diskBytes() : stream.bytes();
    queue.lastPosition = state.nextPosition() - 1;
    queue.hasLetters = letters > 0;
  }

  private void add(
      Found target,
      IncomingMessages.Source source,
      IncomingMessages.Item item,
      BiFunction<ShardState, SavedMessage, SavedMessage.Builder> asInTarget) {
    target
        .singleMessages
        .computeIfAbsent(
            source.producer(),
            name -> {
              IncomingMessages added = new IncomingMessages(shards, source, asInTarget);
              target.incoming.add(added);
              return added;
            })
        .add(item);
  }

  // ---- transactions

  private void scanOutbox(BackupGroup group, ShardState shard, long id) throws IOException {
    storeIds.add(id);
    IncomingMessages.Source source =
        new IncomingMessages.Source(
            group,
            DeadLetter.producerOf(id),
            state ->
                new SavedParts.OfQueue(
                    state.store(),
                    Objects.requireNonNull(state.queue(id)).messages(),
                    QueueSettings.NONE,
                    false,
                    shards.timeMs()));
    SavedParts.OfQueue outbox = source.messages().apply(shard);
    long after = 0;
    SavedPart part;
    while ((part = SavedShards.await(outbox.read(after, SavedParts.MAX_MESSAGES, at -> false)))
            .getMessagesCount()
        > 0) {
      for (SavedMessage saved : part.getMessagesList()) {
        after = saved.getPosition();
        Operation operation = Outbox.parse(saved.getMessage(), id);
        if (operation.getEndHold().getCommitted()) {
          committed.add(operation.getEndHold().getId());
        }
        Enqueue enqueue = operation.getEnqueue();
        IncomingMessages.Item item =
            new IncomingMessages.Item(
                after,
                DeadLetter.number(outbox.messages().value(Column.DEAD_LETTER, after)),
                enqueue.hasProducer() ? enqueue.getProducer() : null,
                outbox.messages().size(after));
        for (long queueId : enqueue.getQueueIdsList()) {
          Found target = target(queueId);
          if (target != null && enqueue.getKeys().getCancelledKey() == 0) {
            add(target, source, item, (state, one) -> published(one, id));
          }
        }
      }
    }
  }

  private SavedMessage.Builder published(SavedMessage wrapped, long outboxId) {
    Enqueue enqueue = Outbox.parse(wrapped.getMessage(), outboxId).getEnqueue();
    long fromMs = enqueue.getCommittedAtMs() == 0 ? shards.timeMs() : enqueue.getCommittedAtMs();
    long delayedToMs = enqueue.getDelayMs() == 0 ? 0 : fromMs + enqueue.getDelayMs();
    SavedMessage.Builder saved =
        SavedMessage.newBuilder()
            .setMessage(enqueue.getMessage())
            .setReadyAtMs(enqueue.getNotBeforeMs() == 0 ? delayedToMs : enqueue.getNotBeforeMs())
            .setGroup(enqueue.getGroup())
            .setDelayKey(enqueue.getKeys().getDelayKey());
    if (enqueue.hasTtlMs()) {
      saved.setTtlMs(enqueue.getTtlMs());
    }
    return enqueue.hasPriority() ? saved.setPriority(enqueue.getPriority()) : saved;
  }

  private void settle(Operation held) {
    Found queue = queues.get(Holds.queueId(held));
    if (queue != null && !held.hasRequeue()) {
      queue.settled.addAll(Holds.positions(held));
      if (held.getDrop().getDeadLetter()) {
        Holds.positions(held).forEach(position -> queue.drops.put(position, held.getDrop()));
      }
    }
  }

  // ---- the trash

  private void scanRestore(BackupGroup group, TrashedQueue entry) {
    TrashRestore restore = entry.record().getRestore();
    Found target = target(restore.getTargetId());
    if (target == null) {
      return;
    }
    StreamState stream = entry.stream();
    Incoming rest =
        stream == null ? restOf(group, entry) : new IncomingRecords(shards, group, entry, stream);
    if (restore.getAfterNumber() == 0) {
      target.incoming.add(rest);
    } else {
      laterRestores.add(() -> target.incoming.add(rest));
    }
  }

  private Incoming restOf(BackupGroup group, TrashedQueue entry) {
    long number = entry.record().getNumber();
    QueueMessages messages = entry.messages();
    TrashLabel label = entry.record().getLabel();
    storeIds.add(messages.queueId());
    IncomingMessages.Source source =
        new IncomingMessages.Source(
            group,
            entry.record().getRestore().getProducer(),
            state ->
                new SavedParts.OfQueue(
                    state.store(),
                    Objects.requireNonNull(state.trash().entry(number)).messages(),
                    TrashLabels.holderOf(label),
                    label.getTimeMs()));
    IncomingMessages rest =
        new IncomingMessages(shards, source, (state, saved) -> saved.toBuilder());
    for (long at = messages.firstFrom(0); at >= 0; at = messages.firstFrom(at + 1)) {
      if (messages.value(Column.HISTORY, at) == 0) {
        rest.add(new IncomingMessages.Item(at, at, null, messages.size(at)));
      }
    }
    return rest;
  }

  // ---- letters

  private void routeLetters(BackupGroup group) throws IOException {
    List<Found> sources =
        queuesIn(group).stream().filter(one -> one.hasLetters || !one.settled.isEmpty()).toList();
    Set<Long> wanted = sources.stream().map(Found::id).collect(Collectors.toSet());
    for (Found queue : sources) {
      ShardState shard = shards.open(group, wanted);
      QueueMessages own = Objects.requireNonNull(SavedShards.find(shard, queue.id())).messages();
      queue.drops.keySet().removeIf(at -> !own.has(at) || own.isDeadLetter(at));
      queue.messages -=
          queue.settled.stream().filter(at -> own.has(at) && !own.isDeadLetter(at)).count();
      SavedLetters letters =
          new SavedLetters(catalog, format, queue.definition, shards.timeMs(), queue.drops);
      String producer = DeadLetter.producerOf(queue.id());
      IncomingMessages.Source forwarded =
          new IncomingMessages.Source(group, producer, letters::messagesIn);
      // No queue has taken a number under this name.
      IncomingMessages.Source returned =
          new IncomingMessages.Source(group, producer + "/returned", letters::messagesIn);
      letters.forEach(
          shard,
          queue.settled::contains,
          (letter, isForHistory, routed) -> {
            List<Found> targets =
                routed.stream().map(to -> target(to.id())).filter(Objects::nonNull).toList();
            targets.forEach(target -> add(target, forwarded, letter, letters::forwarded));
            // An acked message was processed, so it never returns to its queue.
            Found home = targets.isEmpty() && !isForHistory ? homeOf(queue) : null;
            if (home != null) {
              add(
                  home,
                  returned,
                  letter,
                  (state, one) -> letters.returned(state, one, home.definition));
            }
          });
    }
  }

  /** The letters of a remnant return under its former name. Null for the broker's own queues. */
  private @Nullable Found homeOf(Found source) {
    if (source.definition.role() != QueueRole.REMNANT) {
      return target(source.id());
    }
    QueueDefinition former = Remnant.formerQueue(source.definition);
    QueueDefinition namesake = catalog.queue(former.vhost(), former.name());
    Found successor = namesake == null || namesake.isStream() ? null : target(namesake.ref().id());
    return successor != null
        ? successor
        : deleted.computeIfAbsent(
            List.of(former.vhost(), former.name()), name -> new Found(former));
  }

  private void removeTaken(BackupGroup group) throws IOException {
    for (Found queue : queuesIn(group)) {
      for (Incoming incoming : queue.incoming) {
        ShardState state = shards.open(group, Set.of());
        incoming.removeTaken(Objects.requireNonNull(SavedShards.find(state, queue.id())));
      }
    }
  }
}
