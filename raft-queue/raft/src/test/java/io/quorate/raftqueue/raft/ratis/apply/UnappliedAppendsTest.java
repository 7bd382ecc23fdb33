package io.quorate.raftqueue.raft.ratis.apply;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class UnappliedAppendsTest {
  private static final long LARGE = UnappliedAppends.MAX_BYTES * 3 / 4;

  private long applied;
  private long committed;
  private final UnappliedAppends appends =
      new UnappliedAppends(() -> applied, () -> committed, 600_000);

  @Test
  void aReplyWaitsForCommittedEntriesOnly() {
    assertThat(appends.onAppended(1, LARGE)).isDone();
    assertThat(appends.onAppended(2, LARGE)).isDone();
    committed = 2;
    CompletableFuture<Boolean> room = appends.onAppended(3, 2 * LARGE);
    applied = 1;
    appends.onApplied();
    assertThat(room).isNotDone();
    applied = 2;
    appends.onApplied();
    assertThat(room).isDone();
  }

  @Test
  void anAppendThatIsSentAgainCountsOnce() {
    committed = 1;
    assertThat(appends.onAppended(2, LARGE)).isDone();
    assertThat(appends.onAppended(2, LARGE)).isDone();
  }
}
