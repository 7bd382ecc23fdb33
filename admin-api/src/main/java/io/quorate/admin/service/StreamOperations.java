package io.quorate.admin.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.Protos;
import io.quorate.admin.v1.ListOffsetsResponse;
import io.quorate.admin.v1.NamedConsumer;
import io.quorate.admin.v1.ReplayStreamRequest;
import io.quorate.admin.v1.ReplayStreamResponse;
import io.quorate.admin.v1.TrimStreamResponse;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.Messages;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import io.quorate.raftqueue.api.message.Selector;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.api.stream.StreamStart;
import io.quorate.raftqueue.api.stream.StreamStats;
import io.quorate.raftqueue.api.stream.StreamTracking;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What a user does with one stream: its offsets, trimming, reading and replay. Places are written
 * as {@link StreamPlace} reads them. Refusals are thrown at once, or fail the future.
 */
public record StreamOperations(Services services, UserDefinition user, String vhost, String name) {

  /**
   * @param from the offset of the first message
   * @param before the offset after the last one
   */
  private record Range(long from, long before) {}

  private static final StreamRead.Options ONE_BLOCK =
      new StreamRead.Options(1, StreamFilter.ALL, true);

  /** A replica learns of a commit a moment after its leader. */
  private static final long REPLICA_WAIT_MS = 5_000;

  // ---- offsets

  /** For a user who sees the virtual host. */
  public CompletableFuture<StreamTracking> tracking() {
    Right.requireVisible(user, vhost);
    return find().thenCompose(stream -> streams().tracking(stream.ref()));
  }

  /** The figures of the stream, and its named consumers, sorted by name. */
  public CompletableFuture<ListOffsetsResponse> offsets() {
    return tracking().thenApplyAsync(StreamOperations::offsetsOf, services.executor());
  }

  private static ListOffsetsResponse offsetsOf(StreamTracking tracking) {
    Map<String, Integer> members = new HashMap<>();
    tracking.members().forEach(member -> members.merge(member.group(), 1, Integer::sum));
    Set<String> names = new TreeSet<>(tracking.offsets().keySet());
    names.addAll(members.keySet());
    ListOffsetsResponse.Builder response = ListOffsetsResponse.newBuilder();
    Protos.fill(tracking.stats(), response.getStreamBuilder());
    for (String name : names) {
      response.addConsumers(
          consumer(name, tracking.offsets().get(name), tracking)
              .setMembers(members.getOrDefault(name, 0)));
    }
    return response.build();
  }

  private static NamedConsumer.Builder consumer(
      String name, @Nullable Long offset, StreamTracking tracking) {
    NamedConsumer.Builder consumer = NamedConsumer.newBuilder().setName(name);
    return offset == null
        ? consumer
        : consumer.setOffset(offset).setLag(tracking.stats().lag(offset));
  }

