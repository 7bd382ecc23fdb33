package io.quorate.raftqueue.cluster.stream;

import io.quorate.link.v1.CopyRequest;
import io.quorate.link.v1.SegmentList;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.raft.SnapshotPrelude;
import io.quorate.raftqueue.shard.EventLoop;
import io.quorate.raftqueue.shard.ReplicaStreams;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.Segments;
import io.quorate.raftqueue.stream.Surplus;
import io.quorate.raftqueue.stream.disk.DiskSegments;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The streams of one replica: joins its state, on the event loop, with its files and those who work
 * on them. Thread-safe, except where its interfaces say otherwise.
 */
public final class ShardStreams implements ReplicaStreams, Segments {
  private static final Logger LOG = LoggerFactory.getLogger(ShardStreams.class);

  private static final int STALL_TICKS = 3;

  private final int number;
  private final StreamReplicas node;
  private final EventLoop loop;
  private final Supplier<@Nullable Applied> applied;
  private final DiskSegments files;
  private final ReplicaReads reads;
  private final SegmentCopier copier;
  private final SegmentAudit audit;

  /** A loop that ends drops its tasks, so these are failed then. */
  private final Set<CompletableFuture<?>> requests = ConcurrentHashMap.newKeySet();

  /** Whether it has or had segments. Until then it does nothing. */
  private volatile boolean isUsed;

  private volatile long storedBytes;
  private volatile long storedSegments;

  /** Whether it sits out or its loop stalls. Readers must not wait for it then. */
  private volatile boolean isUnfit;

  /** Since the loop was given the work of a tick; 0 if it has done that. */
  private final AtomicInteger waitedTicks = new AtomicInteger();

  private volatile boolean wasCurrent;
  private volatile boolean isClosed;

  /**
   * @param applied for the loop; supplies null once the replica has failed
   */
  ShardStreams(
      int number, StreamReplicas node, EventLoop loop, Supplier<@Nullable Applied> applied) {
    this.number = number;
    this.node = node;
    this.loop = loop;
    this.applied = applied;
    this.files = node.store().open(number);
    this.reads = new ReplicaReads(this, node.fileReaders());
    this.copier = new SegmentCopier(this, node);
    this.audit = new SegmentAudit(this, node.workers());
    this.isUsed = files.exists();
  }

  int number() {
    return number;
  }

  public DiskSegments files() {
    return files;
  }

  ReplicaReads reads() {
    return reads;
  }

  SegmentCopier copier() {
    return copier;
  }

  SegmentAudit audit() {
    return audit;
  }

  public boolean isUsed() {
    return isUsed;
  }

  /** Of all segments, at the last tick. */
  long storedBytes() {
    return storedBytes;
  }

