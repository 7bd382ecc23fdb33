package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.raftqueue.api.stream.GroupMember;
import io.quorate.raftqueue.api.stream.StreamTracking;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A group at three nodes, with seeded joins, leaves, late answers, broken links, failovers and
 * timeouts. {@code -Dquorate.simulation.seeds} sets the number of runs.
 */
class ConsumerGroupsTest {
  private static final int SEEDS = Integer.getInteger("quorate.simulation.seeds", 50);
  private static final QueueRef STREAM = new QueueRef(1, SimRaft.SHARD);
  private static final String NAME = "g";

  private enum State {
    WAITING,
    ACTIVE,
    PAUSED,
    DEACTIVATED,
    GONE
  }

  /**
   * While no node is given up, the members process each record exactly once, one at a time. If
   * nodes are given up or restarted, the group still ends with the right active member.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneMemberAtATimeContinuesWhereTheLastHasEnded(boolean losesNodes) {
    int activations = 0;
    int resumptions = 0;
    for (int seed = 1; seed <= SEEDS; seed++) {
      Run run = new Run(seed, losesNodes, seed % 3);
      try {
        for (int step = 0; step < 800; step++) {
          run.step();
        }
        run.finish();
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed, e);
      }
      activations += run.activations;
      resumptions += run.resumptions;
    }
    assertThat(activations).isGreaterThan(2 * SEEDS);
    assertThat(resumptions).isGreaterThan(SEEDS / 2);
  }

  @Test
  void spreadsThePartitionsOverTheMembersInTheOrderOfJoining() {
    Run run = new Run(0, false, 4);
    List<Integer> active = new ArrayList<>();
    for (int node : List.of(3, 1, 2, 3, 1)) {
      run.join(node);
      run.finish();
      active.add(run.members.indexOf(run.inState(State.ACTIVE).get(0)));
    }
    assertThat(active).containsExactly(0, 0, 1, 0, 4);
  }

  @Test
  void aMemberWhoseNodeWasAwayBeginsAtTheOffsetThatAnotherHasStored() {
    Run run = new Run(0, true, 0);
    Run.Member first = run.join(1);
    run.finish();
    Run.Member second = run.join(2);
    run.finish();
    first.process();

    run.disconnect(1);
    run.shard.run();
    run.shard.endTimeout(SteppedShard.RECONNECT_GRACE);
    run.shard.settle();
    assertThat(List.of(first.state, second.state)).containsExactly(State.PAUSED, State.ACTIVE);
    second.process();
    second.process();
    second.leave();
    run.shard.settle();
    run.connect(1);
    run.shard.settle();
    assertThat(first.state).isEqualTo(State.DEACTIVATED);
    first.state = State.WAITING; // without an offset of its own
    first.handle.join().stepDown();
    run.shard.settle();

    assertThat(first.state).isEqualTo(State.ACTIVE);
    assertThat(first.next).isEqualTo(2);
  }

  @Test
  void theNextMemberWaitsForTheOffsetThatAStoppedNodeHasSent() {
    Run run = new Run(0, true, 0);
    Run.Member first = run.join(1);
    run.finish();
    Run.Member second = run.join(2);
    run.finish();

    first.streams.storeOffset(STREAM, NAME, 41, false, outcome -> {});
    run.shard.run();
    first.state = State.GONE;
    run.shard.frontend(1).client.close();
    run.shard.run();
    run.shard.settle();
    run.shard.timeouts().forEach(run.shard::endTimeout);
    run.shard.settle();

    assertThat(second.state).isEqualTo(State.ACTIVE);
    assertThat(second.next).isEqualTo(42);
  }

  private static final class Run {
    final SteppedShard shard = new SteppedShard(Set.of(1, 2, 3), false, event -> {});
    final List<Member> members = new ArrayList<>();
    final Set<Integer> connected = new HashSet<>();
    final Random random;
    final boolean losesNodes;
    final int partition;
    long processed;
    long timeMs;
    int activations;
    int resumptions;

    Run(long seed, boolean losesNodes, int partition) {
      this.random = new Random(seed);
      this.losesNodes = losesNodes;
      this.partition = partition;
      shard.hasStreams = true;
      List.of(1, 2, 3).forEach(this::connect);
      shard.settle();
    }

    void step() {
      int node = 1 + random.nextInt(3);
      switch (random.nextInt(24)) {
        case 0 -> join(node);
        case 1 -> {
          if (!members.isEmpty() && random.nextBoolean()) {
            members.get(random.nextInt(members.size())).leave();
          }
        }
        case 2, 3 -> inState(State.ACTIVE).forEach(Member::process);
        case 4, 5 -> inState(State.DEACTIVATED).forEach(Member::stepDown);
        case 6, 7, 8, 9 -> shard.run();
        case 10, 11, 12 -> shard.commitOne(true);
        case 13, 14, 15, 16, 17 -> {
          if (connected.contains(node)) {
            shard.frontend(node).receive();
          }
        }
        case 18, 19, 20 -> {
          if (!connected.contains(node)) {
            connect(node);
          }
        }
        case 21 -> shard.setTime(random.nextInt(4) == 0 ? timeMs - 50 : ++timeMs);
        default -> fail(node);
      }
    }

    private void fail(int node) {
      switch (random.nextInt(losesNodes ? 9 : 6)) {
        case 0 -> disconnect(node);
        case 1 -> failOver();
        case 2 -> shard.frontend(node).client.tick(0); // its requests time out
        case 3 -> shard.hasLease = false;
        case 4, 5 -> shard.hasLease = true;
        case 6, 7 -> shard.timeouts().stream().sorted().forEach(shard::endTimeout);
        default -> {
          disconnect(node);
          shard.restart(node);
          members.stream().filter(one -> one.node == node).forEach(one -> one.state = State.GONE);
        }
      }
    }

    void connect(int node) {
      connected.add(node);
      shard.frontend(node).connect();
    }

    void disconnect(int node) {
      shard.run(); // what is on the link arrives before its end
      connected.remove(node);
      shard.frontend(node).disconnect();
      shard.frontend(node).client.leaderLost();
    }

    private void failOver() {
      shard.loseLeadership();
      List.of(1, 2, 3).forEach(this::disconnect);
      while (random.nextBoolean()) {
        shard.commitOne(false);
      }
      shard.loseProposals();
      shard.becomeLeader(shard.term() + 1);
      shard.commit();
    }

    Member join(int node) {
      Member member = new Member(node);
      members.add(member);
      return member;
    }

    List<Member> inState(State state) {
      return members.stream().filter(member -> member.state == state).toList();
    }

    /** Ends all faults, and checks that the member is active whose turn it is. */
    void finish() {
      shard.hasLease = true;
      List.of(1, 2, 3).stream().filter(node -> !connected.contains(node)).forEach(this::connect);
      do {
        inState(State.DEACTIVATED).forEach(Member::stepDown);
        shard.settle();
        shard.timeouts().stream().sorted().forEach(shard::endTimeout);
        shard.settle();
      } while (!inState(State.DEACTIVATED).isEmpty());

      CompletableFuture<StreamTracking> tracking = streams(1).tracking(STREAM);
      shard.settle();
      List<String> listed =
          tracking.getNow(null).members().stream().map(one -> one.node() + "/" + one.id()).toList();
      List<Member> staying = members.stream().filter(one -> one.state != State.GONE).toList();
      assertThat(staying.stream().map(Member::name)).containsExactlyInAnyOrderElementsOf(listed);
      for (Member member : staying) {
        boolean isDue = listed.indexOf(member.name()) == partition % listed.size();
        assertThat(member.state).isEqualTo(isDue ? State.ACTIVE : State.WAITING);
      }
    }

