package io.quorate.raftqueue.cluster.trash;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.link.v1.TrashQuery;
import io.quorate.link.v1.TrashReply;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.TrashChange;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.client.ShardClient;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

/** Asks the leaders of the shards about their trash, and changes it. Thread-safe. */
record TrashClient(Map<Integer, ShardClient> clients) {

  /** Completes with the entries of those shards that answer in time. */
  CompletableFuture<Map<Integer, List<TrashSummary>>> list(
      Collection<Integer> shards, TrashQuery query, IntPredicate awaitsLog, long waitMs) {
    Map<Integer, List<TrashSummary>> lists = new ConcurrentHashMap<>();
    List<CompletableFuture<?>> answers = new ArrayList<>();
    for (int shard : shards) {
      // An empty change is applied after all that the leader has appended by now.
      CompletableFuture<?> settled =
          awaitsLog.test(shard) ? change(shard, TrashChange.newBuilder()) : completedFuture(null);
      answers.add(
          settled
              .thenCompose(done -> collect(shard, query, new ArrayList<>()))
              .orTimeout(waitMs, TimeUnit.MILLISECONDS)
              .thenAccept(entries -> lists.put(shard, entries)));
    }
    return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
        .handle((all, failure) -> lists);
  }

  private CompletableFuture<List<TrashSummary>> collect(
      int shard, TrashQuery query, List<TrashSummary> found) {
    return ask(shard, query)
        .thenCompose(
            reply -> {
              found.addAll(reply.getEntriesList());
              if (!reply.getHasMore()) {
                return completedFuture(found);
              }
              long last = found.get(found.size() - 1).getRecord().getNumber();
              return collect(shard, query.toBuilder().setBelowNumber(last).build(), found);
            });
  }

  /** The entry has its bindings. */
  CompletableFuture<Optional<TrashSummary>> find(int shard, long number) {
    return ask(shard, TrashQuery.newBuilder().setNumber(number).build())
        .thenApply(reply -> reply.getEntriesList().stream().findAny());
  }

  private CompletableFuture<TrashReply> ask(int shard, TrashQuery query) {
    return client(shard).requests().trash(shard, query);
  }

  /**
   * An operation has no timeout, so it is sent only to a leader that answers, and a request awaits
   * it.
   */
  CompletableFuture<?> change(int shard, TrashChange.Builder change) {
    TrashQuery nothing = TrashQuery.newBuilder().setBelowNumber(0).build();
    return ask(shard, nothing)
        .thenCompose(
            reached -> {
              client(shard).send(Operation.newBuilder().setTrash(change).build(), outcome -> {});
              return ask(shard, nothing);
            });
  }

  /** Like a publish, it waits for as long as the shard has no leader. */
  CompletableFuture<Void> add(int shard, TrashChange.Addition.Builder addition) {
    Operation.Builder operation = Operation.newBuilder();
    operation.getTrashBuilder().setAddition(addition);
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    client(shard).send(operation.build(), outcome::complete);
    return outcome.thenAccept(
        known -> {
          if (known != Outcome.ACCEPTED) {
            throw new RefusedException(Reason.UNAVAILABLE, "the trash has not taken a message");
          }
        });
  }

  CompletableFuture<Long> lastSequence(QueueRef queue, String producer) {
    return client(queue.shard()).requests().lastSequence(queue, producer);
  }

  private ShardClient client(int shard) {
    ShardClient client = clients.get(shard);
    if (client == null) {
      throw new RefusedException(
          Reason.UNAVAILABLE, "this node does not know shard " + shard + " yet");
    }
    return client;
  }
}
