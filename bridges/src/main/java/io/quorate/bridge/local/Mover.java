package io.quorate.bridge.local;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.To;
import io.quorate.bridge.Work;
import io.quorate.frontend.core.admin.QueueRepair;
import io.quorate.frontend.core.consuming.QueueTransformation;
import io.quorate.frontend.core.routing.Intake;
import io.quorate.frontend.core.routing.Purpose;
import io.quorate.frontend.message.DeathOrigin;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.access.ExclusiveAccess;
import io.quorate.raftqueue.api.admin.Bridges.State;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Repair;
import io.quorate.raftqueue.api.message.Selector;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The work of {@code queue move-messages}: a {@link QueueRepair} that waits while its target is
 * full, and that another node continues after a failure. It is no consumer, because a consumer
 * cannot choose its messages, gets none from a paused queue, and ends an auto-delete queue. For the
 * loop.
 */
public final class Mover implements Work {

  private static final long RETRY_MS = 500;

  private final Context context;
  private final BridgeSpec spec;
  private final From.Choice choice;
  private final LocalEnd end;
  private final LongSupplier clockMs;
  private final Runnable wake;
  private final CompletableFuture<End> ended = new CompletableFuture<>();

  private @Nullable QueueRepair repair;
  private Intake.@Nullable Sender sender;
  private long queueId;
  private boolean isBusy;
  private boolean isStopping;
  private State state = State.RUNNING;
  private String reason = "";
  private long resumeAtMs;
  private long progressMs;

  /**
   * @param wake asks for a call of {@link #step}
   */
  public Mover(
      Context context, BridgeSpec spec, From.Choice choice, LongSupplier clockMs, Runnable wake) {
    this.context = context;
    this.spec = spec;
    this.choice = choice;
    this.end = new LocalEnd(context.broker(), spec.source().uris().get(0), spec.source().user());
    this.clockMs = clockMs;
    this.wake = wake;
    this.queueId = choice.queueId();
    this.progressMs = clockMs.getAsLong();
    this.resumeAtMs = progressMs;
  }

  @Override
  public void step() {
    if (isBusy || ended.isDone()) {
      return;
    }
    QueueDefinition source = context.broker().catalog().queue(end.vhost, spec.source().queue());
    if (isStopping) {
      ended.complete(End.STOPPED);
    } else if (source == null
        || (queueId != 0 && source.ref().id() != queueId)
        || choice.lastPosition() == 0) {
      ended.complete(End.FINISHED); // none of the chosen messages exists
    } else if (clockMs.getAsLong() >= resumeAtMs) {
      isBusy = true;
      queueId = source.ref().id();
      long before = forwarded();
      keepInUse(source)
          .thenCompose(used -> CurrentCatalog.await(context.broker()))
          .thenComposeAsync(current -> movePart(current, source), context::post)
          .whenCompleteAsync(
              (result, failure) -> {
                isBusy = false;
                if (failure == null) {
                  onPart(result, before);
                } else {
                  onFailure(failure);
                }
                wake.run();
              },
              context::post);
    }
  }

  /** The source must not expire with the chosen messages while the target is full. */
  private CompletableFuture<?> keepInUse(QueueDefinition source) {
    return context.broker().catalog().settings(source).expires() == QueueSettings.UNLIMITED
        ? CompletableFuture.completedFuture(null)
        : context.broker().redeclare(source.ref());
  }

  private CompletableFuture<Repair.Result> movePart(
      CurrentCatalog current, QueueDefinition source) {
    sender = end.sender(current);
    sender.access().readQueue(source.name());
    if (!source.queueType().givesMessagesUp() || !source.has(QueueRole.Rule.MAY_BE_REPAIRED)) {
      throw new RefusedException(
          Reason.COMMAND_INVALID, "the messages of '%s' cannot be moved".formatted(source.name()));
    }
    if (repair == null) {
      repair = newRepair(ExclusiveAccess.require(source, null));
    }
    return repair.run(() -> false);
  }

  private QueueRepair newRepair(QueueDefinition source) {
    Intake intake = context.intake(spec.key(), end.vhost, Purpose.RESEND);
    QueueTransformation transformation = new QueueTransformation(context.frontend(), source);
    QueueRepair.Copier copier =
        (stored, queue) -> {
          Message transformed = transformation.apply(stored);
          if (transformed == null) {
            throw new RefusedException(
                Reason.COMMAND_INVALID,
                "the transformation of '%s' fails at a message; 'quorate message move' moves it as it is"
                    .formatted(source.name()));
          }
          Message changed = DeathOrigin.afterChange(stored, transformed);
          return intake.toQueue(
              Objects.requireNonNull(sender),
              LocalDestination.withRoute(changed, "", keyInTarget(stored, queue)),
              new Intake.Source(source, MessageSize.payload(stored)),
              queue);
        };
    String target = Objects.requireNonNull(((To) spec.destination()).queue());
    Repair all =
        new Repair(
            Repair.Action.MOVE,
            target,
            List.of(),
            true,
            Selector.ANY,
            0,
            Math.max(0, choice.lastPosition()),
            false,
            null);
    long limit = spec.options().limit();
    return new QueueRepair(context.broker(), intake, copier, source, all, context::post)
        .ofReady(limit < 0 ? Long.MAX_VALUE : limit);
  }

  /** With the queue's name as their key, all messages would replace each other as last values. */
  private String keyInTarget(Message stored, String queue) {
    Catalog catalog = context.broker().catalog();
    QueueDefinition target = catalog.queue(end.vhost, queue);
    return target != null && catalog.settings(target).lastValue() ? stored.getRoutingKey() : queue;
  }

  private void onPart(Repair.Result result, long before) {
    if (result.messages() > before) {
      state = State.RUNNING;
      reason = "";
      progressMs = clockMs.getAsLong();
    }
    if (result.next() == 0 && Objects.requireNonNull(repair).returnToHeld()) {
      resumeAtMs = clockMs.getAsLong() + RETRY_MS;
    } else if (result.next() == 0) {
      ended.complete(End.FINISHED);
    }
  }

  private void onFailure(Throwable failure) {
    boolean passes =
        RefusedException.is(failure, Reason.PRECONDITION_FAILED)
            || RefusedException.is(failure, Reason.UNAVAILABLE);
    state = passes ? State.BLOCKED : State.TERMINATED;
    reason = Context.reason(failure);
    resumeAtMs = clockMs.getAsLong() + RETRY_MS;
  }

  @Override
  public long pauseLeftMs() {
    return Math.max(-1, resumeAtMs - clockMs.getAsLong());
  }

  @Override
  public void stop() {
    isStopping = true;
    wake.run();
  }

  @Override
  public CompletableFuture<End> ended() {
    return ended;
  }

  @Override
  public State state() {
    return state;
  }

  @Override
  public String reason() {
    return reason;
  }

  @Override
  public long forwarded() {
    return repair == null ? 0 : repair.done();
  }

  @Override
  public int held() {
    return 0;
  }

  @Override
  public long remaining() {
    return repair == null ? -1 : repair.remaining();
  }

  @Override
  public long idleMs() {
    return clockMs.getAsLong() - progressMs;
  }

  @Override
  public boolean isExactlyOnce() {
    return true;
  }
}
