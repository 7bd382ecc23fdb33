package io.quorate.raftqueue.raft.ratis.group;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.TestCluster;
import io.quorate.raftqueue.raft.ratis.apply.LogCache;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.OpenSegment;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.raftlog.segmented.CachedSegments;
import org.apache.ratis.util.AutoCloseableLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("raft")
class IdleLogTest {
  private static final int SEGMENT_BYTES = 64 << 10;

  @TempDir Path directory;

  @Test
  void closedAndOpenSegmentsLeaveTheHeapAndStillReachANewMember() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 2, List.of(TestCluster.GROUP), TestCluster.STEADY)) {
      cluster.ownLimits.put(1, new RatisConfig.Limits(500, 4_000, 1 << 20, 1 << 20, SEGMENT_BYTES));
      cluster.start(1, List.of(1));
      RatisGroup leader = (RatisGroup) cluster.leading().group();
      await(() -> cluster.tryPropose("a".repeat(SEGMENT_BYTES * 3 / 4)));
      RaftServer.Division division = leader.division();
      WeakReference<?> entry =
          new WeakReference<>(division.getRaftLog().get(division.getRaftLog().getNextIndex() - 1));
      cluster.propose("b".repeat(SEGMENT_BYTES / 2), null);
      WeakReference<?> ofOpenSegment =
          new WeakReference<>(division.getRaftLog().get(division.getRaftLog().getNextIndex() - 1));
      cluster.propose("c", null);

      await(() -> isGoneAfterDrop(division, entry) && ofOpenSegment.get() == null);

      TestCluster.Member added = cluster.start(2, List.of());
      leader.changeMembers(List.of(1), List.of(1, 2)).join();
      cluster.awaitSizeEverywhere(3);
      assertThat(added.state().entries()).isEqualTo(cluster.running.get(1).state().entries());
    }
  }

  @Test
  void appliedEntriesLeaveTheHeapSinglyAndFewOfThemEndASegment() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 2, List.of(TestCluster.GROUP), TestCluster.STEADY)) {
      cluster.start(1, List.of(1));
      RatisGroup leader = (RatisGroup) cluster.leading().group();
      await(() -> cluster.tryPropose("first"));
      RaftLog log = leader.machine().division().getRaftLog();
      await(() -> leader.machine().updaterIndex() == log.getNextIndex() - 1);
      LogCache cache = new LogCache(log, 0, 8);
      Random random = new Random(1);

      for (int i = 0; i < 30; i++) {
        String text = i + "x".repeat(i == 20 ? 3 << 20 : random.nextInt(300));
        cluster.propose(text, null);
        long index = log.getNextIndex() - 1;
        await(() -> log.getFlushIndex() >= index);
        LogEntryProto cached = log.get(index);
        cache.onApplied(index, text.length(), true);
        LogEntryProto read = log.get(index);
        assertThat(read).isNotSameAs(cached).isEqualTo(cached).isNotSameAs(log.get(index));
      }

      assertThat(DurableFiles.list(leader.machine().getStateMachineStorage().logDirectory()))
          .filteredOn(file -> OpenSegment.firstIndex(file) != Long.MAX_VALUE)
          .hasSizeBetween(3, 5);
      TestCluster.Member added = cluster.start(2, List.of());
      leader.changeMembers(List.of(1), List.of(1, 2)).join();
      cluster.awaitSizeEverywhere(31);
      assertThat(added.state().entries()).isEqualTo(cluster.running.get(1).state().entries());
    }
  }

  /** The first entry of a new leader ends a segment, which wakes the thread that evicts. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplicaClosesWhileRatisWantsToEvictASegment(boolean isClosedByRatis) throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.ownLimits.put(1, TestCluster.NEVER_A_CANDIDATE);
      RatisGroup group = (RatisGroup) cluster.start(1, List.of(2, 3, 1)).group();
      RaftLogBase log = (RaftLogBase) group.division().getRaftLog();
      Path lock = cluster.directory(1).resolve("in_use.lock");
      Thread stopper =
          new Thread(isClosedByRatis ? group.division()::close : () -> cluster.stop(1));
      stopper.setDaemon(true);

      try (AutoCloseableLock unused = log.writeLock()) {
        stopper.start();
        stopper.join(1_000); // Time to ask for the lock. Too little only hides the defect.
        for (int index = 0; index < 4; index++) {
          LogEntryProto.Builder entry =
              LogEntryProto.newBuilder().setIndex(index).setTerm(index + 1);
          entry.getMetadataEntryBuilder().setCommitIndex(0);
          log.appendEntry(entry.build());
        }
        stopper.join(200);
      }

      await(() -> isUnlocked(lock));
      stopper.join();
    }
  }

  private static boolean isUnlocked(Path lock) {
    try (FileChannel file = FileChannel.open(lock, StandardOpenOption.WRITE)) {
      return file.tryLock() != null;
    } catch (OverlappingFileLockException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isGoneAfterDrop(RaftServer.Division division, WeakReference<?> entry) {
    new CachedSegments(division.getRaftLog()).evict(0, division.getInfo().getLastAppliedIndex(), 0);
    System.gc();
    return entry.get() == null;
  }
}
