package io.quorate.raftqueue.cluster.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.admin.Backup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Runs meet a fault at a random call of their store. After each change of the store, every listed
 * backup must have exactly what the cluster had.
 */
class RepositorySimulationTest {

  private static final int SEEDS = 120;
  private static final int RUNS = 8;
  private static final int CALLS_OF_A_RUN = 34;
  private static final Duration KEEP = Duration.ofMinutes(3);
  private static final Duration STEP = Duration.ofMinutes(2);

  private enum Fault {
    /** No call arrives any more. */
    KILL,
    /** One call fails without effect. */
    FAILURE,
    /** One call takes effect, and fails. */
    LOST_REPLY,
    /** One call times out, and takes effect during a later run. */
    HANG,
    /** No file can be written any more. */
    FULL,
    /** The process stands still for longer than its lease, while two other runs come and go. */
    FREEZE
  }

  private final Set<Fault> metFaults = EnumSet.noneOf(Fault.class);

  @Test
  void everyListedBackupRestoresWhole() throws IOException {
    for (int seed = 0; seed < SEEDS; seed++) {
      new World(seed).run();
    }
    assertThat(metFaults).containsExactlyInAnyOrder(Fault.values());
  }

  private static Repository repositoryOf(Store store) {
    return new Repository(new StoreCalls(store, Runnable::run, Duration.ofDays(1)), () -> {});
  }

  private final class World {
    private final int seed;
    private final Random random;
    private final FakeCluster cluster;
    private final MemoryStore store = new MemoryStore();
    private final Repository reader = repositoryOf(store);
    private final Map<Instant, Map<String, ByteString>> truth = new HashMap<>();
    private final List<Runnable> lateCalls = new ArrayList<>();

    /** The repository would wrap an error that a call of its store throws. */
    private final List<String> violations = new ArrayList<>();

    World(int seed) {
      this.seed = seed;
      this.random = new Random(seed);
      this.cluster = new FakeCluster(seed);
    }

    void run() throws IOException {
      for (int i = 0; i < RUNS; i++) {
        Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
        backUp(new FaultyStore(fault, random.nextInt(CALLS_OF_A_RUN)));
        assertThat(violations).as("seed %d", seed).isEmpty();
      }
      lateCalls.forEach(this::change);
      store.now = store.now.plus(Sweep.PENDING_TIME);
      assertThat(backUp(store)).as("a healthy run after seed %d", seed).isTrue();
      assertThat(violations).as("seed %d", seed).isEmpty();

      Set<String> needed = new TreeSet<>(Set.of(reader.find(null).manifest()));
      reader.open(null).pieces().forEach(piece -> needed.add(piece.getName()));
      assertThat(store.names()).as("what remains of seed %d", seed).isEqualTo(needed);
    }

    private boolean backUp(Store through) {
      store.now = store.now.plus(STEP);
      Instant time = store.now;
      Clock clock = Clock.fixed(time, ZoneOffset.UTC);
      try (BackupRun run =
          BackupRun.begin(repositoryOf(through), new RunOwner("", 1), clock, note -> {})) {
        cluster.change();
        if (random.nextInt(4) == 0) {
          loseNode(run, time);
        }
        truth.put(time, cluster.content());
        FakeCluster.save(run, cluster.send(run.beginAttempt(), time));
        if (!reader.find(null).time().isAfter(time.minusMillis(1))) {
          violations.add("the saved backup of " + time + " is not listed");
        }
        run.prune(KEEP);
        return true;
      } catch (IOException e) {
        return false;
      }
    }

    private void loseNode(BackupRun run, Instant time) throws IOException {
      List<Backup.Part> parts = cluster.send(run.beginAttempt(), time);
      for (Backup.Part part : parts.subList(0, random.nextInt(parts.size()))) {
        run.write(part);
      }
      cluster.change();
    }

    private void change(Runnable change) {
      try {
        boolean hadBackups = !reader.list().isEmpty();
        change.run();
        if (hadBackups && reader.list().isEmpty()) {
          violations.add("the last backup was deleted");
        }
        for (Repository.Listed backup : reader.list()) {
          if (!FakeCluster.contentOf(reader.read(backup)).equals(truth.get(backup.time()))) {
            violations.add("other content in " + backup);
          }
        }
      } catch (IOException e) {
        violations.add(e.toString());
      }
    }

    /** The store as one process sees it. Reads are not counted, since a fetch repeats them. */
    private final class FaultyStore implements Store {
      private final Fault fault;
      private int callsBefore;

      FaultyStore(Fault fault, int callsBefore) {
        this.fault = fault;
        this.callsBefore = callsBefore;
      }

      private void call(boolean isPut, Runnable effect) throws IOException {
        if (!lateCalls.isEmpty() && random.nextInt(CALLS_OF_A_RUN) == 0) {
          change(lateCalls.remove(0));
        }
        int due = callsBefore--;
        if (due <= 0 && (fault == Fault.KILL || (fault == Fault.FULL && isPut))) {
          metFaults.add(fault);
          throw new IOException(fault.name());
        }
        if (due == 0) {
          metFaults.add(fault);
          strike(effect);
        }
        change(effect);
      }

      private void strike(Runnable effect) throws IOException {
        switch (fault) {
          case KILL, FULL -> {}
          case FAILURE -> throw new IOException("failed");
          case LOST_REPLY -> {
            change(effect);
            throw new IOException("no reply");
          }
          case HANG -> {
            lateCalls.add(effect);
            throw new IOException("no reply in time");
          }
          case FREEZE -> {
            for (int i = 0; i < 2; i++) {
              backUp(new FaultyStore(Fault.FAILURE, Integer.MAX_VALUE));
            }
            store.now = store.now.plus(STEP);
          }
        }
      }

      @Override
      public List<Entry> list(String folder) throws IOException {
        call(false, () -> {});
        return store.list(folder);
      }

      @Override
      public void put(String name, byte[] data, int length) throws IOException {
        byte[] sent = Arrays.copyOf(data, length);
        // A claim that arrives late makes the next run wait for its lease, which takes real time.
        Instant issued = store.now;
        call(true, () -> store.put(name, sent, name.endsWith(Layout.CLAIM) ? issued : store.now));
      }

      @Override
      public ByteBuffer read(String name, long offset, int length) throws IOException {
        return store.read(name, offset, length);
      }

      @Override
      public void delete(String name) throws IOException {
        call(false, () -> store.delete(name));
      }
    }
  }
}
