package io.quorate.raftqueue.raft.ratis.appends;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.appends.FollowerProgress.PendingAppend;
import io.quorate.raftqueue.raft.ratis.appends.FollowerProgress.State;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FollowerProgressTest {
  private static final int MAX_BYTES = 1_000;
  private static final int MAX_APPEND_BYTES = 600;
  private static final int LOG_ENTRIES = 200;

  @Test
  void aFollowerGetsOneAppendUntilItRepliesAndThenSeveral() {
    FollowerProgress progress = new FollowerProgress(MAX_BYTES);
    progress.add(0, new PendingAppend(-1, 10, 0));
    assertThat(progress.isFull()).as("after a heartbeat").isFalse();
    progress.add(1, new PendingAppend(5, 10, 0));
    assertThat(progress.isFull()).isTrue();
    progress.onReplied(progress.remove(0) != null);
    for (int call = 2; call <= FollowerProgress.MAX_APPENDS_IN_FLIGHT; call++) {
      assertThat(progress.isFull()).isFalse();
      progress.add(call, new PendingAppend(4 + call, 10, 0));
    }
    assertThat(progress.isFull()).isTrue();
    assertThat(progress.onStreamEnded(-1)).isEqualTo(5);
  }

  @Test
  void theWindowHoldsAndTheFollowerGetsTheWholeLogWhateverBreaks() {
    Set<State> seen = EnumSet.noneOf(State.class);
    for (int seed = 0; seed < 200; seed++) {
      Replication run = new Replication(seed);
      for (int step = 0; step < 200; step++) {
        run.stepWithFaults();
        run.check();
        seen.add(run.progress.state());
      }
      for (int step = 0; step < 4 * LOG_ENTRIES; step++) {
        run.send();
        run.reply();
      }
      assertThat(run.stored).as("entries of the follower, seed %d", seed).isEqualTo(LOG_ENTRIES);
      assertThat(run.progress.hasPendingEntries()).isFalse();
    }
    assertThat(seen).containsExactlyInAnyOrder(State.values());
  }

  /** A leader and a follower, which refuses an append that would leave a gap in its log. */
  private static final class Replication {
    private record Append(long call, long next, int entries, int bytes) {}

    private final FollowerProgress progress = new FollowerProgress(MAX_BYTES);
    private final Deque<Append> socket = new ArrayDeque<>();
    private final int seed;
    private final Random random;
    private long calls;
    private long firstCountedCall;
    private boolean hasReplied;
    private long next;
    private long matched = -1;
    private long stored;

    Replication(int seed) {
      this.seed = seed;
      this.random = new Random(seed);
      this.next = random.nextInt(20);
      this.stored = random.nextInt(20);
    }

    void stepWithFaults() {
      int choice = random.nextInt(20);
      if (choice < 10) {
        send();
      } else if (choice < 19) {
        reply();
      } else {
        breakStream();
      }
    }

    /** The number of a call is also its time. */
    void send() {
      int entries = progress.isFull() ? 0 : (int) Math.min(random.nextInt(4), LOG_ENTRIES - next);
      int bytes = entries == 0 ? 1 : 1 + random.nextInt(MAX_APPEND_BYTES);
      progress.add(calls, new PendingAppend(entries == 0 ? -1 : next, bytes, calls));
      socket.add(new Append(calls++, next, entries, bytes));
      next += entries;
    }

    void reply() {
      Append append = socket.poll();
      if (append == null) {
        return;
      }
      boolean isPending = progress.remove(append.call) != null;
      assertThat(isPending).as("seed %d", seed).isEqualTo(append.call >= firstCountedCall);
      boolean isAccepted = append.next <= stored;
      progress.onReplied(isPending && isAccepted);
      hasReplied = true;
      if (isAccepted && append.entries > 0) {
        stored = Math.max(stored, append.next + append.entries);
        matched = Math.max(matched, append.next + append.entries - 1);
      } else if (!isAccepted && isPending) {
        progress.dropPending();
        firstCountedCall = calls;
        next = stored;
      }
    }

    private void breakStream() {
      next = Math.min(next, progress.onStreamEnded(matched));
      for (Append lost : counted()) {
        if (lost.entries > 0) {
          assertThat(next)
              .as("seed %d", seed)
              .isLessThanOrEqualTo(Math.max(lost.next, matched + 1));
        }
      }
      socket.clear();
      if (random.nextInt(4) == 0) {
        stored = random.nextLong(stored + 1); // the follower returns with an older disk
      }
      progress.probe();
      hasReplied = false;
    }

    private List<Append> counted() {
      return socket.stream().filter(append -> append.call >= firstCountedCall).toList();
    }

    void check() {
      List<Append> counted = counted();
      List<Append> withEntries = counted.stream().filter(append -> append.entries > 0).toList();
      String run = "seed " + seed;
      assertThat(withEntries)
          .as(run)
          .hasSizeLessThanOrEqualTo(hasReplied ? FollowerProgress.MAX_APPENDS_IN_FLIGHT : 1);
      assertThat(withEntries.stream().mapToInt(Append::bytes).sum())
          .as(run)
          .isLessThan(MAX_BYTES + MAX_APPEND_BYTES);
      assertThat(progress.pendingBytes())
          .as(run)
          .isEqualTo(counted.stream().mapToLong(Append::bytes).sum());
      assertThat(progress.oldestAgeNanos(calls))
          .as(run)
          .isEqualTo(counted.isEmpty() ? 0 : calls - counted.get(0).call);
      if (progress.state() == State.REPLICATE) {
        assertThat(counted)
            .as("a proposer relies on an empty socket, " + run)
            .hasSameSizeAs(socket);
      }
    }
  }
}
