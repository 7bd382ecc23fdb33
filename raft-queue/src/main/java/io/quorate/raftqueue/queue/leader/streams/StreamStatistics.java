package io.quorate.raftqueue.queue.leader.streams;

import io.quorate.link.v1.QueueDetails;
import io.quorate.link.v1.StatsReply;
import io.quorate.link.v1.StreamFigures;
import io.quorate.link.v1.StreamQuery;
import io.quorate.link.v1.StreamReply;
import io.quorate.link.v1.Traffic;
import io.quorate.raftqueue.api.stats.Throughput;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.lifecycle.Memo;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeader;
import io.quorate.raftqueue.stream.StreamState;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What the leader of a stream tells of it. Its records count as ready messages. */
final class StreamStatistics implements QueueLeader.Statistics {
  private final StreamLeader leader;
  private final LeaderContext context;
  private final Throughput published;
  private long activeNanos;

  StreamStatistics(StreamLeader leader) {
    this.leader = leader;
    this.context = leader.context;
    this.activeNanos = leader.leaders.quietSinceNanos(leader);
    this.published = new Throughput(context.nanoTime());
  }

  @Nullable Memo memo() {
    return published.total() == 0
        ? null
        : new Memo(0, 0, activeNanos, new long[] {published.total()}, null);
  }

  void recall(Memo memo) {
    activeNanos = memo.activeNanos();
    published.addEarlier(memo.totals()[0]);
  }

  void onAppended(int records) {
    activeNanos = context.burstNanos();
    published.add(records, activeNanos);
  }

  @Override
  public int unackedCount() {
    return 0;
  }

  @Override
  public double traffic() {
    return published.perSecond(context.nanoTime());
  }

  @Override
  public StatsReply ofQueue() {
    StreamFigures figures = figures();
    return StatsReply.newBuilder()
        .setReady(leader.readyCount())
        .setConsumers(leader.consumers().count())
        .setBytes(figures.getBytes())
        .setReceived(figures.getNextOffset())
        .setPublished(Traffic.newBuilder().setTotal(published.total()).setPerSecond(traffic()))
        .build();
  }

  @Override
  public StatsReply inDetail() {
    StreamFigures figures = figures();
    return ofQueue().toBuilder()
        .setDetails(
            QueueDetails.newBuilder()
                .setQuietMs((context.nanoTime() - activeNanos) / 1_000_000)
                .setBytes(figures.getBytes())
                .setReadyBytes(figures.getBytes())
                .setStream(figures))
        .build();
  }

  StreamReply answer(StreamQuery query) {
    StreamState stream = leader.stream();
    Map<String, Long> offsets = stream == null ? Map.of() : stream.offsets();
    Map<String, Long> lastIds = stream == null ? Map.of() : stream.lastIds();
    StreamReply.Builder reply = StreamReply.newBuilder().setFigures(figures());
    switch (query.getKindCase()) {
      case OFFSET -> reply.putAllOffsets(only(query.getOffset(), offsets));
      case LAST_ID -> reply.putAllLastIds(only(query.getLastId(), lastIds));
      case TRACKING ->
          reply
              .putAllOffsets(offsets)
              .putAllLastIds(lastIds)
              .addAllMembers(leader.groups.describe());
      case KIND_NOT_SET -> {}
    }
    return reply.build();
  }

  private static Map<String, Long> only(String name, Map<String, Long> numbers) {
    Long number = numbers.get(name);
    return number == null ? Map.of() : Map.of(name, number);
  }

  private StreamFigures figures() {
    StreamState stream = leader.stream();
    if (stream == null) {
      return StreamFigures.getDefaultInstance();
    }
    StreamFigures.Builder figures =
        StreamFigures.newBuilder()
            .setFirstOffset(stream.firstOffset())
            .setNextOffset(stream.nextOffset())
            .setLastBlockOffset(Math.max(stream.firstOffset(), stream.lastBlockOffset()))
            .setBytes(stream.bytes())
            .setSegments(stream.segments().size());
    if (!stream.segments().isEmpty()) {
      figures
          .setFirstTimeMs(stream.segments().get(0).firstTimeMs())
          .setLastTimeMs(stream.lastTimeMs());
    }
    return figures.build();
  }
}
