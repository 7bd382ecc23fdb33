package io.quorate.frontend.core.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The test is the thread: it has the clock, and looks at the sockets before each timer. */
class CostlyWorkTest {
  private final CostlyWork.Lines lines = new CostlyWork.Lines();
  private final ArrayDeque<Runnable> timers = new ArrayDeque<>();

  private final List<Integer> served = new ArrayList<>();
  private long nowNanos;

  private CostlyWork workOf(CostlyWork.Kind kind, String vhost) {
    return new CostlyWork(
        lines,
        new CostlyWork.Key(kind, vhost),
        (task, delayMs) -> timers.add(task),
        () -> nowNanos,
        Runnable::run);
  }

  private final class Client {
    final CostlyWork work = workOf(CostlyWork.Kind.DELIVERY, "busy");
    final int number;
    final long messageNanos;
    int left;

    Client(int number, int messages, long messageNanos) {
      this.number = number;
      this.left = messages;
      this.messageNanos = messageNanos;
    }

    void pass() {
      while (left > 0 && work.admits(this::pass)) {
        left--;
        served.add(number);
        work.run(() -> nowNanos += messageNanos);
      }
    }
  }

  @Test
  void a_thread_spends_at_most_a_turn_and_a_message_between_two_looks() {
    int longest = 3 * (int) CostlyWork.TURN_NANOS;
    for (int seed = 0; seed < 20; seed++) {
      Random random = new Random(seed);
      served.clear();
      long looked = nowNanos;
      int clients = 1 + random.nextInt(300);
      for (int i = 0; i < clients; i++) {
        new Client(i, 5, random.nextInt(longest) >> random.nextInt(10)).pass();
      }
      while (!timers.isEmpty()) {
        assertThat(nowNanos - looked)
            .as("seed %d", seed)
            .isLessThan(CostlyWork.TURN_NANOS + longest);
        looked = nowNanos;
        timers.remove().run();
      }
      assertThat(served.size()).as("seed %d", seed).isEqualTo(5 * clients);
    }
  }

  @Test
  void clients_take_turns_and_hold_up_no_other_line() {
    for (int i = 0; i < 3; i++) {
      Client client = new Client(i, 3, CostlyWork.TURN_NANOS);
      client.pass();
      client.pass();
    }

    assertThat(workOf(CostlyWork.Kind.DELIVERY, "busy").hasTime()).isFalse();
    assertThat(workOf(CostlyWork.Kind.ROUTING, "busy").hasTime()).isTrue();
    assertThat(workOf(CostlyWork.Kind.DELIVERY, "other").hasTime()).isTrue();
    while (!timers.isEmpty()) {
      timers.remove().run();
    }
    assertThat(served).containsExactly(0, 0, 1, 2, 0, 1, 2, 1, 2);
  }
}
