package io.quorate.raftqueue.raft.ratis.group;

import java.util.Arrays;
import java.util.regex.Pattern;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.Uninterruptibles;

/**
 * Lets a replica become a candidate only when the thread of its previous election has ended.
 *
 * <p>That thread checks the role and the term without the lock of the division. If it stalled after
 * its check, it would make the next candidate a leader without votes, or raise the term of a
 * leader. It can do neither to a follower. Thread-safe.
 */
final class Candidacies {
  private static final Pattern ELECTION_THREAD = Pattern.compile(".*-LeaderElection\\d+");

  /**
   * Runs a call that may begin an election. It waits, so the caller must not hold a lock of Ratis.
   */
  synchronized void begin(RaftServer.Division division, Runnable call) {
    for (Thread thread : threads(division.getThreadGroup())) {
      if (ELECTION_THREAD.matcher(thread.getName()).matches()) {
        Uninterruptibles.joinUninterruptibly(thread);
      }
    }
    call.run();
  }

  private static Thread[] threads(ThreadGroup group) {
    for (int room = group.activeCount() + 1; ; room *= 2) {
      Thread[] threads = new Thread[room];
      int count = group.enumerate(threads);
      if (count < room) {
        return Arrays.copyOf(threads, count);
      }
    }
  }
}
