package io.quorate.frontend.core;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.frontend.message.AddedAnnotations;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.message.DeathOrigin;
import io.quorate.frontend.message.PublishHeaders;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.Commit;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.PeekOptions;
import io.quorate.raftqueue.api.PeekResult;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.QueueStats;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.RefusedException.Reason;
import io.quorate.raftqueue.api.Repair;
import io.quorate.raftqueue.api.Repair.Action;
import io.quorate.raftqueue.api.Repair.Skipped;
import io.quorate.raftqueue.api.TransitQueue;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.access.ExclusiveAccess;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of a {@link Repair}, part by part. It reads a part without taking it, and commits its
 * withdrawal together with its copies. If a consumer was faster, the commit is refused and the part
 * is read again. So no message is ever in the hands of this node.
 */
final class QueueRepair {
  /** Of a part, unless it has one message. Half of what a commit may have. */
  private static final long MAX_BYTES = 8 << 20;

  private final Broker broker;
  private final Access access;
  private final QueueDefinition source;
  private final Repair repair;
  private final BooleanSupplier hasTime;
  private final Executor executor;
  private final NavigableSet<Long> chosen;

  private long next;
  private long last;
  private int maxMessages = Repair.MAX_POSITIONS;

  /** The {@link Part#deliveryCounts} of the last part, if it was refused. */
  private Map<Long, Integer> refused = Map.of();

  private long done;
  private long skippedTotal;
  private final Map<String, Long> targets = new TreeMap<>();
  private final List<Skipped> skipped = new ArrayList<>();

  /**
   * @param source that the user may read
   * @param hasTime whether another part may begin
   */
  QueueRepair(
      Broker broker,
      Access access,
      QueueDefinition source,
      Repair repair,
      BooleanSupplier hasTime,
      Executor executor) {
    this.broker = broker;
    this.access = access;
    this.source = source;
    this.repair = repair;
    this.hasTime = hasTime;
    this.executor = executor;
    this.chosen = new TreeSet<>(repair.positions());
    chosen.removeIf(at -> at < repair.from() || (repair.to() != 0 && at > repair.to()));
  }

  CompletableFuture<Repair.Result> run() {
    if (repair.action() == Action.MOVE) {
      target(repair.target());
    }
    return broker.stats(source.ref()).thenComposeAsync(this::begin, executor);
  }

  private CompletableFuture<Repair.Result> begin(QueueStats stats) {
    // Later messages are left alone: a retried one that fails again must not go round.
    last = repair.to() == 0 ? stats.received() : Math.min(repair.to(), stats.received());
    next = following(Math.max(1, repair.from()));
    chosen.tailSet(last, false).forEach(position -> skip(gone(position)));
    if (repair.isPlan() && repair.isForAll() && repair.from() <= 1 && last == stats.received()) {
      done = stats.ready() + stats.delayed();
      next = last + 1;
    }
    return step().exceptionallyCompose(this::withProgress);
  }

  private CompletableFuture<Repair.Result> step() {
    if (next > last) {
      return completedFuture(result());
    }
    return read(new Part())
        .thenCompose(this::commit)
        .thenComposeAsync(
            ended -> hasTime.getAsBoolean() ? step() : completedFuture(result()), executor);
  }

  private Repair.Result result() {
    skipped.sort(Comparator.comparingLong(Skipped::position));
    return new Repair.Result(done, targets, skipped, skippedTotal, next > last ? 0 : next, last);
  }

  private CompletableFuture<Repair.Result> withProgress(Throwable failure) {
    return done > 0
            && !repair.isPlan()
            && RefusedException.cause(failure) instanceof RefusedException e
        ? RefusedException.future(
            e.reason(),
            "stopped at position %d, after %d of the messages: %s"
                .formatted(next, done, e.getMessage()))
        : CompletableFuture.failedFuture(failure);
  }

  // ---- reading

  /** The first wanted position from this one on. */
  private long following(long position) {
    return repair.isForAll()
        ? position
        : Objects.requireNonNullElse(chosen.ceiling(position), last + 1);
  }

