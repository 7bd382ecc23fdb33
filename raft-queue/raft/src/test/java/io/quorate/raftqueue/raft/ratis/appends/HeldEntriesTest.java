package io.quorate.raftqueue.raft.ratis.appends;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeldEntriesTest {

  private static final long MS = 1_000_000;

  private final HeldEntries held = new HeldEntries();

  @Test
  void entriesAreHeldForTenMillisecondsAfterAnAppend() {
    held.onSent(0);
    assertThat(held.hold(1, MS)).isTrue();
    assertThat(held.hold(2, 9 * MS)).isTrue();
    assertThat(held.leftNanos(9 * MS)).isEqualTo(MS);
    assertThat(held.hold(3, 10 * MS)).isFalse();
    assertThat(held.count()).isZero();
  }

  @Test
  void nothingIsHeldFromAFollowerThatIsBehind() {
    held.onSent(0);
    assertThat(held.hold(2, MS)).isFalse();
    for (int unsent = 1; unsent <= HeldEntries.MAX_ENTRIES + 2; unsent++) {
      assertThat(held.hold(unsent, MS)).isEqualTo(unsent <= HeldEntries.MAX_ENTRIES);
    }
  }

  @Test
  void aSlowOrUnknownFollowerDoesNotStandInForAnother() {
    HeldEntries spare = new HeldEntries();
    assertThat(held.patienceNanos(spare)).isZero();
    held.onAcknowledged(MS);
    assertThat(held.patienceNanos(spare)).isZero();
    spare.onAcknowledged(MS);
    assertThat(held.patienceNanos(spare)).isEqualTo(HeldEntries.LATE_NANOS);
    held.onAcknowledged(10 * MS);
    assertThat(held.patienceNanos(spare)).isZero();
  }
}
