package io.quorate.raftqueue.client;

import io.quorate.link.v1.Empty;
import io.quorate.link.v1.Request;
import io.quorate.link.v1.StreamFigures;
import io.quorate.link.v1.StreamQuery;
import io.quorate.link.v1.StreamReply;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.stream.GroupMember;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamStart;
import io.quorate.raftqueue.api.stream.StreamStats;
import io.quorate.raftqueue.api.stream.StreamTracking;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * The requests about the streams of a shard, as {@link io.quorate.raftqueue.api.message.Streams}
 * describes them. Each runs after the operations before it. Thread-safe.
 */
public final class StreamRequests {
  private static final ConsumerOptions NO_DELIVERIES = new ConsumerOptions(false, false, 0, 0);

  private final ShardClient client;

  /** That of the client. */
  private final Object lock;

  StreamRequests(ShardClient client, Object lock) {
    this.client = client;
    this.lock = lock;
  }

  public CompletableFuture<Long> lastId(QueueRef stream, String reference) {
    return ask(stream, StreamQuery.newBuilder().setLastId(reference))
        .thenApply(reply -> reply.getLastIdsOrDefault(reference, 0));
  }

  public CompletableFuture<OptionalLong> storedOffset(QueueRef stream, String name) {
    return ask(stream, StreamQuery.newBuilder().setOffset(name))
        .thenApply(
            reply ->
                reply.containsOffsets(name)
                    ? OptionalLong.of(reply.getOffsetsOrThrow(name))
                    : OptionalLong.empty());
  }

  public CompletableFuture<StreamCursor> resolve(QueueRef stream, StreamStart start) {
    if (start.kind() == StreamStart.Kind.FIRST || start.kind() == StreamStart.Kind.OFFSET) {
      return CompletableFuture.completedFuture(StreamCursor.atOffset(Math.max(0, start.value())));
    }
    return ask(stream, StreamQuery.newBuilder())
        .thenApply(reply -> cursor(start, stats(reply.getFigures())));
  }

  private static StreamCursor cursor(StreamStart start, StreamStats stream) {
    if (start.kind() == StreamStart.Kind.LAST) {
      return StreamCursor.atOffset(stream.lastBlockOffset());
    }
    return start.kind() == StreamStart.Kind.TIME
            && stream.records() > 0
            && start.value() <= stream.lastTimeMs()
        ? StreamCursor.atTime(Math.max(0, start.value()))
        : StreamCursor.atOffset(stream.nextOffset());
  }

  public CompletableFuture<StreamTracking> tracking(QueueRef stream) {
    return ask(stream, StreamQuery.newBuilder().setTracking(Empty.getDefaultInstance()))
        .thenApply(
            reply ->
                new StreamTracking(
                    stats(reply.getFigures()),
                    reply.getOffsetsMap(),
                    reply.getLastIdsMap(),
                    reply.getMembersList().stream().map(StreamRequests::member).toList()));
  }

  private CompletableFuture<StreamReply> ask(QueueRef stream, StreamQuery.Builder query) {
    return client
        .request(stream, Request.newBuilder().setStream(query), null)
        .thenApply(reply -> reply.getStream());
  }

  private static StreamTracking.Member member(StreamReply.Member member) {
    return new StreamTracking.Member(
        member.getGroup(), member.getNode(), member.getConsumer(), member.getIsActive());
  }

  static StreamStats stats(StreamFigures figures) {
    return new StreamStats(
        figures.getFirstOffset(),
        figures.getNextOffset(),
        figures.getLastBlockOffset(),
        figures.getBytes(),
        figures.getSegments(),
        figures.getFirstTimeMs(),
        figures.getLastTimeMs());
  }

  // ---- groups

  public CompletableFuture<GroupMember> join(
      QueueRef stream, String name, int partition, GroupMember.Listener listener) {
    ClientMember member = new ClientMember(name, Math.max(0, partition), listener);
    return client
        .consume(stream, NO_DELIVERIES, member)
        .thenApply(
            consumer ->
                new GroupMember() {
                  @Override
                  public long id() {
                    return consumer.id();
                  }

                  @Override
                  public void stepDown() {
                    synchronized (lock) {
                      if (member.answer()) {
                        sendStepDown(stream, consumer.id(), member);
                      }
                    }
                  }

                  @Override
                  public CompletableFuture<Void> leave() {
                    return consumer.cancel();
                  }
                });
  }

  /** Repeats it after a timeout: the group waits for it. */
  private void sendStepDown(QueueRef stream, long id, ClientMember member) {
    CompletableFuture<?> reply = client.request(stream, Request.newBuilder().setStepDown(id), null);
    if (reply.isDone()) {
      return; // the node stops: no reply can come while the caller has the lock
    }
    reply.whenComplete(
        (done, failure) -> {
          synchronized (lock) {
            if (RefusedException.is(failure, Reason.UNAVAILABLE) && member.awaitsConfirm()) {
              sendStepDown(stream, id, member);
            }
          }
        });
  }
}