  long storedSegments() {
    return storedSegments;
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Whether new records come to this replica soon. A yes can be a second old. */
  boolean isCurrent() {
    if (!wasCurrent) {
      wasCurrent = node.isCurrent(number);
    }
    return wasCurrent && !copier.awaitsSnapshot();
  }

  /** Has a segment repaired from another replica. */
  public void onDamaged(long streamId, long segment, String finding) {
    copier.repair(streamId, segment, finding);
  }

  /** As {@link DiskSegments#split}, on another thread; empty if the file cannot be read. */
  public void split(long streamId, Surplus surplus, Consumer<Optional<Surplus.Split>> done) {
    node.fileReaders()
        .execute(
            () -> {
              try {
                done.accept(Optional.of(files.split(streamId, surplus)));
              } catch (IOException e) {
                audit.verify(streamId, surplus.segment());
                done.accept(Optional.empty());
              }
            });
  }

  /** A copy has brought files that the state may never list. */
  void onCopied() {
    isUsed = true;
    audit.request();
  }

  /**
   * @param scrubBytes to verify until the next tick
   */
  void tick(long scrubBytes) {
    wasCurrent = false;
    if (!isUsed && !isUnfit && requests.isEmpty()) {
      return;
    }
    int waited = waitedTicks.getAndIncrement();
    isUnfit = waited >= STALL_TICKS || node.sitsOut(number);
    if (waited == 0) {
      loop.execute(this::tickOnLoop);
    }
    if (isUnfit) {
      requests.forEach(this::refuse);
    } else if (isUsed) {
      copier.tick();
      audit.tick(scrubBytes);
    }
  }

  private void tickOnLoop() {
    waitedTicks.set(0);
    reads.wakeAll();
    reads.serveWoken();
    Applied now = applied.get();
    if (now != null) {
      count(now);
    }
  }

  private void count(Applied now) {
    storedBytes = now.state().segments().bytes();
    storedSegments = now.state().segments().listedSegments();
    copier.onApplied(now.index());
  }

  void close() {
    isClosed = true;
    requests.forEach(this::refuse);
  }

  // ---- the state

  <T> CompletableFuture<T> newRequest() {
    CompletableFuture<T> request = new CompletableFuture<>();
    requests.add(request);
    request.whenComplete((result, failure) -> requests.remove(request));
    if (isClosed || isUnfit) {
      refuse(request);
    }
    return request;
  }

  private void refuse(CompletableFuture<?> request) {
    request.completeExceptionally(
        new IOException("the replica of shard " + number + " has stopped, stalls or sits out"));
  }

  /** Runs a step of a request on the loop. */
  void execute(CompletableFuture<?> request, Consumer<Applied> step) {
    if (!request.isDone()) {
      loop.execute(() -> run(request, step));
    }
  }

  /** As {@link #execute}, on the loop. */
  void run(CompletableFuture<?> request, Consumer<Applied> step) {
    Applied current = applied.get();
    if (current == null || request.isDone()) {
      refuse(request);
      return;
    }
    try {
      step.accept(current);
    } catch (RuntimeException e) {
      LOG.error("shard {}: a request for a stream failed; this is a defect", number, e);
      request.completeExceptionally(e);
    }
  }

  <T> CompletableFuture<T> ask(Function<Applied, T> question) {
    CompletableFuture<T> answer = newRequest();
    execute(answer, current -> answer.complete(question.apply(current)));
    return answer;
  }

  /** Null unless the stream or the trash lists it. */
  static @Nullable Segment segment(Applied applied, long streamId, long firstOffset) {
    return applied.state().segments().segment(streamId, firstOffset);
  }

  /** On the event loop. */
  public static SegmentList list(Applied now) {
    return StreamMessages.encode(now.index(), now.state().segments().list());
  }

  /** Deletes the segments that a later state no longer has. On the event loop. */
  public void keepOnly(Applied now, SegmentList later) {
    if (isUsed) {
      copier.keepOnly(now, later.getIndex(), StreamMessages.decode(later));
    }
  }

  // ---- Segments

  @Override
  public void append(long streamId, long segment, long position, Block block) {
    if (!isUsed) {
      isUsed = true;
    }
    files.append(streamId, segment, position, block);
    reads.onChanged(streamId);
  }

  @Override
  public void delete(long streamId, long segment) {
    files.delete(streamId, segment);
  }

  @Override
  public void copyRest(long streamId, Segment whole, Segment rest) {
    files.copyRest(streamId, whole, rest);
    audit.verify(streamId, rest); // this replica may have lacked the whole
  }

  @Override
  public void deleteStream(long streamId) {
    files.deleteStream(streamId);
    reads.onChanged(streamId);
  }

  // ---- ReplicaStreams

  @Override
  public Segments segments() {
    return this;
  }

  @Override
  public void awaitRoom() {
    if (isUsed) {
      node.store().awaitRoom();
    }
  }

  @Override
  public void force() throws IOException {
    if (isUsed) {
      files.force();
    }
  }

  @Override
  public void onRestored(ShardState state) {
    try {
      files.forgetMemory();
    } catch (IOException e) {
      LOG.debug("shard {}: the node stops: {}", number, e.toString());
    }
    if (state.segments().listedSegments() > 0) {
      isUsed = true;
    }
    audit.request();
    reads.wakeAll();
  }

  @Override
  public void endBurst() {
    reads.serveWoken();
  }

  /** The list is taken now, so it has each segment of an existing snapshot that is not deleted. */
  @Override
  public @Nullable SnapshotPrelude beginPrelude(int follower) {
    if (!isUsed) {
      return null;
    }
    CompletableFuture<SegmentList> list = ask(ShardStreams::list);
    long copy = ThreadLocalRandom.current().nextLong();
    AtomicBoolean isListSent = new AtomicBoolean();
    return isUrgent ->
        list.thenCompose(
            listed -> {
              if (listed.getStreamsCount() == 0) {
                return CompletableFuture.completedFuture(new SnapshotPrelude.Progress(true, 0, 0));
              }
              CopyRequest.Builder request =
                  CopyRequest.newBuilder().setShard(number).setCopy(copy).setIsUrgent(isUrgent);
              if (!isListSent.getAndSet(true)) {
                request.setList(listed);
              }
              return node.rpc()
                  .copySegments(follower, request)
                  .thenApply(
                      reply ->
                          new SnapshotPrelude.Progress(
                              reply.getIsDone(), reply.getCopiedBytes(), reply.getTotalBytes()));
            });
  }
}
