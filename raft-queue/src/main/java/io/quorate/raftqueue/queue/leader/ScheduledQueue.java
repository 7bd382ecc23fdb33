package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueRole;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.queue.QueueListener;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import org.jspecify.annotations.Nullable;

/**
 * A queue of any type, or an outbox, which {@link QueueLeaders} gives a turn at the end of a burst.
 */
abstract class ScheduledQueue implements QueueListener {

  /** A record, so that a queue waits for the catalog once. */
  private record Touch(ScheduledQueue queue) implements Runnable {
    @Override
    public void run() {
      queue.touch();
    }
  }

  final LeaderContext context;
  final QueueLeaders leaders;
  private final long id;
  private final QueueTimers timers = new QueueTimers(this);

  /** Whether it is listed in {@link QueueLeaders#touch}. */
  boolean touched;

  private CostMeter.@Nullable Account account;

  private boolean isUsed;
  private boolean isRemnant;
  private QueueSettings settings = QueueSettings.NONE;

  // What the settings were read from; null before that.
  private @Nullable Object settingsVersion;
  private @Nullable QueueDefinition settingsSource;

  ScheduledQueue(long id, LeaderContext context, QueueLeaders leaders) {
    this.id = id;
    this.context = context;
    this.leaders = leaders;
  }

  public final long id() {
    return id;
  }

  public final @Nullable QueueState state() {
    return context.state().queue(id);
  }

  public final boolean isSetAside() {
    return context.state().quarantines().has(id);
  }

  public final void touch() {
    leaders.turns.touch(this);
  }

  public final void use() {
    isUsed = true;
  }

  public final boolean takeUse() {
    boolean wasUsed = isUsed;
    isUsed = false;
    return wasUsed;
  }

  /** Counts work for this queue, in the units of {@link CostMeter}. */
  final void charge(long cost, int clientNode) {
    account = leaders.costs.add(id, account, cost, clientNode);
  }

  /** Also if the queue has rested meanwhile: it is not this leader's any more. */
  final boolean isDeleted() {
    return !leaders.isCurrent(this);
  }

  /**
   * Sends messages, as far as the watermark and memory allow.
   *
   * @param maxSteps messages after which it stops, and touches the queue for a later burst
   * @return how many messages it has released, sent or dropped
   */
  abstract int deliver(int maxSteps);

  /** Reads a message from its page. The queue then delivers in the same burst. */
  final void load(QueueMessages messages, long position, Runnable loaded) {
    MessageStore store = context.state().store();
    store.load(
        messages,
        position,
        () -> {
          loaded.run();
          leaders.turns.onLoaded(this);
        });
    store.readAhead(messages, position);
  }

  public final Timer schedule(Runnable task, long delayMs) {
    return timers.set(task, delayMs);
  }

  public final void cancelTimers() {
    timers.close();
  }

  // ---- the catalog

  public final @Nullable QueueDefinition definition() {
    return context.definitions().find(id);
  }

  public final QueueSettings settings() {
    if (context.definitions().settingsVersion() != settingsVersion) {
      readSettings();
    }
    return settings;
  }

  /** The news of changed arguments may still wait for the event loop, so it looks for itself. */
  public final QueueSettings settings(CatalogProof current) {
    readSettings();
    return settings;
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
      isRemnant = source.role() == QueueRole.REMNANT;
    }
  }

  /** False for a queue that was deleted before this leader knew it: no rule may decide for it. */
  final boolean hasSettings() {
    return settingsVersion != null || context.definitions().exists(id);
  }

  public final @Nullable CatalogProof currentCatalog() {
    return leaders.catalog.ask(new Touch(this));
  }

  /** Whether {@link #currentCatalog} was null, and the touch is still to come. */
  final boolean awaitsCatalog() {
    return leaders.catalog.isWaiting(new Touch(this));
  }

  public final void withCurrentCatalog(java.util.function.Consumer<CatalogProof> task) {
    CatalogProof current = leaders.catalog.ask(() -> schedule(() -> withCurrentCatalog(task), 0));
    if (current != null) {
      task.accept(current);
    }
  }

  /** Whether it is deleted, and only forwards its letters. */
  public final boolean isRemnant() {
    if (settingsSource == null) {
      readSettings();
    }
    return isRemnant;
  }

  /** See {@link QueueContext#defaultConsumerTimeoutMs}. */
  public final long defaultConsumerTimeoutMs() {
    return context.options().consumerTimeoutMs();
  }
}
