package io.quorate.raftqueue.cluster.replica;

import io.quorate.log.v1.Drop;
import io.quorate.log.v1.LetterRoute;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.MessageKeys;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.RetainedExchange;
import io.quorate.raftqueue.api.catalog.BoundedRouting;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.Remnant;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.memory.VhostBytes;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.message.PublishOptions.Number.Origin;
import io.quorate.raftqueue.api.stats.Client;
import io.quorate.raftqueue.api.stats.ClientTraffic;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.client.JoinedCompletion;
import io.quorate.raftqueue.cluster.peer.ClusterClock;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.DeadLetter.Fate;
import io.quorate.raftqueue.queue.OutgoingLetter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes dead letters to their exchange, as a producer that numbers its messages: each target
 * queue takes a dead letter once. Acked messages reach a history in the same way. Thread-safe.
 */
public final class DeadLetterForwarder {

  private static final Logger LOG = LoggerFactory.getLogger(DeadLetterForwarder.class);
  private static final long LOG_INTERVAL_MS = 60_000;

  /** Room in an operation for the number, the delay and the other options of a letter. */
  private static final long OPTIONS_BYTES = 1_024;

  private final CostlyLetters costly = new CostlyLetters();

  /** For each queue, the last of its letters that wait for the catalog. Later ones follow it. */
  private final Map<Long, CompletableFuture<?>> lastWaiting = new ConcurrentHashMap<>();

  private final LongAdder lost = new LongAdder();
  private final AtomicLong lastLogged = new AtomicLong();
  private final LocalCatalog catalog;
  private final DeadLetterFormat format;
  private final ClusterClock clock;
  private final Supplier<Broker> broker;

  public DeadLetterForwarder(
      LocalCatalog catalog, DeadLetterFormat format, ClusterClock clock, Supplier<Broker> broker) {
    this.catalog = catalog;
    this.format = format;
    this.clock = clock;
    this.broker = broker;
  }

  DeadLetterFormat format() {
    return format;
  }

  /** As {@link io.quorate.raftqueue.shard.ReplicaServices#forward}. */
  void forward(DeadLetter letter, Consumer<Fate> done) {
    CompletableFuture<CurrentCatalog> awaited = CurrentCatalog.await(broker.get());
    CompletableFuture<?> earlier = lastWaiting.get(letter.queueId());
    if (earlier == null && awaited.isDone() && !awaited.isCompletedExceptionally()) {
      forward(letter, awaited.join(), done); // so that an exception reaches the leader
      return;
    }
    CompletableFuture<CurrentCatalog> turn =
        earlier == null
            ? awaited
            : earlier.exceptionally(failure -> null).thenCompose(any -> awaited);
    CompletableFuture<?> sent =
        turn.whenComplete(
            (current, failure) -> {
              if (failure == null) {
                forward(letter, current, done);
              } else {
                done.accept(Fate.UNSETTLED);
              }
            });
    lastWaiting.put(letter.queueId(), sent);
    sent.whenComplete((any, failure) -> lastWaiting.remove(letter.queueId(), sent));
  }

  private void forward(DeadLetter letter, CurrentCatalog current, Consumer<Fate> done) {
    if (letter.reason() == Drop.Reason.ACKED) {
      forwardToHistory(letter, done);
      return;
    }
    QueueDefinition source = catalog.queue(letter.queueId());
    if (source == null || !isRetainedWill(source)) {
      Completion watcher =
          source == null ? null : format.watch(source, letter.message(), letter.reasonText());
      forwardToExchange(
          letter, current, watcher == null ? done : done.andThen(fate -> tell(watcher, fate)));
      return;
    }
    // The node of the will's client may be gone, so only this node can declare what was deleted.
    RetainedExchange.declare(broker.get(), source.vhost())
        .whenComplete(
            (declared, failure) -> {
              if (RefusedException.is(failure, RefusedException.Reason.UNAVAILABLE)) {
                done.accept(Fate.UNSETTLED);
              } else {
                forwardToExchange(letter, current, done);
              }
            });
  }

