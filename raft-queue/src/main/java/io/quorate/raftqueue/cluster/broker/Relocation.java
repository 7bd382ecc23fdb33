package io.quorate.raftqueue.cluster.broker;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Commit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Replaces the queues of a transaction by where they are now. Streams do not move. */
final class Relocation {

  private Relocation() {}

  /**
   * Null if a queue is between two shards.
   *
   * @param locate returns null for such a queue
   */
  static @Nullable Commit of(Commit commit, Function<QueueRef, @Nullable QueueRef> locate) {
    List<Commit.Publish> messages = new ArrayList<>(commit.messages().size());
    for (Commit.Publish publish : commit.messages()) {
      List<QueueRef> queues = new ArrayList<>(publish.queues().size());
      for (QueueRef queue : publish.queues()) {
        QueueRef now = locate.apply(queue);
        if (now == null) {
          return null;
        }
        queues.add(now);
      }
      messages.add(publish.withQueues(queues));
    }
    List<Commit.Release> releases = new ArrayList<>(commit.releases().size());
    for (Commit.Release release : commit.releases()) {
      QueueRef now = locate.apply(release.queue());
      if (now == null) {
        return null;
      }
      releases.add(
          new Commit.Release(
              now, release.consumer(), release.positions(), release.kind(), release.feedback()));
    }
    List<Commit.Withdrawal> withdrawals = new ArrayList<>();
    for (Commit.Withdrawal withdrawal : commit.withdrawals()) {
      QueueRef now = locate.apply(withdrawal.queue());
      if (now == null) {
        return null;
      }
      withdrawals.add(new Commit.Withdrawal(now, withdrawal.positions(), withdrawal.deletion()));
    }
    return new Commit(messages, releases, commit.offsets(), withdrawals, commit.home());
  }
}
