package io.quorate.raftqueue.cluster.broker;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Append;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.StoreOffset;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.AppendedEntries;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.ReaderHalt;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.raftqueue.api.stats.QueueDetails;
import io.quorate.raftqueue.api.stream.GroupMember;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.api.stream.StreamStart;
import io.quorate.raftqueue.api.stream.StreamStats;
import io.quorate.raftqueue.api.stream.StreamTracking;
import io.quorate.raftqueue.catalog.ErasureLabels;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.thread.Activity;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/** The {@link Streams} of a node: passes each call to the client of its stream's shard. */
public final class ClusterStreams implements Streams {
  /** Reads from the replicas, which need no leader for it. */
  @FunctionalInterface
  public interface Reader {
    CompletableFuture<StreamRead> read(
        QueueRef stream, StreamCursor cursor, StreamRead.Options options);
  }

  /** Gives a trim its label, or null if the records do not go to the trash. */
  @FunctionalInterface
  public interface Labels {
    @Nullable TrashLabel ofTrim(long streamId, String user);
  }

  private final Map<Integer, ShardClient> clients;
  private final Labels labels;
  private final Reader reader;
  private final ObjLongConsumer<ReaderHalt> halts;

  public ClusterStreams(Map<Integer, ShardClient> clients, Reader reader) {
    this(clients, reader, (halted, offset) -> {}, (stream, user) -> null);
  }

  public ClusterStreams(
      Map<Integer, ShardClient> clients,
      Reader reader,
      ObjLongConsumer<ReaderHalt> halts,
      Labels labels) {
    this.labels = labels;
    this.halts = halts;
    this.clients = clients;
    this.reader = reader;
  }

  @Override
  public void append(QueueRef stream, AppendedEntries entries, Completion completion) {
    Activity.PROCESS.record(); // also on a node without a replica of the stream
    Append.Builder append =
        Append.newBuilder()
            .setQueueId(stream.id())
            .setEntries(entries.data())
            .setEntryCount(entries.entries())
            .setRecordCount(entries.records())
            .setIsByNewLimit(entries.isByNewLimit())
            .addAllFilterHashes(entries.filterHashes());
    if (entries.saved() != null) {
      append.setSaved(entries.saved());
    }
    if (!entries.reference().isEmpty()) {
      append.setReference(entries.reference());
      entries.afterId().ifPresent(append::setAfterId);
      for (long id : entries.ids()) {
        append.addIds(id);
      }
    }
    send(stream, Operation.newBuilder().setAppend(append), entries.cost(), true, completion);
  }

  @Override
  public CompletableFuture<Long> lastId(QueueRef stream, String reference) {
    return request(stream, client -> client.streams().lastId(stream, reference));
  }

  @Override
  public CompletableFuture<StreamCursor> resolve(QueueRef stream, StreamStart start) {
    return request(stream, client -> client.streams().resolve(stream, start));
  }

  @Override
  public CompletableFuture<StreamRead> read(
      QueueRef stream, StreamCursor cursor, StreamRead.Options options) {
    return reader.read(stream, cursor, options);
  }

  /** The requests around it have a timeout, which an operation lacks. */
  @Override
  public CompletableFuture<Void> trim(
      QueueRef stream, long firstOffset, String user, boolean isForever) {
    return stats(stream)
        .thenCompose(
            before -> {
              // However late it is applied, it leaves what was published after the call.
              long first = Math.min(firstOffset, before.nextOffset());
              Retain.Builder retain =
                  Retain.newBuilder().setQueueId(stream.id()).setFirstOffset(first);
              TrashLabel label =
                  isForever ? ErasureLabels.FOREVER : labels.ofTrim(stream.id(), user);
              if (label != null) {
                retain.setLabel(label);
              }
              send(stream, Operation.newBuilder().setRetain(retain), 0, true, outcome -> {});
              return stats(stream)
                  .thenAccept(
                      after -> {
                        if (after.firstOffset() < first) {
                          throw new RefusedException(
                              Reason.PRECONDITION_FAILED,
                              "the stream is set aside because of a defect: see 'quorate cluster status'");
                        }
                      });
            });
  }

  @Override
  public void storeOffset(
      QueueRef stream, String name, long offset, boolean urgent, Completion completion) {
    if (checkName(name) != null) {
      completion.done(Outcome.REJECTED);
      return;
    }
    StoreOffset.Builder store =
        StoreOffset.newBuilder().setQueueId(stream.id()).setName(name).setOffset(offset);
    long cost = 2 * MessageSize.QUEUE_COST + name.length();
    send(stream, Operation.newBuilder().setStoreOffset(store), cost, urgent, completion);
  }

  @Override
  public CompletableFuture<OptionalLong> storedOffset(QueueRef stream, String name) {
    return request(stream, client -> client.streams().storedOffset(stream, name));
  }

  @Override
  public CompletableFuture<GroupMember> join(
      QueueRef stream, String name, int partition, GroupMember.Listener listener) {
    RefusedException invalid = checkName(name);
    return invalid != null
        ? CompletableFuture.failedFuture(invalid)
        : request(stream, client -> client.streams().join(stream, name, partition, listener));
  }

  @Override
  public CompletableFuture<StreamStats> stats(QueueRef stream) {
    return request(stream, client -> client.requests().stats(stream))
        .thenApply(
            stats -> {
              QueueDetails details = stats.details();
              StreamStats figures = details == null ? null : details.stream();
              if (figures == null) {
                throw RefusedException.noStream();
              }
              return figures;
            });
  }

  @Override
  public CompletableFuture<StreamTracking> tracking(QueueRef stream) {
    return request(stream, client -> client.streams().tracking(stream));
  }

  @Override
  public void reportHalt(ReaderHalt halted, long offset) {
    halts.accept(halted, offset);
  }

  /** Why an offset cannot be stored under a name; null if it can. */
  static @Nullable RefusedException checkName(String name) {
    int bytes = ByteString.copyFromUtf8(name).size();
    return bytes > 0 && bytes <= MAX_NAME_BYTES
        ? null
        : new RefusedException(
            Reason.PRECONDITION_FAILED,
            "invalid name of a consumer: expected 1 to %d bytes, got %d"
                .formatted(MAX_NAME_BYTES, bytes));
  }

  private void send(
      QueueRef stream, Operation.Builder operation, long cost, boolean urgent, Completion done) {
    ShardClient client = client(stream);
    if (client == null) {
      done.done(Outcome.REJECTED);
    } else {
      client.send(operation, cost, urgent, done);
    }
  }

  private <T> CompletableFuture<T> request(
      QueueRef stream, Function<ShardClient, CompletableFuture<T>> request) {
    ShardClient client = client(stream);
    return client == null
        ? CompletableFuture.failedFuture(RefusedException.noStream())
        : request.apply(client);
  }

  /** Null for a local shard, which has no streams. */
  private @Nullable ShardClient client(QueueRef stream) {
    return stream.replicated() ? clients.get(stream.shard()) : null;
  }
}
