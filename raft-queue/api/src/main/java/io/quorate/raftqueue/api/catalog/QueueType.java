package io.quorate.raftqueue.api.catalog;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The values of {@code x-queue-type}, and the defaults in which the types differ. */
public enum QueueType {
  CLASSIC("classic", "classic_queues", QueueSettings.UNLIMITED, 0, 0),
  QUORUM("quorum", "quorum_queues", 20, 31, 4),
  STREAM("stream", "streams", QueueSettings.UNLIMITED, 0, 0);

  private final String label;
  private final String policyTarget;
  private final long defaultDeliveryLimit;

  /** 0 if each queue names its own. */
  final int maxPriority;

  final int defaultPriority;

  QueueType(
      String label, String policyTarget, long deliveryLimit, int maxPriority, int defaultPriority) {
    this.label = label;
    this.policyTarget = policyTarget;
    this.defaultDeliveryLimit = deliveryLimit;
    this.maxPriority = maxPriority;
    this.defaultPriority = defaultPriority;
  }

  /** The type with this label; null if there is none. */
  public static @Nullable QueueType find(@Nullable Object label) {
    for (QueueType type : values()) {
      if (type.label.equals(label)) {
        return type;
      }
    }
    return null;
  }

  /** The type of a queue with these arguments. */
  public static QueueType of(Map<String, Object> arguments) {
    QueueType type = find(arguments.get(QueueArgument.TYPE.label()));
    return type == null ? CLASSIC : type;
  }

  public String label() {
    return label;
  }

  /** The value of {@link PolicyDefinition#appliesTo} for the queues of this type only. */
  public String policyTarget() {
    return policyTarget;
  }

  /** How often a message may be requeued if neither an argument nor a policy sets that. */
  public long defaultDeliveryLimit() {
    return defaultDeliveryLimit;
  }

  /** Whether its queues can be transient, exclusive, or named by the broker. */
  public boolean canBeTemporary() {
    return this == CLASSIC;
  }

  /**
   * Whether a message leaves when it is consumed. Only then can it be got, purged or moved, and a
   * backlog is a problem.
   */
  public boolean givesMessagesUp() {
    return this != STREAM;
  }
}