  /** What one commit does, to the positions from {@link #next} to before {@link #end}. */
  private final class Part {
    final Map<Long, Integer> deliveryCounts = new LinkedHashMap<>();
    final List<Commit.Publish> copies = new ArrayList<>();

    /** One definition for each target, also for one that moves meanwhile. */
    final Map<Long, QueueDefinition> targetsById = new HashMap<>();

    final Map<QueueDefinition, Long> counts = new LinkedHashMap<>();
    final Map<Long, Skipped> left = new TreeMap<>();
    long end = next;
    long bytes;

    /** False if the part is full. */
    boolean add(PeekResult page) {
      for (PeekedMessage peeked : page.messages()) {
        long position = peeked.getDelivery().getPosition();
        if (position <= last && following(position) == position) {
          bytes += MessageSize.inFlight(peeked.getDelivery().getMessage());
          if (bytes > MAX_BYTES && !deliveryCounts.isEmpty()) {
            end = position;
            return false;
          }
          add(position, peeked);
        }
      }
      end = page.next() == 0 ? last + 1 : following(page.next());
      return true;
    }

    private void add(long position, PeekedMessage peeked) {
      Skipped skip =
          switch (peeked.getState()) {
            case READY, DELAYED ->
                repair.action() == Action.DELETE
                    ? null
                    : copy(position, peeked.getDelivery().getMessage());
            case UNACKED, UNRECOGNIZED -> new Skipped(position, "delivered", "a consumer has it");
            case DEAD_LETTER ->
                new Skipped(position, "dead_letter", "it is on its way out as a dead letter");
          };
      if (skip == null) {
        deliveryCounts.put(position, peeked.getDelivery().getDeliveryCount());
      } else {
        left.put(position, skip);
      }
    }

    /** Null unless the message has no queue to go to. */
    private @Nullable Skipped copy(long position, Message stored) {
      Map<String, @Nullable Object> headers =
          Objects.requireNonNullElse(
              BasicFormat.properties(BasicFormat.convert(stored)).headers(), Map.of());
      // As if a client published it again: its earlier deaths must not count as a cycle.
      Message.Builder copy =
          AddedAnnotations.merge(stored).toBuilder()
              .clearFailures()
              .setHasPublishedDeaths(headers.containsKey(PublishHeaders.DEATHS));
      String name = repair.target();
      if (repair.action() == Action.RETRY) {
        DeathOrigin origin = DeathOrigin.of(stored, headers);
        if (origin == null) {
          return new Skipped(position, "no_target", "it has never been a dead letter");
        }
        name = origin.queue();
        copy.setExchange(origin.exchange()).setRoutingKey(origin.routingKey());
      }
      try {
        QueueDefinition found = target(name);
        QueueDefinition target = targetsById.computeIfAbsent(found.ref().id(), id -> found);
        counts.merge(target, 1L, Long::sum);
        copies.add(
            new Commit.Publish(
                copy.build(), AdminMessages.replayOptions(stored), List.of(target.ref())));
        return null;
      } catch (RefusedException e) {
        if (repair.action() == Action.MOVE
            || (e.reason() == Reason.ACCESS_REFUSED && !repair.isForAll())) {
          throw e;
        }
        return new Skipped(position, "no_target", String.valueOf(e.getMessage()));
      }
    }
  }

  /** Chosen messages are read in runs of adjacent positions, so that no others are read. */
  private CompletableFuture<Part> read(Part part) {
    int count = repair.isForAll() ? maxMessages : 1;
    while (chosen.contains(part.end + count)) {
      count++;
    }
    int bodyBytes = repair.action() == Action.DELETE || repair.isPlan() ? 0 : Integer.MAX_VALUE;
    return broker
        .peek(source.ref(), new PeekOptions(part.end, false, count, bodyBytes))
        .thenComposeAsync(
            page ->
                part.add(page) && !repair.isForAll() && part.end <= last
                    ? read(part)
                    : completedFuture(part),
            executor);
  }