  private static void tell(Completion watcher, Fate fate) {
    switch (fate) {
      case TAKEN -> watcher.done(Outcome.ACCEPTED);
      case REFUSED -> watcher.done(Outcome.REJECTED);
      case CYCLE, UNROUTABLE -> watcher.done(Outcome.UNROUTED);
      default -> {
        // it is forwarded again
      }
    }
  }

  private boolean isRetainedWill(QueueDefinition source) {
    return source.role() == QueueRole.WILL
        && RetainedExchange.NAME.equals(catalog.settings(source).deadLetterExchange());
  }

  private void forwardToExchange(DeadLetter letter, CurrentCatalog current, Consumer<Fate> done) {
    QueueDefinition source = catalog.queue(letter.queueId());
    LetterRoute route = letter.route();
    if (source == null || route == null) {
      // A dead letter from before level 3 waits until a policy names an exchange again.
      done.accept(Fate.UNSETTLED);
      return;
    }
    String exchange = route.getExchange();
    OutgoingLetter outgoing =
        new OutgoingLetter(catalog, format, source, letter, route, clock.millis());
    DeadLetterFormat.Letter formatted = outgoing.formatted();
    List<QueueRef> queues = route(current, source, letter.number(), exchange, formatted);
    if (queues == null) {
      done.accept(Fate.UNWANTED);
      return;
    }
    List<QueueRef> targets = outgoing.targetsAmong(queues);
    if (targets.isEmpty()) {
      if (!queues.isEmpty()) {
        countFlow(source, route, targets);
        done.accept(lost(source, exchange, Fate.CYCLE, "it would go round in a cycle"));
      } else if (route.getIsAtLeastOnce()) {
        done.accept(Fate.UNWANTED);
      } else {
        countFlow(source, route, targets);
        done.accept(lost(source, exchange, Fate.UNROUTABLE, "no queue is bound"));
      }
      return;
    }
    if (waitsForDisk(source, targets)) {
      done.accept(Fate.UNSETTLED);
      return;
    }
    if (targets.size() > 1 && source.role() != QueueRole.WILL && isFarBeyondQuota(source.vhost())) {
      done.accept(
          route.getIsAtLeastOnce()
              ? Fate.UNSETTLED
              : lost(source, exchange, Fate.REFUSED, "its virtual host has twice its quota"));
      return;
    }
    PublishOptions options = outgoing.options(number(letter, route.getIsAtLeastOnce()));
    MessageKeys keys = options.keys();
    long room = roomForTargets(formatted.message(), keys);
    if (targets.stream().anyMatch(target -> targetBytes(target, keys) > room)) {
      logStay(source, exchange, "with its headers, it is too large for a queue");
      done.accept(Fate.UNWANTED);
      return;
    }
    if (outgoing.isTooLargeFor(targets)) {
      logStay(source, exchange, "its body is too large for a stream");
      done.accept(Fate.UNWANTED);
      return;
    }
    publishInParts(
        formatted.message(),
        options,
        targets,
        outcome -> {
          if (outcome == Outcome.UNKNOWN) {
            return; // the node stops
          }
          if (outcome == Outcome.ACCEPTED) {
            countFlow(source, route, targets);
          }
          if (outcome == Outcome.ACCEPTED && isRetainedWill(source)) {
            sendLateCopy(source.vhost(), formatted, targets, done);
          } else if (outcome == Outcome.ACCEPTED) {
            done.accept(Fate.TAKEN);
          } else if (route.getIsAtLeastOnce()) {
            done.accept(hasNone(targets, outcome) ? Fate.UNWANTED : Fate.UNSETTLED);
          } else {
            done.accept(
                lost(source, exchange, Fate.REFUSED, "its queue is full, set aside or deleted"));
          }
        });
  }

  /** So a queue that fills with dead letters shows where they come from. */
  private void countFlow(QueueDefinition source, LetterRoute route, List<QueueRef> targets) {
    boolean isWill = source.role() == QueueRole.WILL; // each has a queue of its own
    String kind = isWill ? "MQTT wills" : Client.DEAD_LETTERS;
    Client from = Client.of(catalog, source.vhost(), kind, isWill ? "" : source.declaredName());
    ClientTraffic traffic = broker.get().messageCounts().clients().ofUnconnected(from);
    if (route.getExchange().isEmpty() && route.hasRoutingKey()) { // the setting names the queue
      traffic.onSentDirectly(targets, System.nanoTime());
    } else {
      traffic.onPublished(route.getExchange(), targets, System.nanoTime());
    }
  }

