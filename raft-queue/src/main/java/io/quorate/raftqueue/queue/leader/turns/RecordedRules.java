package io.quorate.raftqueue.queue.leader.turns;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.SetLimits;
import io.quorate.log.v1.SetTrashLabel;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.operation.LimitCodec;
import io.quorate.raftqueue.queue.LimitHistory;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tells the replicas of a queue what they need to send a message to the trash, because they know no
 * settings: the limits that hold, and the queue's label. Each method appends an operation only if
 * the log has something else, and comes before the operation that depends on it.
 */
public final class RecordedRules {

  private final ScheduledQueue queue;

  // What this leader has proposed last; null if the state is current.
  private @Nullable DropLimits limits;
  private @Nullable ByteString label;

  // What they were last compared with, so that most calls cost one comparison.
  private @Nullable QueueSettings limitsSource;
  private @Nullable QueueSettings labelSource;
  private @Nullable Object labelVersion;

  /**
   * The last settings below level 5. Without them, an upgrade would take each limit of a policy for
   * a new one.
   */
  private @Nullable QueueSettings beforeUpgrade;

  RecordedRules(ScheduledQueue queue) {
    this.queue = queue;
  }

  /**
   * A message is about to enter the queue. If a new limit has sent it here, it comes under no
   * limit, so that a slip in a policy cannot destroy it at the second step.
   */
  public void recordArrival(QueueSettings settings, boolean isByNewLimit) {
    recordLimits(isByNewLimit && isRecorded() ? QueueSettings.NONE : settings);
  }

  /** These settings hold for the messages that come next, or are about to drop one. */
  @SuppressWarnings("ReferenceEquality") // the queue keeps its settings until they may have changed
  public void recordLimits(QueueSettings settings) {
    if (settings == limitsSource) {
      return;
    }
    if (!isRecorded()) {
      beforeUpgrade = settings;
      return;
    }
    QueueDefinition definition = queue.definition();
    if (definition == null || !definition.ref().replicated()) {
      limitsSource = definition == null ? null : settings;
      return;
    }
    limitsSource = settings;
    QueueState state = queue.state();
    DropLimits recorded = limits != null || state == null ? limits : state.limits().present();
    DropLimits present = DropLimits.of(settings);
    if (!present.equals(recorded == null ? DropLimits.ofDeclaration(definition) : recorded)) {
      limits = present;
      queue.context.append(Operation.newBuilder().setSetLimits(operationFor(definition, settings)));
    }
  }

  /** The operation that records the limits of these settings. */
  private SetLimits operationFor(QueueDefinition definition, QueueSettings settings) {
    DropLimits earlier =
        beforeUpgrade == null ? DropLimits.ofDeclaration(definition) : DropLimits.of(beforeUpgrade);
    return SetLimits.newBuilder()
        .setQueueId(queue.id())
        .setLimits(LimitCodec.encode(DropLimits.of(settings)))
        .setEarlier(LimitCodec.encode(earlier))
        .build();
  }

  /** The history that the queue, which must have a state, would have with other settings. */
  public LimitHistory historyWith(QueueSettings next) {
    QueueState state = Objects.requireNonNull(queue.state());
    QueueDefinition definition = queue.definition(); // another thread can delete it
    return definition == null ? state.limits() : state.limitsAfter(operationFor(definition, next));
  }

  /** Whether the queue has had other limits than those of its declaration. */
  public boolean hasLimits() {
    QueueState state = queue.state();
    return limits != null || (state != null && state.limits().present() != null);
  }

  /** An operation follows that can send a message to the trash. */
  @SuppressWarnings("ReferenceEquality") // as above
  public void recordLabel() {
    QueueDefinitions definitions = queue.context.definitions();
    Object version = definitions.settingsVersion();
    QueueSettings settings = queue.settings();
    if ((settings == labelSource && version == labelVersion) || !isRecorded()) {
      return;
    }
    TrashLabel found = definitions.labelOfMessages(queue.id());
    if (found == null && !definitions.exists(queue.id())) {
      return; // another thread has just deleted it, and the former label still holds
    }
    labelSource = settings;
    labelVersion = version;
    QueueState state = queue.state();
    ByteString stored = state == null ? ByteString.EMPTY : state.trashLabel();
    ByteString present = found == null ? ByteString.EMPTY : found.toByteString();
    if (!present.equals(label == null ? stored : label)) {
      label = present;
      queue.context.append(
          Operation.newBuilder()
              .setSetTrashLabel(
                  SetTrashLabel.newBuilder().setQueueId(queue.id()).setLabel(present)));
    }
  }

  private boolean isRecorded() {
    return queue.context.definitions().level() >= Release.LEVEL_5;
  }
}
