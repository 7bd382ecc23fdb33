package io.quorate.bridge;

import io.quorate.bridge.BridgeSpec.Options;
import io.quorate.raftqueue.api.admin.Bridges.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The rules of a bridge: when it opens its ends, what it sends, and what it acks. It has no I/O and
 * no timer. Events only change its state; {@link #step} acts. For one thread.
 *
 * <p>A message that is given back to a remote source counts towards its queue's delivery limit. So
 * the source is consumed only while the destination is open, and a refused message is kept and sent
 * again.
 */
public final class Transfer implements Work {

  /** How long a planned stop waits for answers. */
  public static final long STOP_MS = 5_000;

  /** Counted messages can expire, or go to other consumers. */
  private static final long RECOUNT_MS = 5_000;

  private final Options options;
  private final Hooks hooks;
  private final Supplier<Source> sources;
  private final Supplier<Destination> destinations;
  private final LongSupplier clockMs;
  private final Runnable wake;
  private final long startMs;
  private final Backoff backoff;
  private final CompletableFuture<End> ended = new CompletableFuture<>();

  private @Nullable Input input;
  private @Nullable Output output;
  private CompletableFuture<Void> sourceClosed = CompletableFuture.completedFuture(null);

  /** A delivery is in one of these three until it is acked. */
  private final PriorityQueue<Parcel> waiting =
      new PriorityQueue<>(Comparator.comparingLong(parcel -> parcel.order));

  private final Set<Parcel> sent = new HashSet<>();
  private List<Parcel> taken = new ArrayList<>();

  /**
   * Of sent messages. It is 1 after a failure and grows with each answer, so that a message that
   * closes the destination soon comes alone, and those before it are not repeated for ever.
   */
  private int window = Integer.MAX_VALUE;

  /** Messages that are sent alone before the window grows, to find an invalid one. */
  private int suspects;

  private long deliveries;
  long forwarded;
  long remaining;
  private boolean isRecounting;
  private long progressMs;
  private String failure = "";
  private String refusal = "";
  private @Nullable End end;
  private long endAtMs;
  private boolean isClosed;

  /**
   * @param wake asks for a call of {@link #step}; thread-safe
   */
  public Transfer(
      Options options,
      Hooks hooks,
      Supplier<Source> sources,
      Supplier<Destination> destinations,
      LongSupplier clockMs,
      Runnable wake) {
    this.options = options;
    this.hooks = hooks;
    this.sources = sources;
    this.destinations = destinations;
    this.clockMs = clockMs;
    this.wake = wake;
    this.startMs = clockMs.getAsLong();
    this.progressMs = startMs;
    this.backoff = new Backoff(options, startMs);
    this.remaining = Math.max(Options.UNLIMITED, options.limit());
  }

  @Override
  public CompletableFuture<End> ended() {
    return ended;
  }

  @Override
  public void stop() {
    end(End.STOPPED);
  }

  private void end(End why) {
    if (end == null || (why == End.FAILED && end == End.FINISHED)) {
      end = why;
      endAtMs = clockMs.getAsLong() + STOP_MS;
    }
    wake.run();
  }

  @Override
  public void step() {
    if (isClosed) {
      return;
    }
    long now = clockMs.getAsLong();
    long lifetime = options.lifetime().toMillis();
    if (end == null && (remaining == 0 || (lifetime > 0 && now - startMs >= lifetime))) {
      end(End.FINISHED);
    }
    if (end == null && now >= backoff.retryAtMs) {
      open();
    }
    if (now >= backoff.resumeAtMs && end != End.FAILED) {
      send();
    }
    ack();
    Input from = input;
    if (from != null && from.isOpen) {
      from.source.demand(end == null && remaining != held() && hooks.isWanted(), room());
      recountIfIdle(from, now);
    }
    // A successor would move as many messages again.
    End why = end == End.STOPPED && remaining == 0 ? End.FINISHED : end;
    if (why != null && (now >= endAtMs || hasDrained())) {
      isClosed = true;
      closeSource();
      closeDestination();
      sourceClosed.thenRun(() -> ended.complete(why));
    }
  }

  @Override
  public long pauseLeftMs() {
    return waiting.isEmpty() ? -1 : Math.max(-1, backoff.resumeAtMs - clockMs.getAsLong());
  }

  private void open() {
    Output to = output;
    if (to == null) {
      to = new Output(destinations.get());
      output = to;
      to.destination.open(to);
    } else if (to.isOpen && input == null && sourceClosed.isDone()) {
      Input from = new Input(sources.get());
      input = from;
      from.source.open(from, to.destination.protection());
    }
  }

  private void send() {
    Output to = output;
    if (to == null || !to.isOpen || waiting.isEmpty()) {
      return;
    }
    while (to == output && end != End.FAILED && !waiting.isEmpty() && sent.size() < window) {
      Parcel next = waiting.remove();
      sent.add(next);
      if (!to.destination.offer(next)) {
        takeBack(next);
        break;
      }
    }
    if (to == output) {
      to.destination.flush();
    }
  }

  private boolean takeBack(Parcel parcel) {
    return sent.remove(parcel) && waiting.add(parcel);
  }

  private void ack() {
    if (input != null && !taken.isEmpty()) {
      List<Parcel> done = taken;
      taken = new ArrayList<>();
      input.source.ack(done);
    }
  }

  @Override
  public int held() {
    return waiting.size() + sent.size();
  }

  private long room() {
    Output to = output;
    if (to == null || !to.isOpen) {
      return 0;
    }
    long most = remaining < 0 ? options.prefetch() : Math.min(remaining, options.prefetch());
    return Math.max(0, Math.min(most - held(), to.destination.room() - waiting.size()));
  }

  private void recountIfIdle(Input from, long now) {
    if (options.limit() == Options.QUEUE_LENGTH
        && held() == 0
        && now - Math.max(progressMs, from.openedMs) >= RECOUNT_MS) {
      isRecounting = true;
      closeSource();
    }
  }

  private boolean hasDrained() {
    boolean canSend = isOpen() && end != End.FAILED && blockedReason().isEmpty();
    return sent.isEmpty()
        && (!canSend || (waiting.isEmpty() && (input == null || !input.source.isConsuming())));
  }

  private void count() {
    progressMs = clockMs.getAsLong();
    if (remaining > 0) {
      remaining--;
    }
    wake.run();
  }

  private void onInvalid(Parcel parcel, String reason) {
    if (options.rejectsInvalid() && input != null) {
      input.source.reject(parcel);
      count();
    } else if (end != End.FAILED) {
      failure =
          ("the destination cannot take a message of %d bytes with the routing key '%s': %s. Remove"
                  + " it and restart the bridge, or set on-invalid to reject")
              .formatted(parcel.bytes(), parcel.message().getRoutingKey(), reason);
      end(End.FAILED);
    }
  }

  private void closeSource() {
    ack();
    Input from = input;
    input = null;
    waiting.clear();
    sent.clear();
    if (from != null) {
      sourceClosed = from.source.close();
      sourceClosed.thenRun(wake);
    }
  }

  private void closeDestination() {
    Output to = output;
    output = null;
    waiting.addAll(sent);
    sent.clear();
    refusal = "";
    if (to != null) {
      to.destination.close();
    }
    wake.run();
  }

  private void retryLater(String reason) {
    backoff.onFailure(clockMs.getAsLong());
    long delay = options.reconnectDelay().toMillis();
    if (end == null) {
      failure = delay == 0 ? reason + "; no further attempt, since reconnect-delay is 0" : reason;
    }
    if (delay == 0) {
      end(End.FAILED);
    }
  }

  private void onOpened() {
    if (input != null && output != null && isOpen() && end == null) {
      failure = "";
      hooks.onOpen(input.source.uri(), output.destination.uri());
    }
    wake.run();
  }

  // ---- status

  @Override
  public long forwarded() {
    return forwarded;
  }

  @Override
  public long remaining() {
    return remaining;
  }

  private boolean isOpen() {
    return input != null && input.isOpen && output != null && output.isOpen;
  }

  private String blockedReason() {
    String blocked = output == null || !output.isOpen ? null : output.destination.blockedReason();
    return blocked == null ? refusal : blocked;
  }

  @Override
  public State state() {
    if (!failure.isEmpty()) {
      return State.TERMINATED;
    } else if (!isOpen() && !isRecounting && end == null) {
      return State.STARTING;
    }
    return blockedReason().isEmpty() ? State.RUNNING : State.BLOCKED;
  }

  @Override
  public String reason() {
    return failure.isEmpty() ? blockedReason() : failure;
  }

  @Override
  public long idleMs() {
    return clockMs.getAsLong() - progressMs;
  }

  @Override
  public boolean isExactlyOnce() {
    return input != null && input.isOpen && input.source.isExactlyOnce();
  }

  // ---- events; those of a closed end are ignored

  private final class Input implements Source.Listener {
    final Source source;
    boolean isOpen;
    long openedMs;

    Input(Source source) {
      this.source = source;
    }

    @Override
    public void onOpen(long ready, long unacked) {
      if (this == input) {
        isOpen = true;
        openedMs = clockMs.getAsLong();
        if (options.limit() == Options.QUEUE_LENGTH) {
          // At first an earlier run of this bridge can still have some.
          remaining = isRecounting ? Math.min(remaining, ready) : ready + unacked;
        }
        isRecounting = false;
        onOpened();
      }
    }

    @Override
    public void onDelivery(Parcel parcel) {
      if (this != input || remaining == held()) {
        return; // the source takes it back when it closes
      }
      parcel.order = deliveries++;
      try {
        if (hooks.rewrite(parcel)) {
          waiting.add(parcel);
        } else {
          taken.add(parcel);
          count();
        }
      } catch (RuntimeException e) {
        onInvalid(parcel, Context.reason(e));
      }
      wake.run();
    }

    @Override
    public void onUnreadable(Parcel parcel, String reason) {
      if (this == input && remaining != held()) {
        onInvalid(parcel, reason);
      }
    }

    @Override
    public void onConsumerChanged() {
      wake.run();
    }

    @Override
    public void onLost(String reason) {
      if (this == input) {
        closeSource();
        closeDestination();
        retryLater("source " + source.uri() + ": " + reason);
      }
    }
  }

  private final class Output implements Destination.Listener {
    final Destination destination;
    boolean isOpen;

    Output(Destination destination) {
      this.destination = destination;
    }

    @Override
    public void onOpen() {
      if (this == output) {
        isOpen = true;
        onOpened();
      }
    }

    @Override
    public void onTaken(Parcel parcel) {
      if (this == output && sent.remove(parcel)) {
        taken.add(parcel);
        forwarded++;
        backoff.onTaken();
        refusal = "";
        if (suspects > 0) {
          suspects--;
        } else if (window < Integer.MAX_VALUE) {
          window++;
        }
        count();
      }
    }

    @Override
    public void onLater(Parcel parcel, String reason) {
      if (this == output && takeBack(parcel)) {
        refusal = reason;
        backoff.onRefusal(clockMs.getAsLong());
        window = Math.max(1, Math.min(window, sent.size()));
        wake.run();
      }
    }

    @Override
    public void onPostponed(Parcel parcel, Duration delay, String reason) {
      if (this == output && sent.remove(parcel) && input != null) {
        refusal = reason;
        input.source.postpone(parcel, delay);
        wake.run();
      }
    }

    @Override
    public void onGivenUp(Parcel parcel, String reason) {
      if (this == output && sent.remove(parcel) && input != null) {
        refusal = reason;
        input.source.reject(parcel);
        count();
      }
    }

    @Override
    public void onUnsent(Parcel parcel) {
      if (this == output && takeBack(parcel)) {
        wake.run();
      }
    }

    @Override
    public void onInvalid(Parcel parcel, String reason) {
      if (this == output && sent.remove(parcel)) {
        Transfer.this.onInvalid(parcel, reason);
      }
    }

    @Override
    public void onOneInvalid(String reason) {
      if (this != output || sent.isEmpty()) {
        onLost(reason);
        return;
      }
      suspects = sent.size() - 1;
      if (suspects == 0) {
        onInvalid(sent.iterator().next(), reason);
      }
      window = 1;
      closeDestination();
    }

    @Override
    public void onLost(String reason) {
      if (this == output) {
        window = sent.isEmpty() ? window : 1;
        closeDestination();
        if (!isOpen) {
          closeSource(); // it is down: other consumers may have the messages
        }
        retryLater("destination " + destination.uri() + ": " + reason);
      }
    }

    @Override
    public void onStale() {
      if (this == output) {
        closeSource();
        closeDestination();
      }
    }

    @Override
    public void onRoom() {
      wake.run();
    }
  }
}
