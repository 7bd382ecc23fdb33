package io.quorate.raftqueue.cluster.backup.repository;

import io.quorate.raftqueue.fetch.FileSource;
import io.quorate.raftqueue.fetch.Range;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets one run at a time change a repository. A run writes its claim once, and then looks for
 * others. So of two runs at least one sees the other, and the store needs no conditional write.
 *
 * <p>A run deletes the claim of another one that gives no sign of life. That one may only be slow,
 * so each run calls {@link #require} before it publishes or deletes.
 */
final class RunClaim {

  private static final Logger LOG = LoggerFactory.getLogger(RunClaim.class);

  static final Duration LEASE = Duration.ofSeconds(30);
  private static final Duration BEAT = Duration.ofSeconds(5);
  private static final Duration POLL = Duration.ofSeconds(1);

  private final StoreCalls store;
  private final String run;
  private final RunOwner owner;
  private final ScheduledExecutorService beats =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("backup-claim"));

  RunClaim(StoreCalls store, String run, RunOwner owner) {
    this.store = store;
    this.run = run;
    this.owner = owner;
  }

  /**
   * Waits until no other run has a claim.
   *
   * @return whether a run has ended without cleaning up
   * @throws IOException if another run is alive
   */
  boolean take(Consumer<String> notes) throws IOException {
    store.put(Layout.RUNS + run + Layout.CLAIM, owner.print());
    beats.scheduleWithFixedDelay(
        this::beat, BEAT.toMillis(), BEAT.toMillis(), TimeUnit.MILLISECONDS);
    boolean hasFoundDead = false;
    for (Duration waited = Duration.ZERO; ; waited = waited.plus(POLL)) {
      Map<String, Store.Entry> files = list();
      Instant begun = claimedAt(files);
      boolean isAlone = true;
      for (String other : others(files)) {
        if (isDead(other, files, begun, waited)) {
          store.delete(Layout.RUNS + other + Layout.CLAIM);
          store.delete(Layout.RUNS + other + Layout.ALIVE);
          hasFoundDead = true;
        } else {
          isAlone = false;
        }
      }
      if (isAlone) {
        return hasFoundDead;
      }
      if (waited.isZero()) {
        notes.accept(
            "waiting up to %d s to see whether another run is alive".formatted(LEASE.toSeconds()));
      }
      pause();
    }
  }

  private List<String> others(Map<String, Store.Entry> files) {
    return files.keySet().stream()
        .filter(name -> Layout.isOurs(name) && name.endsWith(Layout.CLAIM))
        .map(name -> name.substring(0, name.length() - Layout.CLAIM.length()))
        .filter(other -> !other.equals(run))
        .toList();
  }

  /** Compares only times of the store. Of two runs that begin together, the later one gives up. */
  private boolean isDead(
      String other, Map<String, Store.Entry> files, Instant begun, Duration waited)
      throws IOException {
    Store.Entry claim = Objects.requireNonNull(files.get(other + Layout.CLAIM));
    Instant lastSign = files.getOrDefault(other + Layout.ALIVE, claim).modified();
    if (lastSign.plus(LEASE).isBefore(begun.plus(waited)) || owner.seesEnded(readOwner(claim))) {
      return true;
    }
    boolean isAlive = lastSign.isAfter(begun.plus(POLL));
    if ((isAlive && other.compareTo(run) < 0) || waited.compareTo(LEASE.multipliedBy(2)) > 0) {
      throw new IOException(
          "another backup has been running there since "
              + claim.modified().truncatedTo(ChronoUnit.SECONDS));
    }
    return false;
  }

  private String readOwner(Store.Entry claim) throws IOException {
    try {
      Range all = new Range(Layout.RUNS + claim.name(), 0, claim.size());
      return new String(store.fetch(List.of(all)), StandardCharsets.UTF_8);
    } catch (FileSource.GoneException e) {
      return "";
    }
  }

  private static void pause() throws InterruptedIOException {
    try {
      Thread.sleep(POLL.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for another run");
    }
  }

  /** A beat that fails is harmless: at worst, {@link #require} fails later. */
  private void beat() {
    byte[] sign = owner.print().getBytes(StandardCharsets.UTF_8);
    try {
      store.await(store.startPut(Layout.RUNS + run + Layout.ALIVE, sign, sign.length));
    } catch (IOException e) {
      LOG.debug("cannot renew the claim of a backup: {}", e.toString());
    }
  }

  /**
   * Proves that no other run has begun since {@link #take}.
   *
   * @return when this run began, by the clock of the store
   */
  Instant require() throws IOException {
    return claimedAt(list());
  }

  private Map<String, Store.Entry> list() throws IOException {
    Map<String, Store.Entry> files = new TreeMap<>();
    store.list(Layout.RUNS).forEach(entry -> files.put(entry.name(), entry));
    return files;
  }

  private Instant claimedAt(Map<String, Store.Entry> files) throws IOException {
    Store.Entry own = files.get(run + Layout.CLAIM);
    if (own == null) {
      throw new IOException("another backup has taken over, because this one stood still");
    }
    return own.modified();
  }

  /** Leaves the claim in the store, so that the next run cleans up. */
  void abandon() {
    beats.shutdownNow();
  }

  void release() throws IOException {
    beats.shutdown();
    DaemonThreads.isRunningAfter(beats, BEAT.toMillis());
    store.delete(Layout.RUNS + run + Layout.ALIVE);
    store.delete(Layout.RUNS + run + Layout.CLAIM);
  }
}
