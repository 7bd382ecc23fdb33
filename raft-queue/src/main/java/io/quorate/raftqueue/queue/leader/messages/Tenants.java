package io.quorate.raftqueue.queue.leader.messages;

import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The tenants of one queue ({@code x-tenant-key}), and the caps on their deliveries. The memory for
 * keys bounds their number.
 */
public final class Tenants extends QueueLanes {

  /**
   * What a tenant has.
   *
   * @param oldest the lowest position of its ready and unacknowledged messages
   * @param newest the position of its last ready message, which stays longest; else {@code oldest}
   * @param cap its own one that holds it back; null if none does
   */
  public record Backlog(
      long id, int ready, int unacked, long oldest, long newest, @Nullable QueueArgument cap) {}

  /** All tenants can get a token at the same time, and a search takes only so many in each step. */
  private static final int MAX_ENDED_WAITS = 16;

  private static final Comparator<Lane> BY_SIZE =
      Comparator.<Lane>comparingLong(tenant -> (long) tenant.ready.count() + tenant.unacked)
          .thenComparingLong(tenant -> tenant.id);

  private static final Comparator<Lane> BY_NEXT_TOKEN =
      Comparator.comparing(Tenants::emptyBucketOf).thenComparingLong(tenant -> tenant.id);

  private final TenantRates rates;
  private final TreeSet<Lane> waits = new TreeSet<>(BY_NEXT_TOKEN);
  private TenantSettings caps;

  Tenants(QueueMessages messages, LongPredicate isReady, TenantSettings caps, TenantRates rates) {
    super(messages, Column.TENANT, isReady, true);
    this.caps = caps;
    this.rates = rates;
  }

  /** A lower cap needs no work here, because each tenant is checked when it is next. */
  void follow(TenantSettings present) {
    boolean isRaised = present.maxUnacked() > caps.maxUnacked();
    caps = present;
    if (isRaised) {
      relist(LATER);
    }
  }

  @Override
  Object receiver(Lane tenant) {
    return tenant.emptyBucket != null || tenant.unacked >= caps.maxUnacked() ? LATER : ANY;
  }

  @Override
  boolean confirm(Lane tenant) {
    if (lacksToken(tenant)) {
      tenant.emptyBucket = rates.bucketOf(tenant.id);
      waits.add(tenant);
    }
    list(tenant);
    return tenant.receiver == ANY;
  }

  private boolean lacksToken(Lane tenant) {
    return caps.deliveryIntervalNanos() > 0
        && rates.nanosToToken(rates.bucketOf(tenant.id), caps.deliveryIntervalNanos()) > 0;
  }

  @Override
  int endWaits() {
    int ended = 0;
    for (; ended < MAX_ENDED_WAITS && nanosToNextToken() <= 0; ended++) {
      Lane tenant = waits.first();
      endWait(tenant);
      list(tenant);
    }
    return ended;
  }

  @Override
  void onEmpty(Lane tenant) {
    if (tenant.emptyBucket != null) {
      endWait(tenant);
    }
  }

  private void endWait(Lane tenant) {
    waits.remove(tenant);
    tenant.emptyBucket = null;
  }

  private static TokenBucket emptyBucketOf(Lane waiting) {
    return Objects.requireNonNull(waiting.emptyBucket);
  }

  /** Returns {@code Long.MAX_VALUE} if no tenant waits for its rate. */
  long nanosToNextToken() {
    return waits.isEmpty()
        ? Long.MAX_VALUE
        : rates.nanosToToken(emptyBucketOf(waits.first()), caps.deliveryIntervalNanos());
  }

  @Override
  void onDelivered(long position, Consumer consumer, boolean isWorking) {
    if (caps.deliveryIntervalNanos() > 0) {
      rates.take(messages.value(Column.TENANT, position), caps.deliveryIntervalNanos());
    }
    super.onDelivered(position, consumer, isWorking);
  }

  int unackedOf(long id) {
    Lane tenant = lanes.get(id);
    return tenant == null ? 0 : tenant.unacked;
  }

  // ---- for operators

  /** Sorts further messages by tenant. The figures are complete once this has returned true. */
  public boolean prepareFigures() {
    return index();
  }

  public long count() {
    return lanes.values().stream().filter(Tenants::hasMessages).count();
  }

  private static boolean hasMessages(Lane tenant) {
    return tenant.ready.count() > 0 || tenant.unacked > 0;
  }

  /** The largest is first. */
  public List<Backlog> largest(int max) {
    PriorityQueue<Lane> largest = new PriorityQueue<>(BY_SIZE);
    for (Lane tenant : lanes.values()) {
      if (hasMessages(tenant) && largest.add(tenant) && largest.size() > max) {
        largest.remove();
      }
    }
    Map<Lane, Long> oldest = new HashMap<>();
    largest.forEach(tenant -> oldest.put(tenant, tenant.ready.oldest()));
    taken.forEach(
        (position, message) ->
            oldest.computeIfPresent(message.lane, (tenant, known) -> Math.min(known, position)));
    return oldest.entrySet().stream()
        .sorted(Map.Entry.comparingByKey(BY_SIZE.reversed()))
        .map(one -> describe(one.getKey(), one.getValue()))
        .toList();
  }

  private Backlog describe(Lane tenant, long oldest) {
    QueueArgument cap = null;
    if (tenant.unacked >= caps.maxUnacked()) {
      cap = QueueArgument.TENANT_MAX_UNACKED;
    } else if (lacksToken(tenant)) {
      cap = QueueArgument.TENANT_MAX_DELIVERY_RATE;
    }
    long newest = tenant.ready.count() == 0 ? oldest : ReadyPositions.position(tenant.ready.last());
    return new Backlog(tenant.id, tenant.ready.count(), tenant.unacked, oldest, newest, cap);
  }
}
