package io.quorate.frontend.core.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.MemoryPool;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Random clients share a pool that is smaller than some of their messages. */
class InputMemoryPropertyTest {
  private static final int MAX_MESSAGE = 1 << 20;
  private static final int READ = MemoryBudget.SMALL_BYTES / 2;
  private static final int CLIENTS = 12;
  private static final int MESSAGES = 3;
  private static final int STEPS_PER_LOOK = 100 * CLIENTS;

  private enum Kind {
    PLAIN,
    TWO_CHANNELS,
    SMALL,
    ENDLESS,
    STALLING,
    TRICKLING,
    LEAVING
  }

  @Test
  void nothingLeaksAndNobodyStarves() {
    for (int seed = 0; seed < 100; seed++) {
      run(seed);
    }
  }

  private static void run(int seed) {
    Random random = new Random(seed);
    long wholeBytes = 100_000 + random.nextInt(2 * MAX_MESSAGE);
    MemoryBudget budget = new MemoryBudget(wholeBytes, 0);
    MemoryPool pool = budget.input();
    List<Runnable> timers = new ArrayList<>();
    List<Client> clients =
        Stream.generate(() -> new Client(pool, random, timers)).limit(CLIENTS).toList();
    long mostHeld = 0;
    for (int step = 1; step < 500_000 && clients.stream().anyMatch(Client::hasWork); step++) {
      clients.get(random.nextInt(CLIENTS)).step();
      mostHeld = Math.max(mostHeld, clients.stream().mapToLong(Client::held).sum());
      if (step % STEPS_PER_LOOK == 0) {
        runAll(timers);
        if (seed % 2 == 1) {
          budget.shareAmong(3, random.nextInt(2) * (long) MAX_MESSAGE);
        }
      }
    }
    assertThat(clients).as("starved or closed, seed %d", seed).noneMatch(Client::hasWork);
    // The overdrawn client has two messages, and may read on for one step of that size.
    assertThat(mostHeld)
        .as("seed %d", seed)
        .isLessThan(wholeBytes + 4L * MAX_MESSAGE + 3L * READ * CLIENTS);
    clients.forEach(Client::close);
    runAll(timers);
    assertThat(pool.usedBytes()).as("seed %d", seed).isZero();
    assertThat(pool.waiting()).as("seed %d", seed).isZero();
  }

  private static void runAll(List<Runnable> timers) {
    List<Runnable> due = List.copyOf(timers);
    timers.clear();
    due.forEach(Runnable::run);
  }

  private static final class Client {
    private final Random random;
    private final Kind kind;
    private final InputMemory memory;
    private final long[] sizes = new long[2];
    private final long[] received = new long[2];
    private long unconfirmed;
    private int sent;
    private boolean mayRead = true;
    private boolean isGranted;
    private boolean isClosed;

    Client(MemoryPool pool, Random random, List<Runnable> timers) {
      this.random = random;
      this.kind = Kind.values()[random.nextInt(Kind.values().length)];
      ClientSocket socket =
          (ClientSocket)
              Proxy.newProxyInstance(
                  ClientSocket.class.getClassLoader(),
                  new Class<?>[] {ClientSocket.class},
                  (proxy, schedule, arguments) -> timers.add((Runnable) arguments[1]));
      this.memory =
          new InputMemory(pool, socket, 1_000, () -> isGranted = true, () -> mayRead, this::close);
    }

    long held() {
      return received[0] + received[1] + unconfirmed;
    }

    private boolean isFaulty() {
      return kind == Kind.STALLING || kind == Kind.TRICKLING || kind == Kind.LEAVING;
    }

    boolean hasWork() {
      return !isFaulty() && sent < MESSAGES;
    }

    void step() {
      if (isClosed) {
        return;
      }
      if (isGranted) {
        isGranted = false;
      } else if (unconfirmed > 0 && random.nextInt(20) == 0) {
        unconfirmed = 0;
      } else if (kind == Kind.LEAVING && random.nextInt(100) == 0) {
        close();
        return;
      } else if (!mayRead || !read()) {
        return;
      }
      mayRead = memory.update(received[0] + received[1], unconfirmed);
      if (!mayRead) {
        assertThat(held()).isGreaterThanOrEqualTo(MemoryBudget.SMALL_BYTES);
      }
    }

    private boolean read() {
      int channel = kind == Kind.TWO_CHANNELS ? random.nextInt(2) : 0;
      if (received[channel] == 0) {
        if (sent >= MESSAGES && kind != Kind.ENDLESS) {
          return false;
        }
        sizes[channel] = 1 + random.nextInt(kind == Kind.SMALL ? READ : MAX_MESSAGE);
      }
      boolean isSlow = isFaulty() && received[channel] > sizes[channel] / 2;
      if (isSlow && kind == Kind.STALLING) {
        return false;
      }
      received[channel] += isSlow && kind == Kind.TRICKLING ? 1 : READ;
      if (received[channel] >= sizes[channel]) {
        unconfirmed += sizes[channel];
        received[channel] = 0;
        sent++;
      }
      return true;
    }

    void close() {
      isClosed = true;
      memory.end(unconfirmed, 0);
      Arrays.fill(received, 0);
      unconfirmed = 0;
    }
  }
}