  /** A shard refuses a message that does not fit into one operation together with its targets. */
  private void publishInParts(
      Message letter, PublishOptions options, List<QueueRef> targets, Completion done) {
    MessageKeys keys = options.keys();
    long room = roomForTargets(letter, keys);
    List<List<QueueRef>> parts = new ArrayList<>();
    long left = 0;
    for (QueueRef target : targets) {
      long bytes = targetBytes(target, keys);
      if (bytes > left) {
        parts.add(new ArrayList<>());
        left = room;
      }
      parts.get(parts.size() - 1).add(target);
      left -= bytes;
    }
    Completion joined = new JoinedCompletion(done, parts.size());
    parts.forEach(part -> broker.get().publish(letter, options, part, joined));
  }

  private static long roomForTargets(Message letter, @Nullable MessageKeys keys) {
    return MessageSize.MAX_OPERATION_BYTES
        - OPTIONS_BYTES
        - letter.getSerializedSize()
        - (keys == null ? 0 : keys.getSerializedSize());
  }

  private long targetBytes(QueueRef target, @Nullable MessageKeys keys) {
    return Long.BYTES + MessageSize.maxPlacement(keys != null) + refusalBytes(target);
  }

  /** A queue that dead-letters what it refuses adds its own route to the operation. */
  private long refusalBytes(QueueRef target) {
    QueueDefinition queue = catalog.queue(target.id());
    QueueSettings settings = queue == null ? QueueSettings.NONE : catalog.settings(queue);
    LetterRoute route = settings.deadLettersRefused() ? DeadLetter.routeOf(settings) : null;
    return route == null ? 0 : route.getSerializedSize();
  }

  /** Null if that takes too much work. No publisher can be refused, so the letter has to wait. */
  private @Nullable List<QueueRef> route(
      CurrentCatalog current,
      QueueDefinition source,
      long number,
      String exchange,
      DeadLetterFormat.Letter letter) {
    long maxSteps = costly.stepsFor(source.ref().id(), number, clock.millis());
    try {
      List<QueueRef> bound =
          current.route(
              source.vhost(),
              exchange,
              letter.routingKeys(),
              new BoundedRouting(letter.properties(), steps -> {}, maxSteps));
      return bound == null ? List.of() : bound;
    } catch (RefusedException e) {
      if (maxSteps < BoundedRouting.MAX_STEPS) {
        return null;
      }
      costly.onTooCostly(source.ref().id(), number, clock.millis());
      logStay(source, exchange, e.getMessage());
      return null;
    }
  }

  private void logStay(QueueDefinition source, String exchange, @Nullable String reason) {
    if (isTimeToLog()) {
      LOG.warn(
          "queue '{}': a dead letter for exchange '{}' stays in its queue: {}",
          source.declaredName(),
          exchange,
          reason);
    }
  }

  /** As {@link io.quorate.raftqueue.shard.ReplicaServices#isInRing}. */
  boolean isInRing(Message letter, long sourceId, long targetId) {
    CurrentCatalog current = CurrentCatalog.ifKnown(broker.get());
    return current != null
        && new LetterRing(catalog, current, format).has(letter, sourceId, targetId);
  }

