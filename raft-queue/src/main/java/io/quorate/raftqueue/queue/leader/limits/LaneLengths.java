package io.quorate.raftqueue.queue.leader.limits;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.queue.KeyCounts;
import io.quorate.raftqueue.queue.KeyedMessages;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * How many messages each tenant of a queue has ({@code x-tenant-max-length}), and each tenant or
 * group has in the log. Every replica counts the stored ones, so a new leader knows them at once.
 */
public final class LaneLengths {
  /** The larger tenants leave this part of their queue's memory for keys to the smaller ones. */
  private static final int RESERVE_DIVISOR = 16;

  private static final KeyCounts NONE = new KeyCounts();

  private final QueueContext queue;
  private final LengthLimit length;
  private final Supplier<@Nullable KeyCounts> tenants;

  /** Null until it is needed: most queues have no lanes. */
  private @Nullable KeyCounts proposed;

  /**
   * @param tenants as {@link KeyedMessages#tenantsOf}
   */
  public LaneLengths(
      QueueContext queue, LengthLimit length, Supplier<@Nullable KeyCounts> tenants) {
    this.queue = queue;
    this.length = length;
    this.tenants = tenants;
  }

  public void onProposed(long lane) {
    if (lane != 0) {
      proposed = proposed == null ? new KeyCounts() : proposed;
      proposed.add(lane);
    }
  }

  /** Whether {@link #onApplied} has anything to do. */
  public boolean anyProposed() {
    return proposedLanes() > 0;
  }

  /** A proposed message is in the queue, or is not going to be. */
  public void onApplied(long lane) {
    if (proposed != null) {
      proposed.remove(lane);
    }
  }

  public int proposedLanes() {
    return proposed == null ? 0 : proposed.size();
  }

  public long proposedOf(long lane) {
    KeyCounts counts = proposed == null ? NONE : proposed;
    return lane == 0 ? length.proposed() - counts.total() : counts.of(lane);
  }

  private KeyCounts stored() {
    KeyCounts counts = tenants.get();
    return counts == null ? NONE : counts;
  }

  private long storedOf(long tenant) {
    QueueState state = queue.state();
    if (tenant != 0 || state == null) {
      return stored().of(tenant);
    }
    return state.messages().count() - queue.messages().letterCount() - stored().total();
  }

  /** How many more messages of a tenant may wait. A message waits unless a consumer has it. */
  public long roomOf(long tenant, TenantSettings caps) {
    if (caps.maxLength() == QueueSettings.UNLIMITED) {
      return QueueSettings.UNLIMITED;
    }
    long waiting = storedOf(tenant) + proposedOf(tenant) - queue.messages().unackedOfTenant(tenant);
    return Math.max(0, caps.maxLength() - Math.max(0, waiting));
  }

  /**
   * How much memory for keys has to be free for the proposed messages and one of this tenant.
   *
   * @param replacesOldest whether a length limit drops another message for it
   */
  long bytesFor(long tenant, boolean replacesOldest) {
    KeyCounts stored = stored();
    long own = stored.of(tenant);
    if (own > 0 && replacesOldest) {
      return 0;
    }
    long bytes =
        (length.proposed() + 1) * KeyedMessages.KEY_BYTES
            + (proposedLanes() + (own == 0 ? 1L : 0)) * KeyedMessages.TENANT_BYTES;
    boolean isLarge = own > 0 && own * stored.size() >= stored.total();
    return isLarge ? bytes + KeyedMessages.bytesOf(stored) / RESERVE_DIVISOR : bytes;
  }
}