  private QueueDefinition target(String name) {
    access.fillQueue(name);
    QueueDefinition queue = broker.catalog().queue(source.vhost(), name);
    if (queue == null) {
      throw RefusedException.noQueue(name, source.vhost());
    } else if (queue.isInternal() || TransitQueue.source(queue.arguments()) != null) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED, "only the broker fills queue '%s'".formatted(name));
    }
    return ExclusiveAccess.require(queue, null);
  }

  // ---- committing

  private CompletableFuture<?> commit(Part part) {
    if (repair.isPlan() || part.deliveryCounts.isEmpty()) {
      onCommitted(part);
      return completedFuture(null);
    }
    List<QueueRef> queues = part.counts.keySet().stream().map(QueueDefinition::ref).toList();
    if (!queues.isEmpty() && !broker.isWritable(queues)) {
      throw new RefusedException(
          Reason.UNAVAILABLE, "publishers are blocked: " + broker.blockedReason());
    }
    Commit.Withdrawal withdrawal =
        new Commit.Withdrawal(
            source.ref(), List.copyOf(part.deliveryCounts.keySet()), !queues.isEmpty());
    return CompletableFuture.allOf(
            part.counts.keySet().stream()
                .map(target -> requireRoom(target, part))
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(
            alive ->
                broker.commit(new Commit(part.copies, List.of(), List.of(), List.of(withdrawal))))
        .handleAsync((committed, failure) -> onOutcome(part, failure), executor)
        .thenCompose(outcome -> outcome);
  }

  /**
   * A commit would drop what it has for a queue that is closed or lost with its node, and the
   * oldest messages of one that overflows.
   */
  private CompletableFuture<?> requireRoom(QueueDefinition target, Part part) {
    QueueSettings limits = broker.catalog().settings(target);
    List<Message> added =
        part.copies.stream()
            .filter(copy -> target.ref().isAmong(copy.queues()))
            .map(Commit.Publish::message)
            .toList();
    long bytes = added.stream().mapToLong(MessageSize::payload).sum();
    return broker
        .stats(target.ref())
        .thenAccept(
            stats -> {
              if (limits.overflow() == QueueSettings.Overflow.DROP_HEAD
                  && (stats.ready() + added.size() > limits.maxLength()
                      || stats.bytes() + bytes > limits.maxBytes())
                  && !target.isStream()) {
                throw new RefusedException(Reason.PRECONDITION_FAILED, "it is full");
              }
            });
  }

  private CompletableFuture<?> onOutcome(Part part, @Nullable Throwable failure) {
    if (failure == null) {
      onCommitted(part);
    } else if (!RefusedException.is(failure, Reason.PRECONDITION_FAILED)) {
      return CompletableFuture.failedFuture(failure);
    } else if (!part.deliveryCounts.equals(refused)) {
      refused = part.deliveryCounts; // a consumer or a new leader may be the cause
    } else if (repair.isForAll() && refused.size() > 1) {
      maxMessages = refused.size() / 2; // the target may have room for fewer
    } else {
      List<String> names = part.counts.keySet().stream().map(one -> one.name()).limit(10).toList();
      return RefusedException.future(
          Reason.PRECONDITION_FAILED,
          names.isEmpty()
              ? "queue '%s' is set aside, and keeps its messages".formatted(source.name())
              : "the messages stay: queue '%s' is full, its virtual host is at its quota, or a queue is set aside"
                  .formatted(String.join("' or '", names)));
    }
    return completedFuture(null);
  }

  private void onCommitted(Part part) {
    for (long position : chosen.subSet(next, Math.min(part.end, last + 1))) {
      if (!part.deliveryCounts.containsKey(position)) {
        part.left.putIfAbsent(position, gone(position));
      }
    }
    part.left.values().forEach(this::skip);
    part.counts.forEach((queue, count) -> targets.merge(queue.name(), count, Long::sum));
    done += part.deliveryCounts.size();
    next = part.end;
    maxMessages = Math.min(Repair.MAX_POSITIONS, 2 * maxMessages);
  }

  private static Skipped gone(long position) {
    return new Skipped(position, "gone", "it is not in the queue");
  }

  private void skip(Skipped message) {
    if (++skippedTotal <= Repair.MAX_POSITIONS) {
      skipped.add(message);
    }
  }
}