  /**
   * Stores an offset, and completes with it.
   *
   * @param place a number is stored as it is; with another place the consumer continues there
   */
  public CompletableFuture<NamedConsumer> setOffset(String consumer, String place, boolean isPlan) {
    int bytes = consumer.getBytes(StandardCharsets.UTF_8).length;
    if (bytes < 1 || bytes > Streams.MAX_NAME_BYTES) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid name of a consumer: expected 1 to %d bytes, got %d"
              .formatted(Streams.MAX_NAME_BYTES, bytes));
    }
    StreamStart start = parse(place);
    return readable()
        .thenCompose(
            stream ->
                streams()
                    .tracking(stream.ref())
                    .thenCompose(
                        tracking ->
                            offsetToStore(stream, tracking, consumer, start)
                                .thenCompose(offset -> store(stream, consumer, offset, isPlan))
                                .thenApply(
                                    offset -> consumer(consumer, offset, tracking).build())));
  }

  private CompletableFuture<Long> offsetToStore(
      QueueDefinition stream, StreamTracking tracking, String consumer, StreamStart start) {
    if (tracking.members().stream().anyMatch(member -> member.group().equals(consumer))) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "consumer '%s' is connected and would overwrite the offset; stop it first"
              .formatted(consumer));
    } else if (start.kind() != StreamStart.Kind.OFFSET) {
      return offsetOf(stream, start, tracking.stats()).thenApply(offset -> offset - 1);
    } else if (start.value() >= tracking.stats().nextOffset()) {
      throw beyondEnd(start, "less than", tracking.stats());
    }
    return completedFuture(start.value());
  }

  private CompletableFuture<Long> store(
      QueueDefinition stream, String consumer, long offset, boolean isPlan) {
    if (isPlan) {
      return completedFuture(offset);
    }
    CompletableFuture<Outcome> stored = new CompletableFuture<>();
    streams().storeOffset(stream.ref(), consumer, offset, true, stored::complete);
    return stored.thenCompose(
        outcome ->
            outcome == Outcome.ACCEPTED
                ? completedFuture(offset)
                : RefusedException.future(
                    Reason.UNAVAILABLE, "the stream did not confirm the offset; try again"));
  }

  // ---- messages

  /** Removes the messages before a place. That needs the right to delete the stream. */
  public CompletableFuture<TrimStreamResponse> trim(
      String before, boolean isPlan, boolean isForever) {
    StreamStart end = parse(before);
    return operations()
        .deletableQueue(name)
        .thenCompose(allowed -> find())
        .thenCompose(
            stream ->
                range(stream, StreamStart.FIRST, end, true)
                    .thenCompose(
                        range ->
                            isPlan
                                ? completedFuture(range)
                                : streams()
                                    .trim(stream.ref(), range.before(), user.name(), isForever)
                                    .thenApply(done -> range)))
        .thenApply(
            range ->
                TrimStreamResponse.newBuilder()
                    .setMessages(range.before() - range.from())
                    .setFirstOffset(range.before())
                    .build());
  }

  /**
   * As {@link Messages#peek}, which also reads queues.
   *
   * @param from takes the place of the position for a stream; empty without one. A number is left
   *     to the position if the name is that of a queue
   */
  public CompletableFuture<PeekResult> peek(String from, PeekOptions options, Selector selector) {
    if (from.isEmpty()) {
      return services.messages().peek(user, vhost, name, options, selector);
    }
    StreamStart start = parse(from);
    return operations()
        .readableQueue(name)
        .thenCompose(
            queue ->
                !queue.isStream() && start.kind() == StreamStart.Kind.OFFSET
                    ? completedFuture(start.value())
                    : range(requireStream(queue), start, StreamStart.NEXT, false)
                        .thenApply(range -> range.from() + 1))
        .thenCompose(position -> peek("", options.withPosition(position), selector));
  }

  /** Sends the first messages of a range to a queue; a plan counts all of them. */
  public CompletableFuture<ReplayStreamResponse> replay(ReplayStreamRequest request) {
    StreamStart start = parse(request.getFrom());
    StreamStart end = parse(request.getBefore());
    return readable()
        .thenCompose(
            stream ->
                range(stream, start, end, false)
                    .thenCompose(
                        range -> replay(stream, range, request.getQueue(), request.getPlan())));
  }

  private CompletableFuture<ReplayStreamResponse> replay(
      QueueDefinition stream, Range range, String queue, boolean isPlan) {
    return services
        .messages()
        .replay(user, stream, range.from(), isPlan ? range.from() : range.before(), queue)
        .thenApply(
            sent ->
                ReplayStreamResponse.newBuilder()
                    .setMessages(isPlan ? range.before() - range.from() : sent.messages())
                    .setNextOffset(sent.next())
                    .setBeforeOffset(range.before())
                    .build());
  }

  /**
   * @param isStrict whether an end beyond the stream is refused: it may be a typing error
   */
  private CompletableFuture<Range> range(
      QueueDefinition stream, StreamStart start, StreamStart end, boolean isStrict) {
    return streams()
        .stats(stream.ref())
        .thenCompose(
            stats -> {
              if (isStrict
                  && end.kind() == StreamStart.Kind.OFFSET
                  && end.value() > stats.nextOffset()) {
                throw beyondEnd(end, "at most", stats);
              }
              return offsetOf(stream, start, stats)
                  .thenCombine(
                      offsetOf(stream, end, stats),
                      (from, before) -> new Range(from, Math.max(from, before)));
            });
  }

  /** From the first offset of the stream to its next one. */
  private CompletableFuture<Long> offsetOf(
      QueueDefinition stream, StreamStart start, StreamStats stats) {
    CompletableFuture<Long> found =
        switch (start.kind()) {
          case FIRST -> completedFuture(stats.firstOffset());
          case LAST -> completedFuture(stats.lastBlockOffset());
          case NEXT -> completedFuture(stats.nextOffset());
          case OFFSET -> completedFuture(start.value());
          case TIME ->
              start.value() > stats.lastTimeMs() || stats.records() == 0
                  ? completedFuture(stats.nextOffset())
                  : firstOffsetAt(stream, start);
        };
    return found.thenApply(
        offset -> Math.max(stats.firstOffset(), Math.min(stats.nextOffset(), offset)));
  }

  /** The leader has a block of that time, so a replica without it is behind. */
  private CompletableFuture<Long> firstOffsetAt(QueueDefinition stream, StreamStart time) {
    return streams()
        .resolve(stream.ref(), time)
        .thenCompose(
            cursor ->
                streams()
                    .read(stream.ref(), cursor, ONE_BLOCK)
                    .completeOnTimeout(
                        new StreamRead(List.of(), cursor, 0, 0),
                        REPLICA_WAIT_MS,
                        TimeUnit.MILLISECONDS))
        .thenCompose(
            read ->
                read.blocks().isEmpty()
                    ? RefusedException.future(
                        Reason.UNAVAILABLE,
                        "this node does not have the messages of that time yet; try again")
                    : completedFuture(read.blocks().get(0).firstOffset()));
  }

  // ---- in general

  private static RefusedException beyondEnd(StreamStart offset, String limit, StreamStats stats) {
    return new RefusedException(
        Reason.PRECONDITION_FAILED,
        "the offset is beyond the end of the stream: expected %s %d, got %d"
            .formatted(limit, stats.nextOffset(), offset.value()));
  }

  private static StreamStart parse(String place) {
    return StreamPlace.parse(place, System.currentTimeMillis());
  }

  private CompletableFuture<QueueDefinition> find() {
    return services.findQueue(vhost, name).thenApply(StreamOperations::requireStream);
  }

  private CompletableFuture<QueueDefinition> readable() {
    return operations().readableQueue(name).thenApply(StreamOperations::requireStream);
  }

  private static QueueDefinition requireStream(QueueDefinition queue) {
    if (!queue.isStream()) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "queue '%s' in vhost '%s' has another type: expected stream, got %s"
              .formatted(queue.name(), queue.vhost(), queue.type()));
    }
    return queue;
  }

  private VhostOperations operations() {
    return services.operations(user, vhost, false);
  }

  private Streams streams() {
    return services.broker().streams();
  }
}
