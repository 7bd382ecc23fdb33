package io.quorate.frontend.core.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.frontend.core.routing.Intake;
import io.quorate.frontend.core.routing.Intake.Admitted;
import io.quorate.frontend.message.DeathOrigin;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import io.quorate.raftqueue.api.message.Repair;
import io.quorate.raftqueue.api.message.Repair.Action;
import io.quorate.raftqueue.api.message.Repair.Skipped;
import io.quorate.raftqueue.api.rights.AnswerPendingException;
import io.quorate.raftqueue.api.rights.Answers;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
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
public final class QueueRepair {

  /** Admits the copy of a message to a queue, or throws {@link RefusedException}. */
  public interface Copier {
    Admitted copy(Message stored, String queue);
  }

  /** Of a part, unless it has one message. Half of what a commit may have. */
  private static final long MAX_BYTES = 8 << 20;

  private final Broker broker;
  private final Intake intake;
  private final Copier copier;
  private final QueueDefinition source;
  private final Repair repair;
  private final Selection selection;
  private final FullTenants fullTenants;

  private final Executor executor;
  private final NavigableSet<Long> chosen;

  private boolean takesOnlyReady;
  private long limit = Long.MAX_VALUE;

  /** The first message that a transaction held, or whose tenant was full; 0 without one. */
  private long firstHeld;

  /** Whether {@link #returnToHeld} has begun another pass. */
  private boolean hasReturned;

  /** 0 before the first run. */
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
   */
  public QueueRepair(
      Broker broker,
      Intake intake,
      Copier copier,
      QueueDefinition source,
      Repair repair,
      Executor executor) {
    this.broker = broker;
    this.intake = intake;
    this.copier = copier;
    this.source = source;
    this.repair = repair;
    this.selection = new Selection(repair.selector(), source);
    this.executor = executor;
    this.fullTenants = new FullTenants(broker, executor);
    this.chosen = new TreeSet<>(repair.positions());
    chosen.removeIf(at -> at < repair.from() || (repair.to() != 0 && at > repair.to()));
  }

  /** Takes only ready messages, and at most so many. */
  public QueueRepair ofReady(long most) {
    takesOnlyReady = true;
    limit = most;
    return this;
  }

  /** The messages that are deleted or moved so far. For the executor. */
  public long done() {
    return done;
  }

  /** At most so many further messages are deleted or moved. For the executor. */
  public long remaining() {
    return Math.max(0, Math.min(limit - done, last + 1 - next));
  }

  /**
   * Lets the next run return to the messages that a transaction held; false if there were none. The
   * transaction can be that of an earlier repair whose node has failed. That run also returns to
   * the messages of full tenants, and stops at them: it would else read them all at each attempt.
   */
  public boolean returnToHeld() {
    if (firstHeld == 0 || done >= limit) {
      return false;
    }
    next = firstHeld;
    firstHeld = 0;
    hasReturned = true;
    return true;
  }

  /**
   * Begins, or goes on where the last run has ended or failed.
   *
   * @param hasTime whether another part may begin
   */
  public CompletableFuture<Repair.Result> run(BooleanSupplier hasTime) {
    CompletableFuture<?> begun =
        next == 0
            ? broker.stats(source.ref()).thenAcceptAsync(this::begin, executor)
            : completedFuture(null);
    return begun.thenCompose(known -> step(hasTime)).exceptionallyCompose(this::withProgress);
  }

  private void begin(QueueStats stats) {
    // Later messages are left alone: a retried one that fails again must not go round.
    last = repair.to() == 0 ? stats.received() : Math.min(repair.to(), stats.received());
    next = following(Math.max(1, repair.from()));
    chosen.tailSet(last, false).forEach(position -> skip(gone(position)));
    if (repair.isPlan()
        && repair.isForAll()
        && !repair.selector().hasCondition()
        && repair.from() <= 1
        && last == stats.received()
        && stats.deadLetters() == 0) {
      done = stats.ready() + stats.delayed();
      next = last + 1;
    }
  }

