package io.quorate.raftqueue.raft.ratis.apply;

import io.quorate.raftqueue.raft.ratis.ListState;
import io.quorate.raftqueue.raft.ratis.appends.AppendTurns;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.junit.jupiter.api.Test;

/**
 * Lets Lincheck choose the order of the threads in {@link Applier}, {@link Leadership} and {@link
 * AppendTurns}. The log is a model. Lincheck rewrites the classes of its JVM, so only {@code
 * chaos-tests/prove threads} has it on the class path and runs this class.
 */
class ShortPathInterleavings {
  private static final int SCHEDULES = Integer.getInteger("quorate.schedules", 500);
  private static final long TERM = 1;

  private record Proposal(ProposedEntry proposed, LogEntryProto logged)
      implements Applier.Proposal {}

  /** A leader with two proposals. Its state throws if it gets an entry twice or out of order. */
  private static final class Leader implements Applier.Log {
    final ListState state = new ListState();
    final Leadership leadership = new Leadership(state);
    final AtomicLong committed = new AtomicLong(-1);
    final AtomicLong updated = new AtomicLong(-1);
    final Applier applier = new Applier(leadership, updated::get, state::onLogFailed);
    final List<Proposal> log = new ArrayList<>();

    Leader() {
      leadership.begin(TERM);
      propose("a");
      propose("b");
    }

    private void propose(String text) {
      Runnable context = () -> require(!state.events().contains("lost"), "a context in its epoch");
      ProposedEntry proposed =
          new ProposedEntry(text.getBytes(StandardCharsets.UTF_8), context, leadership.epoch());
      proposed.setRegistered(true);
      LogEntryProto entry =
          LogEntryProto.newBuilder()
              .setTerm(TERM)
              .setIndex(log.size())
              .setStateMachineLogEntry(
                  StateMachineLogEntryProto.newBuilder().setLogData(proposed.getContent()))
              .build();
      Proposal proposal = new Proposal(proposed, entry);
      log.add(proposal);
      applier.onProposal(proposal);
    }

    void takeShortPath() {
      applier.commitUpTo(1, leadership.epoch(), this);
    }

    void update() {
      for (Proposal next : log) {
        commit(TERM, next.logged().getIndex());
        applier.apply(next.logged(), next.proposed()).join();
        updated.incrementAndGet();
      }
    }

    void check() {
      require(state.entries().equals(List.of("a", "b")), "each entry once");
      require(state.events().stream().noneMatch(event -> event.startsWith("failed")), "no failure");
    }

    @Override
    public void commit(long term, long index) {
      committed.accumulateAndGet(index, Math::max);
    }

    @Override
    public long commitIndex() {
      return committed.get();
    }

    @Override
    public void wakeUpdater() {}
  }

  @Test
  void theShortPathAndTheUpdaterPassEachEntryOnce() throws Exception {
    explore(
        () -> {
          Leader leader = new Leader();
          race(leader::takeShortPath, leader::takeShortPath, leader::update);
          leader.check();
        });
  }

  @Test
  void noContextReachesTheStateAfterItsLeadership() throws Exception {
    explore(
        () -> {
          Leader leader = new Leader();
          race(leader::takeShortPath, () -> leader.leadership.end(TERM));
          leader.update();
          leader.check();
        });
  }

  @Test
  void aLostTermDoesNotBeginAgainAfterAFailedProposal() throws Exception {
    explore(
        () -> {
          Leadership leadership = new Leadership(new ListState());
          leadership.begin(TERM);
          race(
              () -> leadership.begin(leadership.endAfterFailedProposal(1)),
              () -> leadership.end(TERM));
          require(leadership.epoch() == 0, "no epoch");
        });
  }

  /** A follower that gets one entry on two streams. Like Ratis, it answers the second at once. */
  private static final class Follower {
    static final AppendEntriesReplyProto ACK = AppendEntriesReplyProto.getDefaultInstance();

    final AppendTurns turns = new AppendTurns();
    final CompletableFuture<AppendEntriesReplyProto> written = new CompletableFuture<>();
    final AtomicInteger writers = new AtomicInteger();
    final AtomicInteger appends = new AtomicInteger();

    void receive() {
      try {
        // The forced index is too high, as it is while a truncation waits for the disk.
        boolean isAcknowledged = turns.append(() -> 1, this::append).isDone();
        require(!isAcknowledged || written.isDone(), "the force before the reply");
      } catch (IOException e) {
        require(e.getMessage().contains("another stream"), "a timeout");
      }
    }

    private CompletableFuture<AppendEntriesReplyProto> append() {
      require(writers.incrementAndGet() == 1, "one append at a time");
      boolean isFirst = appends.incrementAndGet() == 1;
      writers.decrementAndGet();
      return isFirst ? written : CompletableFuture.completedFuture(ACK);
    }
  }

  @Test
  void twoStreamsTakeTurnsAndWaitForTheDisk() throws Exception {
    explore(
        () -> {
          Follower follower = new Follower();
          race(follower::receive, follower::receive, () -> follower.written.complete(Follower.ACK));
          require(follower.appends.get() > 0 && follower.turns.areWritten(), "a written entry");
        });
  }

  private static void explore(Runnable scenario) throws ReflectiveOperationException {
    Class.forName("org.jetbrains.lincheck.Lincheck")
        .getMethod("runConcurrentTest", int.class, Runnable.class)
        .invoke(null, SCHEDULES, scenario);
  }

  private static void race(Runnable... steps) {
    AtomicReference<RuntimeException> failure = new AtomicReference<>();
    List<Thread> threads = new ArrayList<>();
    for (Runnable step : steps) {
      threads.add(
          new Thread(
              () -> {
                try {
                  step.run();
                } catch (RuntimeException e) {
                  failure.set(e);
                }
              }));
    }
    for (Thread thread : threads) {
      thread.start();
    }
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    if (failure.get() != null) {
      throw failure.get();
    }
  }

  /** AssertJ would add its own steps to each schedule. */
  private static void require(boolean holds, String expected) {
    if (!holds) {
      throw new IllegalStateException("expected " + expected);
    }
  }
}
