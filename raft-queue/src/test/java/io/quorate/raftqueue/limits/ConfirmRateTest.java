package io.quorate.raftqueue.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A publisher that uses up every budget, before a shard that confirms 32 KiB a millisecond. */
class ConfirmRateTest {

  private static final long PER_MS = 32 << 10;

  @ParameterizedTest
  @CsvSource({"2, 30", "100, 130"})
  void aStreamKeepsTheShardBusyWithoutABacklog(int roundTripMs, int longestWaitMs) {
    AtomicLong nowMs = new AtomicLong();
    ConfirmRate rate = new ConfirmRate(() -> nowMs.get() * 1_000_000);
    Queue<Long> dueMs = new ArrayDeque<>();
    long lastDueMs = 0;
    long confirmed = 0;
    long longest = 0;
    for (long now = 0; now < 120_000; now = nowMs.incrementAndGet()) {
      boolean isMeasured = now >= 110_000;
      while (!dueMs.isEmpty() && dueMs.peek() <= now) {
        dueMs.remove();
        rate.onConfirmed(PER_MS);
        confirmed += isMeasured ? 1 : 0;
      }
      while (rate.inFlight() < rate.costInShortTime()) {
        rate.shorten();
        rate.onSent(PER_MS);
        lastDueMs = Math.max(lastDueMs + 1, now + roundTripMs);
        dueMs.add(lastDueMs);
        longest = Math.max(longest, isMeasured ? lastDueMs - now : 0);
      }
    }
    assertThat(confirmed).isGreaterThan(9_000);
    assertThat(longest).isLessThanOrEqualTo(longestWaitMs);
  }
}
