package io.quorate.raftqueue.queue.leader.messages;

import static io.quorate.raftqueue.api.catalog.QueueSettings.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class TenantsTest {
  private static final long SECOND = 1_000_000_000;

  private final QueueMessages messages = new MessageStore(new NoPages()).createQueue(1, 1);
  private final Consumer consumer = MessageGroupsTest.consumer(1);
  private final TreeSet<Long> ready = new TreeSet<>();
  private final List<Long> unacked = new ArrayList<>();
  private long nowNanos;
  private final ArrayDeque<Runnable> timers = new ArrayDeque<>();
  private final TenantRates rates =
      new TenantRates(
          () -> nowNanos, (task, delayMs) -> timers.add(task), TokenBucket.ofNewLeader(0, false));
  private final Tenants tenants = new Tenants(messages, ready::contains, caps(UNLIMITED, 0), rates);

  private static TenantSettings caps(long maxUnacked, long intervalNanos) {
    return new TenantSettings(null, maxUnacked, intervalNanos, UNLIMITED);
  }

  private long append(long tenant, long priority) {
    long position = messages.append(MessageStore.content(Message.getDefaultInstance(), 1));
    messages.setValue(Column.TENANT, position, tenant);
    messages.setValue(Column.PRIORITY, position, priority);
    ready.add(position);
    tenants.onEnqueued();
    return position;
  }

  private long tenantOf(long position) {
    return messages.value(Column.TENANT, position);
  }

  private long deliver() {
    long position = tenants.first();
    if (position >= 0) {
      ready.remove(position);
      unacked.add(position);
      tenants.onDelivered(position, consumer, true);
    }
    return position;
  }

  private void release(long position, boolean isRequeue) {
    unacked.remove(Long.valueOf(position));
    tenants.onReleased(position);
    if (isRequeue) {
      ready.add(position);
      tenants.onReady(position);
    } else {
      messages.remove(position);
    }
  }

  private long loadOf(long tenant) {
    return unacked.stream().filter(position -> tenantOf(position) == tenant).count();
  }

  @Property(tries = 300)
  void followsThePlainRule(@ForAll long seed) {
    new TenantsTest().compareWithThePlainRule(new Random(seed)); // all tries share this instance
  }

  private void compareWithThePlainRule(Random random) {
    Map<Long, Integer> waitingSince = new HashMap<>();
    long cap = UNLIMITED;
    for (int step = 0; step < 400; step++) {
      int choice = random.nextInt(20);
      if (choice < 7) {
        waitingSince.putIfAbsent(tenantOf(append(random.nextInt(5), random.nextInt(5) / 4)), step);
      } else if (choice < 13) {
        long expected = plainRule(cap, waitingSince);
        assertThat(deliver()).isEqualTo(expected);
        if (expected >= 0) {
          waitingSince.put(tenantOf(expected), step);
        }
      } else if (choice < 18 && !unacked.isEmpty()) {
        long position = unacked.get(random.nextInt(unacked.size()));
        // A tenant that has nothing else begins to wait anew.
        boolean isLast = countOf(tenantOf(position)) == 1;
        waitingSince.merge(tenantOf(position), step, (since, now) -> isLast ? now : since);
        release(position, random.nextInt(3) == 0);
      } else if (choice == 18 && !ready.isEmpty()) {
        long dropped = ready.pollLast();
        tenants.onNotReady(dropped);
        messages.remove(dropped);
      } else if (choice == 19) {
        cap = random.nextBoolean() ? UNLIMITED : 1 + random.nextInt(3);
        tenants.follow(caps(cap, 0));
      }
      waitingSince.keySet().removeIf(tenant -> countOf(tenant) == 0);
      assertThat(tenants.lanes.keySet()).isEqualTo(waitingSince.keySet());
    }
  }

  private long countOf(long tenant) {
    return loadOf(tenant) + ready.stream().filter(at -> tenantOf(at) == tenant).count();
  }

  private long plainRule(long cap, Map<Long, Integer> waitingSince) {
    return ready.stream()
        .filter(at -> loadOf(tenantOf(at)) < cap)
        .min(
            Comparator.<Long>comparingLong(at -> -messages.value(Column.PRIORITY, at))
                .thenComparingLong(at -> loadOf(tenantOf(at)))
                .thenComparingInt(at -> waitingSince.getOrDefault(tenantOf(at), 0))
                .thenComparingLong(at -> at))
        .orElse(-1L);
  }

  @Test
  void anAnsweredMessageCountsTowardsTheCapButIsNoWork() {
    tenants.follow(caps(2, 0));
    LongStream.of(1, 2, 1, 2, 2).forEach(tenant -> append(tenant, 0));
    assertThat(List.of(deliver(), deliver())).containsExactly(1L, 2L);
    tenants.onAnswered(2);
    assertThat(deliver()).isEqualTo(4);
    tenants.onAnswered(4);
    assertThat(List.of(deliver(), deliver())).containsExactly(3L, -1L);
  }

  @Test
  void aTenantKeepsItsRateWhileItHasNoMessage() {
    tenants.follow(caps(UNLIMITED, SECOND));
    append(1, 0);
    release(deliver(), false);
    long second = append(1, 0);
    long other = append(2, 0);
    assertThat(List.of(deliver(), deliver())).containsExactly(other, -1L);
    assertThat(tenants.nanosToNextToken()).isEqualTo(SECOND - TokenBucket.SLACK_NANOS);
    nowNanos += SECOND;
    assertThat(deliver()).isEqualTo(second);
  }

  @Test
  void aForgottenBucketGivesNoToken() {
    assertThat(rates.nanosToToken(rates.bucketOf(1), SECOND)).isNotPositive();
    for (long tenant = 1; tenant <= TenantRates.MAX_BUCKETS + 10; tenant++) {
      rates.take(tenant, SECOND);
    }
    assertThat(rates.nanosToToken(rates.bucketOf(1), SECOND)).isPositive();
    nowNanos += 2 * SECOND;
    assertThat(rates.nanosToToken(rates.bucketOf(1), SECOND)).isNotPositive();
  }

  @Test
  void theGuessIsTheOrderOfTenantsWithEqualJobs() {
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      append(1 + random.nextInt(50), 0);
    }
    LongSupplier guess = tenants.upcoming();
    for (long guessed : LongStream.generate(guess).limit(2_000).toArray()) {
      assertThat(deliver()).isEqualTo(guessed);
      release(guessed, false);
    }
    assertThat(deliver()).isEqualTo(-1);
  }

  @Test
  void aTenantThatAwaitsItsRateEndsWithItsMessages() {
    tenants.follow(caps(UNLIMITED, SECOND));
    append(1, 0);
    release(deliver(), false);
    long expiring = append(1, 0);
    assertThat(deliver()).isEqualTo(-1);

    ready.remove(expiring);
    tenants.onNotReady(expiring);
    assertThat(tenants.lanes).isEmpty();
    assertThat(tenants.nanosToNextToken()).isEqualTo(Long.MAX_VALUE);
    append(1, 0);
    assertThat(deliver()).as("its rate still holds").isEqualTo(-1);
  }

  @Test
  void fullBucketsAreForgottenWithoutFurtherDeliveries() {
    for (long tenant = 1; tenant <= 25_000; tenant++) {
      rates.take(tenant, SECOND);
    }
    assertThat(timers).hasSize(1);
    timers.remove().run();
    assertThat(rates.bucketCount()).isEqualTo(25_000);

    nowNanos += 2 * SECOND;
    for (int slice = 0; slice < 3; slice++) {
      timers.remove().run();
    }
    assertThat(rates.bucketCount()).isZero();
    assertThat(timers).isEmpty();
  }
}
