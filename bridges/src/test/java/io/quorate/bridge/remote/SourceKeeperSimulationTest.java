package io.quorate.bridge.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.bridge.remote.RemoteQueue.AutoDelete;
import io.quorate.bridge.remote.SourceKeeper.Action;
import io.quorate.bridge.remote.SourceKeeper.State;
import io.quorate.bridge.remote.SourceKeeper.Wish;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Two bridges and some clients use an auto-delete queue. Each request and each answer takes a step.
 */
class SourceKeeperSimulationTest {

  private static final int SEEDS = 500;
  private static final int STEPS = 2_000;

  @Test
  void noBridgeIsTheFirstConsumerOrDeletesMessages() {
    Set<State> states = EnumSet.noneOf(State.class);
    Set<Action> actions = EnumSet.noneOf(Action.class);
    for (long seed = 0; seed < SEEDS; seed++) {
      Scene scene = new Scene(seed, true).run();

      assertThat(scene.harms).as("seed %d", seed).isEmpty();
      states.addAll(scene.states);
      actions.addAll(scene.actions);
    }
    assertThat(states).containsOnly(State.values());
    assertThat(actions).containsOnly(Action.values());
  }

  @Test
  void bridgesThatTrustEveryCountDeleteMessages() {
    assertThat(LongStream.range(0, SEEDS).mapToObj(seed -> new Scene(seed, false).run().harms))
        .anyMatch(harms -> harms.contains("a bridge has deleted messages"));
  }

  @Test
  void aQueueThatMayBeAutoDeleteIsOnlyPolled() {
    assertThat(new SourceKeeper(AutoDelete.UNKNOWN, 0).next(Wish.READ, true, true, 0))
        .isEqualTo(Action.POLL);
  }

  @Test
  void anyOtherQueueIsConsumedAndLeftWithoutCounts() {
    SourceKeeper keeper = new SourceKeeper(AutoDelete.NO, 0);

    assertThat(keeper.next(Wish.READ, true, true, 0)).isEqualTo(Action.CONSUME);
    assertThat(keeper.holdsQueue()).isFalse();
    assertThat(keeper.next(Wish.LEAVE, true, true, 0)).isEqualTo(Action.CANCEL);
  }

  private static final class Scene {
    final List<String> harms = new ArrayList<>();
    final Set<State> states = EnumSet.noneOf(State.class);
    final Set<Action> actions = EnumSet.noneOf(Action.class);
    private final Random random;
    private final boolean takesTurns;
    private final List<Bridge> bridges = new ArrayList<>();
    private long nowNanos;
    private int clients;
    private int ready;

    Scene(long seed, boolean takesTurns) {
      this.random = new Random(seed);
      this.takesTurns = takesTurns;
      bridges.addAll(List.of(new Bridge(), new Bridge()));
    }

    Scene run() {
      for (int step = 0; step < STEPS; step++) {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(random.nextInt(100));
        if (random.nextInt(10) > 0) {
          bridges.get(random.nextInt(2)).step();
        } else if (bridges.stream().allMatch(bridge -> bridge.pending == null || bridge.recounts)) {
          // No bridge can guard against a client that acts between its count and its next request.
          ready += random.nextInt(5);
          clients = random.nextInt(3) == 0 ? 1 : 0;
          ready = consumers() == 0 && random.nextBoolean() ? 0 : ready;
        }
      }
      return this;
    }

    int consumers() {
      return clients + bridges.stream().mapToInt(Bridge::consumers).sum();
    }

    private final class Bridge {
      SourceKeeper keeper = new SourceKeeper(AutoDelete.YES, nowNanos);
      @Nullable SourceKeeper stoodIn;
      @Nullable Runnable pending;
      Wish wish = Wish.READ;
      boolean isConsuming;
      boolean recounts;
      int unacked;

      int consumers() {
        return (isConsuming ? 1 : 0) + (stoodIn == null ? 0 : 1);
      }

      void step() {
        if (random.nextInt(30) == 0) {
          wish =
              List.of(Wish.READ, Wish.READ, Wish.WAIT, Wish.LEAVE, Wish.END).get(random.nextInt(5));
        }
        unacked -= unacked > 0 && random.nextInt(4) == 0 ? 1 : 0;
        Runnable due = pending;
        pending = null;
        boolean isLeft = bridges.stream().anyMatch(one -> one.keeper.state() == State.LEAVING);
        if (due != null) {
          due.run();
        } else if (random.nextInt(100) == 0) {
          restart();
        } else if (stoodIn != null
            && isConsuming
            && stoodIn.mayStandInLeave(Scene.this.consumers() - 1)) {
          stoodIn = null;
        } else {
          begin(keeper.next(wish, true, !takesTurns || (stoodIn == null && !isLeft), nowNanos));
        }
        states.add(keeper.state());
      }

      private void begin(Action action) {
        actions.add(action);
        recounts = action == Action.CANCEL_UNLESS_LAST;
        pending =
            switch (action) {
              case NONE -> null;
              case POLL -> this::take;
              case COUNT -> this::count;
              case CONSUME -> this::consume;
              case CANCEL -> this::cancel;
              case CANCEL_UNLESS_LAST -> this::cancelUnlessLast;
              case CLOSE -> this::restart;
            };
      }

      private void take() {
        unacked += Math.min(1, ready);
        ready -= Math.min(1, ready);
      }

      private void count() {
        int consumers = Scene.this.consumers();
        int messages = ready + unacked;
        pending =
            () -> {
              Action action = keeper.onCounted(wish, consumers, messages, nowNanos);
              if (action == Action.CONSUME && consumers == 0) {
                harms.add("a bridge is the first consumer");
              }
              begin(action);
            };
      }

      private void consume() {
        isConsuming = true;
        take();
      }

      private void cancel() {
        end();
        keeper.onCancelled();
      }

      private void cancelUnlessLast() {
        recounts = false;
        if (Scene.this.consumers() > 1) {
          pending = this::cancel; // A bridge on another connection can still come between.
        } else {
          keeper.onNotCounted(nowNanos);
        }
      }

      private void end() {
        boolean wasLast = isConsuming && Scene.this.consumers() == 1;
        isConsuming = false;
        if (wasLast && ready + unacked > 0) {
          harms.add("a bridge has deleted messages");
        }
      }

      /** What the bridge has not acknowledged is lost to a count, so it is forwarded first. */
      private void restart() {
        if (keeper.close()) {
          stoodIn = keeper;
          states.add(keeper.state());
        }
        end();
        unacked = 0;
        keeper = new SourceKeeper(AutoDelete.YES, nowNanos);
      }
    }
  }
}
