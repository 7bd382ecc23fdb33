package io.quorate.raftqueue.api.message;

import io.quorate.message.v1.MessageKeys;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * What a publisher demands of the queues for one message.
 *
 * @param ttlMs how long it may stay in a queue, in milliseconds; {@link QueueSettings#UNLIMITED}
 *     leaves that to the queue
 * @param delayMs how long it waits before it is ready, in milliseconds; 0: not at all
 * @param priority -1 without one
 * @param number null unless the producer numbers its messages
 * @param group a hash of the message's group; 0 without one
 * @param keys null without any; see {@code KeyHeaders}
 * @param notBeforeMs when it is ready, in milliseconds since 1970; 0 unless the publisher names a
 *     time. With one, {@code delayMs} is only an estimate above 0.
 */
public record PublishOptions(
    long ttlMs,
    long delayMs,
    int priority,
    @Nullable Number number,
    long group,
    @Nullable MessageKeys keys,
    long notBeforeMs) {

  public static final PublishOptions NONE =
      new PublishOptions(QueueSettings.UNLIMITED, 0, -1, null, 0);

  /** The header that names the group of a message. */
  public static final String GROUP = "x-group";

  /** No protocol has a priority from here on: see {@link #ahead}. */
  public static final int AHEAD = 1 << 10;

  /** Without a time. */
  public PublishOptions(
      long ttlMs,
      long delayMs,
      int priority,
      @Nullable Number number,
      long group,
      @Nullable MessageKeys keys) {
    this(ttlMs, delayMs, priority, number, group, keys, 0);
  }

  /** Without keys. */
  public PublishOptions(
      long ttlMs, long delayMs, int priority, @Nullable Number number, long group) {
    this(ttlMs, delayMs, priority, number, group, null);
  }

  public PublishOptions withKeys(@Nullable MessageKeys others) {
    return others == null
        ? this
        : new PublishOptions(ttlMs, delayMs, priority, number, group, others, notBeforeMs);
  }

  /** Its key for deduplication counts against later messages only, as that of a dead letter. */
  public PublishOptions asNoDuplicate() {
    return keys == null ? this : withKeys(keys.toBuilder().setIsDeadLetter(true).build());
  }

  /** Whether the message cancels delayed ones. Its outcome is UNROUTED if it finds none. */
  public boolean isCancellation() {
    return keys != null && keys.getCancelledKey() != 0;
  }

  /**
   * The message is delivered before the others of its priority, also in a queue without priorities.
   */
  public PublishOptions ahead() {
    return new PublishOptions(
        ttlMs, delayMs, AHEAD + 1 + priority, number, group, keys, notBeforeMs);
  }

  /** The delay replaces a time. */
  public PublishOptions withDelay(long millis) {
    return millis == delayMs && notBeforeMs == 0
        ? this
        : new PublishOptions(ttlMs, millis, priority, number, group, keys);
  }

  /**
   * The queue's leader compares the time with the cluster's clock, since this node's can be wrong.
   */
  public PublishOptions notBefore(long timeMs, long nowMs) {
    return new PublishOptions(
        ttlMs, Math.max(1, timeMs - nowMs), priority, number, group, keys, timeMs);
  }

  public PublishOptions withoutNumber() {
    return number == null
        ? this
        : new PublishOptions(ttlMs, delayMs, priority, null, group, keys, notBeforeMs);
  }

  /** The hash by which a queue knows the tenant with this value of its key; 0 without a value. */
  public static long tenant(@Nullable Object name) {
    return group(TenantSettings.identity(name));
  }

  /** The hash of a group: different groups have different ones, but for one pair in 2^64. */
  public static long group(@Nullable Object name) {
    if (name == null) {
      return 0;
    }
    long hash = 0xcbf29ce484222325L;
    byte[] bytes =
        name instanceof byte[] binary
            ? binary
            : String.valueOf(name).getBytes(StandardCharsets.UTF_8);
    for (byte next : bytes) {
      hash = (hash ^ next) * 0x100000001b3L;
    }
    return hash == 0 ? 1 : hash;
  }

  /**
   * The number of a message: each queue takes it once, however often it is published.
   *
   * @param producer the name of the producer
   * @param epoch messages of lower epochs of the producer are refused
   * @param sequence 1 or more; in any order, with gaps
   * @param floor all messages of the producer below this number were answered
   * @param isKeptIfRefused whether the producer keeps a refused message, which no queue then
   *     dead-letters.
   */
  public record Number(
      String producer,
      long epoch,
      long sequence,
      long floor,
      boolean isKeptIfRefused,
      Origin origin) {

    /** What a queue has to know of the sender in order to destroy no message unasked. */
    public enum Origin {
      BROKER,
      /** A client may have given the number to another message before. */
      CLIENT,
      /**
       * A limit that came after the message has sent it on its way, as a dead letter or through the
       * trash. So nobody has chosen the limits of its target for it.
       */
      NEW_LIMIT
    }

    public Number(String producer, long epoch, long sequence, long floor) {
      this(producer, epoch, sequence, floor, false, Origin.BROKER);
    }
  }
}
