package io.quorate.raftqueue.queue.leader.turns;

import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.QueueListener;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import io.quorate.raftqueue.queue.leader.context.Timer;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.ReadOrder;
import org.jspecify.annotations.Nullable;

/**
 * A queue of any type, or an outbox, which its {@link Scheduler} gives a turn at the end of a
 * burst.
 */
public abstract class ScheduledQueue implements QueueListener {

  /** A record, so that a queue waits for the catalog once. */
  private record Touch(ScheduledQueue queue) implements Runnable {
    @Override
    public void run() {
      queue.touch();
    }
  }

  public final LeaderContext context;
  public final Scheduler scheduler;
  private final long id;
  private final QueueTimers timers = new QueueTimers(this);
  private final RecordedRules recorded = new RecordedRules(this);

  /** Whether it is listed in {@link DeliveryTurns}. */
  public boolean touched;

  private CostMeter.@Nullable Account account;

  private boolean isUsed;
  private QueueRole role = QueueRole.ORDINARY;
  private QueueSettings settings = QueueSettings.NONE;

  // What the settings were read from; null before that.
  private @Nullable Object settingsVersion;
  private @Nullable QueueDefinition settingsSource;

  public ScheduledQueue(long id, LeaderContext context, Scheduler scheduler) {
    this.id = id;
    this.context = context;
    this.scheduler = scheduler;
  }

  public final long id() {
    return id;
  }

  public final @Nullable QueueState state() {
    return context.state().queue(id);
  }

  public final Phase phase(Act act) {
    for (Phase phase : act.obstacles()) {
      if (isIn(phase)) {
        return phase;
      }
    }
    return Phase.OPEN;
  }

  public final boolean admits(Act act) {
    return phase(act) == Phase.OPEN;
  }

  public final boolean isIn(Phase phase) {
    return switch (phase) {
      case HALTED -> scheduler.moving.isHalted(id);
      case CLOSED -> {
        QueueState state = state();
        yield state != null && state.closed();
      }
      case SET_ASIDE -> context.state().quarantines().has(id);
      case REMNANT -> role() == QueueRole.REMNANT;
      case PURGING, WITHDRAWING, AWAITING_WITHDRAWAL, RETURNING, CLOSING ->
          awaitsOwnOperation(phase);
      case OPEN -> true;
    };
  }

  /** Whether it is in one of the phases that only the queue's own decisions begin. */
  public boolean awaitsOwnOperation(Phase phase) {
    return false;
  }

  public final void touch() {
    scheduler.turns.touch(this);
  }

  /** The queue is going to get a turn. */
  public void onTouched() {}

  public final void use() {
    isUsed = true;
  }

  public final boolean takeUse() {
    boolean wasUsed = isUsed;
    isUsed = false;
    return wasUsed;
  }

  /** Counts work for this queue, in the units of {@link CostMeter}. */
  public final void charge(long cost, int clientNode) {
    account = scheduler.costs.add(id, account, cost, clientNode);
  }

  /** Also if the queue has rested meanwhile: it is not this leader's any more. */
  public final boolean isDeleted() {
    return !scheduler.isCurrent(this);
  }

  /**
   * Sends messages, as far as the watermark and memory allow.
   *
   * @param maxSteps messages after which it stops, and touches the queue for a later burst
   * @return how many messages it has released, sent or dropped
   */
  public abstract int deliver(int maxSteps);

  /** Reads a message from its page. The queue then delivers in the same burst. */
  public final void load(QueueMessages messages, long position, ReadOrder order, Runnable loaded) {
    MessageStore store = context.state().store();
    store.load(
        messages,
        position,
        order,
        () -> {
          loaded.run();
          scheduler.turns.onLoaded(this);
        });
  }

  public final Timer schedule(Runnable task, long delayMs) {
    return timers.set(task, delayMs);
  }

  public final void cancelTimers() {
    timers.close();
  }

  // ---- the catalog

  public final RecordedRules recorded() {
    return recorded;
  }

  public final @Nullable QueueDefinition definition() {
    return context.definitions().find(id);
  }

  public final QueueSettings settings() {
    readSettingsIfOutdated();
    return settings;
  }

  protected final void readSettingsIfOutdated() {
    if (context.definitions().settingsVersion() != settingsVersion) {
      readSettings();
    }
  }

  /**
   * The settings are read for the first time, or may have changed. Any reading of them can lead
   * here, also while an operation is applied, so this must not look at the queue's messages.
   */
  protected void onSettingsRead(QueueSettings present) {}

  /** Looks whether this node has the catalog's lease, and then reads the settings. */
  public final Turn beginTurn() {
    return beginTurn(context.definitions().holdsLease());
  }

  /**
   * For a decision that has just asked for the lease on behalf of several queues, or needs none.
   */
  public final Turn beginTurn(boolean hasLease) {
    if (hasLease) {
      readSettings(); // the news of changed arguments may still wait for the event loop
    }
    return new Turn(this, hasLease, hasLease ? settings : settings());
  }

  /** A deleted queue keeps its last settings. */
  public final void readSettings() {
    QueueDefinitions definitions = context.definitions();
    Object version = definitions.settingsVersion();
    if (version == settingsVersion && settingsSource != null && definitions.has(settingsSource)) {
      return;
    }
    QueueDefinition source = definitions.find(id);
    QueueSettings read = definitions.settings(id);
    if (source != null && definitions.exists(id)) { // another thread may have just deleted it
      settings = read;
      settingsVersion = version;
      settingsSource = source;
      role = source.role();
      onSettingsRead(read);
    }
  }

  /** False for a queue that was deleted before this leader knew it: no rule may decide for it. */
  public final boolean hasSettings() {
    return settingsVersion != null || context.definitions().exists(id);
  }

  /** Has the lease renewed, or touches the queue when this node has got it. */
  final void onLeaseRequired(boolean hadLease) {
    if (hadLease) {
      context.definitions().isCurrent();
    } else {
      scheduler.catalog.await(new Touch(this));
    }
  }

  /** Whether a turn lacked the lease that it required, and the touch is still to come. */
  public final boolean awaitsCatalog() {
    return scheduler.catalog.isWaiting(new Touch(this));
  }

  public final QueueRole role() {
    if (settingsSource == null) {
      readSettings();
    }
    return role;
  }

  /** See {@link QueueContext#defaultConsumerTimeoutMs}. */
  public final long defaultConsumerTimeoutMs() {
    return context.options().consumerTimeoutMs();
  }
}
