package io.quorate.raftqueue.api.stats;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The tenants of a queue, as its leader knows them.
 *
 * @param count how many tenants have ready or unacknowledged messages
 * @param largest those with the most such messages, the largest first
 */
public record QueueTenants(long count, List<Tenant> largest) {
  /** Of a queue that has no {@code tenant-key} in force. */
  public static final QueueTenants NONE = new QueueTenants(0, List.of());

  /** The most tenants that one request lists. */
  public static final int MAX_LISTED = 100;

  /** A longer name is cut to so many characters. */
  public static final int MAX_NAME_LENGTH = 255;

  /**
   * One tenant. A queue keeps only a hash of its name, so the name comes from one of its messages.
   *
   * @param name null if {@code isWithoutKey}, if the message could not be read, or if it came under
   *     an earlier {@code tenant-key}
   * @param isWithoutKey whether these are the messages that name no tenant, or that came before the
   *     queue had the key
   * @param oldestMs the age of its oldest ready or unacknowledged message
   * @param heldBy the policy key of the cap that holds its ready messages back now, such as {@code
   *     tenant-max-unacked} or {@code max-unacked}; null if none does
   * @param isFull whether {@code tenant-max-length} refuses its next message
   */
  public record Tenant(
      @Nullable String name,
      boolean isWithoutKey,
      long ready,
      long unacked,
      long oldestMs,
      @Nullable String heldBy,
      boolean isFull) {}
}
