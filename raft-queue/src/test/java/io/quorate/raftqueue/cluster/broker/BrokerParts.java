package io.quorate.raftqueue.cluster.broker;

import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Session;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.client.MovedQueues;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.cluster.peer.ClusterClock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Classes of this package for a simulation. */
public final class BrokerParts {

  private BrokerParts() {}

  public static Function<Commit, CompletableFuture<Void>> committer(
      Session session,
      ClusterClock clock,
      LocalCatalog catalog,
      Map<Integer, ShardClient> clients,
      MovedQueues moved,
      Executor later) {
    return new Committer(session, clock, catalog, DeadLetterFormat.PLAIN, clients, moved, later)
        ::commit;
  }

  public static Map<Integer, Enqueue.Builder> byShard(
      Message message, PublishOptions options, List<QueueRef> queues) {
    return ClusterBroker.byShard(message, options, queues);
  }
}
