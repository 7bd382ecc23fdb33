package io.quorate.raftqueue.api.catalog;

import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How long a requeued message waits before it is delivered again, by the arguments {@code
 * x-delayed-retry-…} of its queue. Times are in milliseconds.
 *
 * @param minMs the first pause
 * @param maxMs the longest pause; {@link QueueSettings#UNLIMITED} if it is not set
 * @param multiplier by how much each pause exceeds the one before; 0 if the pauses grow linearly
 * @param jitter the share of its length by which a pause can be longer
 */
public record RetryPauses(Type type, long minMs, long maxMs, double multiplier, double jitter) {

  /** Which requeues are followed by a pause. */
  public enum Type {
    DISABLED,
    ALL,
    FAILED,
    RETURNED
  }

  /** No requeued message waits. */
  public static final RetryPauses NONE = new RetryPauses(Type.DISABLED, 0, 0, 0, 0);

  /** Only pauses with a multiplier have it, so that linear ones stay as RabbitMQ has them. */
  private static final double DEFAULT_JITTER = 0.2;

  static RetryPauses of(Function<QueueArgument, @Nullable Object> values, RetryCounts rule) {
    long minMs = QueueArgument.RETRY_MIN.limitOf(values.apply(QueueArgument.RETRY_MIN));
    if (!(values.apply(QueueArgument.RETRY_TYPE) instanceof String type)
        || type.equals("disabled")
        || minMs == QueueSettings.UNLIMITED) {
      return NONE;
    }
    double multiplier = fraction(QueueArgument.RETRY_MULTIPLIER, values, 0);
    double jitter =
        fraction(QueueArgument.RETRY_JITTER, values, multiplier == 0 ? 0 : DEFAULT_JITTER);
    long maxMs = QueueArgument.RETRY_MAX.limitOf(values.apply(QueueArgument.RETRY_MAX));
    if (rule == RetryCounts.ALL) {
      return new RetryPauses(Type.ALL, minMs, maxMs, multiplier, jitter);
    }
    // As in RabbitMQ 4.3, the pauses do not grow without a maximum.
    boolean isConstant = multiplier == 0 && maxMs == QueueSettings.UNLIMITED;
    return new RetryPauses(
        Type.valueOf(type.toUpperCase(Locale.ROOT)),
        minMs,
        maxMs,
        isConstant ? 1 : multiplier,
        jitter);
  }

  private static double fraction(
      QueueArgument row, Function<QueueArgument, @Nullable Object> values, double otherwise) {
    return Objects.requireNonNullElse(row.validValues().fraction(values.apply(row)), otherwise);
  }

  /** Whether a pause follows a failed delivery, or else one that only returns its message. */
  public boolean follows(boolean isFailure) {
    return type == Type.ALL || type == (isFailure ? Type.FAILED : Type.RETURNED);
  }

  /**
   * The number of a message's pause. Linear pauses grow with its attempts, as in RabbitMQ.
   * Exponential ones grow with each requeue that they follow, even if it uses up no attempt.
   */
  public long numberOf(long attempts, long requeues) {
    if (multiplier <= 1 || type == Type.FAILED) {
      return attempts;
    }
    return type == Type.RETURNED ? requeues - attempts : requeues;
  }

  /**
   * The pause before a retry. The jitter lengthens it. Near the maximum there is no room for that,
   * so there the pauses spread below the maximum, but not below the minimum.
   *
   * @param number as {@link #numberOf} gives it; 0 counts as 1
   * @param position of the message. With the queue it stands in for chance, so that every leader
   *     computes the same pause.
   */
  public long lengthMs(long number, long queueId, long position) {
    long retry = Math.max(1, number);
    double nominal = minMs * (multiplier == 0 ? retry : StrictMath.pow(multiplier, retry - 1.0));
    double longest = Math.min(nominal * (1 + jitter), Math.min(maxMs, QueueArgument.MAX_MILLIS));
    double shortest = Math.min(longest, Math.max(minMs, longest / (1 + jitter)));
    return Math.round(
        shortest + (longest - shortest) * share(mix(mix(queueId) + position) + retry));
  }

  /** Returns a number from 0 to 1. */
  private static double share(long value) {
    return (mix(value) >>> 11) * 0x1p-53;
  }

  /** The finalizer of SplitMix64, which gives neighbouring numbers unrelated hashes. */
  private static long mix(long value) {
    long hash = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    hash = (hash ^ (hash >>> 27)) * 0x94d049bb133111ebL;
    return hash ^ (hash >>> 31);
  }
}