    Streams streams(int node) {
      return StreamLeaderTest.streamsOf(shard.frontend(node).client);
    }

    /** Stores its offset only at the end of its turn. */
    final class Member implements GroupMember.Listener {
      final int node;
      final Streams streams;
      final CompletableFuture<GroupMember> handle;
      State state = State.WAITING;
      long next;

      Member(int node) {
        this.node = node;
        this.streams = streams(node);
        this.handle = streams.join(STREAM, NAME, partition, this);
        handle.exceptionally(
            timeout -> {
              state = State.GONE;
              return null;
            });
      }

      String name() {
        return node + "/" + handle.join().id();
      }

      void process() {
        if (!losesNodes) {
          assertThat(next).isEqualTo(processed++);
        }
        next++;
      }

      void stepDown() {
        endTurn(State.WAITING);
        handle.join().stepDown();
      }

      void leave() {
        if (state != State.GONE && handle.isDone()) {
          endTurn(State.GONE);
          handle.join().leave();
        }
      }

      private void endTurn(State following) {
        if (state != State.WAITING) {
          streams.storeOffset(STREAM, NAME, next - 1, false, outcome -> {});
        }
        state = following;
      }

      private void change(Set<State> from, State to) {
        assertThat(state).isIn(from);
        if (to == State.ACTIVE) {
          assertThat(inState(State.ACTIVE)).isEmpty();
        }
        state = to;
      }

      @Override
      public void onActivated(OptionalLong storedOffset) {
        change(Set.of(State.WAITING), State.ACTIVE);
        next = storedOffset.orElse(-1) + 1;
        activations++;
      }

      @Override
      public void onDeactivated() {
        change(Set.of(State.ACTIVE, State.PAUSED), State.DEACTIVATED);
      }

      @Override
      public void onPaused() {
        change(Set.of(State.ACTIVE), State.PAUSED);
      }

      @Override
      public void onResumed() {
        change(Set.of(State.PAUSED), State.ACTIVE);
        resumptions++;
      }

      @Override
      public void onStreamDeleted() {
        throw new AssertionError("the stream exists");
      }
    }
  }
}