  private CompletableFuture<Repair.Result> step(BooleanSupplier hasTime) {
    if (next > last) {
      return completedFuture(result());
    }
    return AnswerPendingException.repeat(() -> read(new Part()), executor)
        .thenCompose(this::passFullTenants)
        .thenCompose(this::commit)
        .thenComposeAsync(
            ended -> hasTime.getAsBoolean() ? step(hasTime) : completedFuture(result()), executor);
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

  private record Copy(long position, String queue, Admitted admitted) {}

  /** What is done to the positions from {@link #next} to before {@link #end}. */
  private final class Part {
    final Map<Long, Integer> deliveryCounts = new LinkedHashMap<>();

    /** By the shard of their queue: each decides on its room, in a commit of its own. */
    final Map<Integer, List<Copy>> copies = new LinkedHashMap<>();

    final Map<Long, Skipped> left = new TreeMap<>();

    /** The targets. A backend that decides rights is asked about each. */
    final Set<String> queues = new HashSet<>();

    List<Copy> committing = List.of();
    long end = next;
    long bytes;

    /** False if the part is full. */
    boolean add(PeekResult page) {
      for (PeekedMessage peeked : page.messages()) {
        long position = peeked.getDelivery().getPosition();
        if (position <= last && following(position) == position && selection.has(peeked)) {
          bytes += MessageSize.inFlight(peeked.getDelivery().getMessage());
          if ((bytes > MAX_BYTES && !deliveryCounts.isEmpty())
              || done + deliveryCounts.size() >= limit
              || queues.size() >= Answers.MAX_NAMES) {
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

      if (firstHeld == 0
          && peeked.getState() == PeekedMessage.State.UNACKED
          && peeked.getConsumerNode() == 0) {
        firstHeld = position;
      }
      if (takesOnlyReady && peeked.getState() != PeekedMessage.State.READY) {
        return;
      }
      Skipped skip =
          switch (peeked.getState()) {
            case READY, DELAYED -> take(position, peeked);
            case UNACKED, UNRECOGNIZED -> new Skipped(position, "delivered", "a consumer has it");
            case DEAD_LETTER ->
                peeked.getIsLetterMovable()
                    ? take(position, peeked)
                    : new Skipped(position, "dead_letter", "it is on its way out as a dead letter");
          };
      if (skip == null) {
        deliveryCounts.put(position, peeked.getDelivery().getDeliveryCount());
      } else {
        left.put(position, skip);
      }
    }

    void pass(Copy copy) {
      long position = copy.position();
      firstHeld = firstHeld == 0 ? position : Math.min(firstHeld, position);
      deliveryCounts.remove(position);
      left.put(
          position,
          new Skipped(
              position, "tenant_full", "its tenant is full in queue '%s'".formatted(copy.queue())));
    }

    /** Null unless the message has no queue to go to. */
    private @Nullable Skipped take(long position, PeekedMessage peeked) {
      if (repair.action() == Action.DELETE) {
        return null;
      }
      Message stored = peeked.getDelivery().getMessage();
      Message message = stored;
      String name = repair.target();
      if (repair.action() == Action.RETRY && peeked.getState() == PeekedMessage.State.DEAD_LETTER) {
        name = source.declaredName(); // it has not left the queue that has dropped it
      } else if (repair.action() == Action.RETRY) {
        DeathOrigin origin = DeathOrigin.of(stored);
        if (origin == null) {
          return new Skipped(
              position,
              "no_target",
              DeathOrigin.isTrusted(stored)
                  ? "it has never been a dead letter"
                  : "it was published with its header x-death; move it instead");
        }
        name = origin.queue();
        message =
            stored.toBuilder()
                .setExchange(origin.exchange())
                .setRoutingKey(origin.routingKey())
                .build();
      }
      queues.add(name);
      try {
        Admitted admitted = copier.copy(message, name);
        copies
            .computeIfAbsent(admitted.queues().get(0).shard(), shard -> new ArrayList<>())
            .add(new Copy(position, name, admitted));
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

  /** Chosen messages are asked for together, so that the leader gathers their reads. */
  private CompletableFuture<Part> read(Part part) {
    List<Long> wanted = List.copyOf(chosen.subSet(part.end, true, last, true));
    int count = repair.isForAll() ? maxMessages : Math.max(1, wanted.size());
    boolean isCopied = repair.action() != Action.DELETE && !repair.isPlan();
    int bodyBytes = isCopied || selection.needsBody() ? Integer.MAX_VALUE : 0;
    return broker
        .peek(source.ref(), new PeekOptions(part.end, false, count, bodyBytes, wanted))
        .thenComposeAsync(
            page ->
                part.add(page) && !repair.isForAll() && part.end <= last
                    ? read(part)
                    : completedFuture(part),
            executor);
  }

  /**
   * Otherwise a full tenant stops the repair, as a full queue does. Within a limit, younger
   * messages must not take the place of the oldest.
   */
  private boolean canPassFullTenants() {
    return !repair.isPlan() && limit == Long.MAX_VALUE && !hasReturned;
  }

  private CompletableFuture<Part> passFullTenants(Part part) {
    if (!canPassFullTenants()) {
      return completedFuture(part);
    }
    List<Copy> all = part.copies.values().stream().flatMap(List::stream).toList();
    return fullTenants
        .excessOf(all.stream().map(Copy::admitted).toList())
        .thenApply(
            excess -> {
              all.stream().filter(copy -> excess.contains(copy.admitted())).forEach(part::pass);
              part.copies
                  .values()
                  .forEach(some -> some.removeIf(copy -> excess.contains(copy.admitted())));
              return part;
            });
  }

  // ---- committing

  private CompletableFuture<?> commit(Part part) {
    CompletableFuture<?> committed =
        repair.action() == Action.DELETE
            ? commit(part, List.copyOf(part.deliveryCounts.keySet()), List.of())
            : completedFuture(null);
    for (List<Copy> copies : part.copies.values()) {
      committed =
          committed.thenCompose(
              before -> commit(part, copies.stream().map(Copy::position).toList(), copies));
    }
    return committed
        .handleAsync((all, failure) -> onOutcome(part, failure), executor)
        .thenCompose(outcome -> outcome);
  }

  private CompletableFuture<?> commit(Part part, List<Long> positions, List<Copy> copies) {
    part.committing = copies;
    CompletableFuture<?> committed = completedFuture(null);
    if (!repair.isPlan() && !positions.isEmpty()) {
      List<Admitted> messages = copies.stream().map(Copy::admitted).toList();
      if (!messages.isEmpty()) {
        intake.requireUnblocked(messages.get(0).queues());
      }
      committed =
          intake.commit(
              messages,
              List.of(),
              List.of(new Commit.Withdrawal(source.ref(), positions, repair.deletion())));
    }
    return committed.thenRunAsync(
        () -> {
          done += positions.size();
          positions.forEach(chosen::remove);
          copies.forEach(copy -> targets.merge(copy.queue(), 1L, Long::sum));
        },
        executor);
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
      List<String> names = part.committing.stream().map(Copy::queue).distinct().limit(10).toList();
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
      part.left.putIfAbsent(position, gone(position));
    }
    part.left.values().forEach(this::skip);
    next = done >= limit ? last + 1 : part.end;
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