  /** An acked message goes to the stream of its queue's policy as it was published. */
  private void forwardToHistory(DeadLetter letter, Consumer<Fate> done) {
    QueueDefinition source = catalog.queue(letter.queueId());
    String name = source == null ? null : letter.historyStream(catalog.settings(source));
    QueueDefinition stream =
        source == null || name == null ? null : catalog.queue(source.vhost(), name);
    if (source == null || stream == null || !stream.isStream()) {
      if (source == null || name == null) {
        done.accept(Fate.UNROUTABLE); // the queue has no history
      } else {
        done.accept(missHistory(source, name, "there is no stream of this name"));
      }
      return;
    }
    if (letter.message().hasLargeBody()) {
      done.accept(missHistory(source, stream.name(), "its body is too large for a stream"));
      return;
    }
    List<QueueRef> targets = List.of(stream.ref());
    if (waitsForDisk(source, targets)) {
      done.accept(Fate.UNSETTLED);
      return;
    }
    broker
        .get()
        .publish(
            letter.messageForHistory(),
            new PublishOptions(QueueSettings.UNLIMITED, 0, -1, number(letter, false), 0),
            targets,
            outcome -> {
              if (outcome == Outcome.ACCEPTED) {
                done.accept(Fate.TAKEN);
              } else if (outcome != Outcome.UNKNOWN) {
                done.accept(missHistory(source, stream.name(), "it is set aside or deleted"));
              }
            });
  }

  /** The message was processed, so it does not wait: a wrong policy must not fill the disk. */
  private Fate missHistory(QueueDefinition source, String stream, String reason) {
    if (isTimeToLog()) {
      LOG.warn(
          "queue '{}': an acknowledged message is missing from its history '{}', since {}",
          source.declaredName(),
          stream,
          reason);
    }
    return Fate.UNROUTABLE;
  }

  private static PublishOptions.Number number(DeadLetter letter, boolean isKept) {
    return new PublishOptions.Number(
        letter.producer(),
        0,
        letter.number(),
        letter.floor(),
        isKept,
        letter.isByNewLimit() ? Origin.NEW_LIMIT : Origin.BROKER);
  }

  /**
   * Dead letters that fan out could multiply for ever. They do not stop at the quota itself: a
   * virtual host that is full of waiting dead letters has to get rid of them.
   */
  private boolean isFarBeyondQuota(String vhost) {
    VhostBytes bytes = broker.get().vhostBytes();
    Long quota = bytes.quotas().get(vhost);
    return quota != null && bytes.used(vhost) / 2 > quota;
  }

  /** Whether the source's publishers, who go on, would otherwise fill a low disk. */
  private boolean waitsForDisk(QueueDefinition source, List<QueueRef> targets) {
    // Without a remnant, the letters of an exclusive queue would end with its connection.
    return (!source.exclusive() || Remnant.isPossible(source))
        && !broker.get().isWritable(targets)
        && broker.get().isWritable(List.of(source.ref()));
  }

  /** A session that has subscribed since the will was routed may not have found it retained. */
  private void sendLateCopy(
      String vhost, DeadLetterFormat.Letter will, List<QueueRef> served, Consumer<Fate> done) {
    List<QueueRef> missed =
        RetainedExchange.sessionsBeyond(
            Set.copyOf(served), catalog, vhost, will.routingKeys().get(0), will.properties());
    broker
        .get()
        .publish(
            format.lateCopy(will.message()),
            PublishOptions.NONE,
            missed,
            outcome -> {
              if (outcome != Outcome.UNKNOWN) {
                done.accept(Fate.TAKEN);
              }
            });
  }

  /**
   * Whether it is certain that no queue has a dead letter that was not accepted. A refusal does not
   * tell what other queues did.
   */
  private boolean hasNone(List<QueueRef> targets, Outcome outcome) {
    return outcome == Outcome.UNROUTED
        || (targets.size() == 1 && catalog.queue(targets.get(0).id()) != null);
  }

  /** A dead letter ends without a queue. The log gets at most a line a minute. */
  private Fate lost(QueueDefinition source, String exchange, Fate fate, String reason) {
    lost.increment();
    if (isTimeToLog()) {
      LOG.warn(
          "queue '{}': no queue takes a dead letter for exchange '{}', since {}; {} on this node so far, see 'quorate trash list'",
          source.declaredName(),
          exchange,
          reason,
          lost.sum());
    }
    return fate;
  }

  private boolean isTimeToLog() {
    long now = clock.millis();
    long last = lastLogged.get();
    return now - last >= LOG_INTERVAL_MS && lastLogged.compareAndSet(last, now);
  }
}
