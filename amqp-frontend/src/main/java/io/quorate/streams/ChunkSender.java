package io.quorate.streams;

import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.connection.CostlyWork;
import io.quorate.frontend.core.consuming.QueueTransformation;
import io.quorate.raftqueue.api.admin.ClientConnections.StreamSubscription;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.ReaderHalt;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.api.stream.StreamStart;
import io.quorate.streams.protocol.Chunk;
import io.quorate.streams.protocol.Command;
import io.quorate.streams.protocol.FrameWriter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a stream for one subscription, and sends a chunk for each credit. It has at most one read:
 * under way, or with blocks that are not sent yet.
 */
final class ChunkSender {

  /**
   * Blocks that wait so long for the client are dropped, and read again when it wants them. Those
   * of a small read may wait longer: finding an offset again takes a search.
   */
  private static final int HELD_TICKS = 2;

  private static final int HELD_TICKS_IF_SMALL = 10;
  private static final int MIN_READ_BYTES = 64 << 10;

  private final StreamConnection connection;
  private final Subscriptions all;
  private final int id;
  private final QueueDefinition stream;
  private final StreamFilter filter;
  private final ReaderHalt halt;
  private final QueueTransformation transformation;
  private final CostlyWork work;
  private final Deque<Block> blocks = new ArrayDeque<>();

  /** Of the block that is being sent. */
  private @Nullable BlockChunks chunks;

  /** For the next read; null while it is stopped, or does not know where to begin. */
  private @Nullable StreamCursor cursor;

  private @Nullable CompletableFuture<?> pending;

  /** Repeats a failed request at the next tick. */
  private @Nullable Runnable retry;

  /** No record before it is sent. */
  private long offset;

  /** Of the stream, as of the last read. */
  private long endOffset;

  private int credit;
  private long sentRecords;
  private int heldTicks;

  /** Grows while the client takes each read at once. */
  private int readBytes = MIN_READ_BYTES;

  private boolean isPaused;
  private boolean awaitsMemory;

  ChunkSender(
      StreamConnection connection,
      Subscriptions all,
      int id,
      QueueDefinition stream,
      StreamFilter filter,
      @Nullable String name) {
    this.halt = new ReaderHalt(connection.streams(), stream, name);
    this.connection = connection;
    this.all = all;
    this.id = id;
    this.stream = stream;
    this.filter = filter;
    this.transformation = new QueueTransformation(connection.context(), stream);
    this.work = CostlyWork.of(connection, CostlyWork.Kind.DELIVERY);
  }

  StreamSubscription describe(boolean isActive, String activity, Map<String, String> properties) {
    return new StreamSubscription(
        id,
        stream.name(),
        Math.max(0, offset - 1),
        Math.max(0, endOffset - offset),
        credit,
        sentRecords,
        isActive,
        activity,
        properties);
  }

  void start(StreamStart start) {
    await(
        Offsets.findStart(connection.streams(), stream.ref(), start),
        this::start,
        () -> start(start));
  }

  void start(StreamCursor at) {
    cursor = at;
    offset = at.offset();
    send();
  }

  /** Keeps the credit. */
  void stop() {
    CompletableFuture<?> cancelled = pending;
    pending = null;
    if (cancelled != null) {
      cancelled.cancel(false);
    }
    retry = null;
    cursor = null;
    dropBlocks();
    halt.set(ReaderHalt.NONE);
  }

  private void dropBlocks() {
    blocks.clear();
    chunks = null;
  }

  void setPaused(boolean paused) {
    isPaused = paused;
    send();
  }

  void addCredit(int more) {
    credit = (int) Math.min(Integer.MAX_VALUE, (long) credit + more);
    send();
  }

  void tick() {
    boolean awaitsClient = credit == 0 || !connection.socket().isWritable();
    halt.set(cursor != null && !isPaused && awaitsClient ? offset : ReaderHalt.NONE);
    Runnable again = retry;
    if (again != null) {
      retry = null;
      again.run();
    } else if (hasBlocks()
        && ++heldTicks >= (readBytes > MIN_READ_BYTES ? HELD_TICKS : HELD_TICKS_IF_SMALL)) {
      rereadLater();
    }
  }

  private void rereadLater() {
    readBytes = MIN_READ_BYTES;
    dropBlocks();
    cursor = StreamCursor.atOffset(offset);
  }

  private void onMemory() {
    awaitsMemory = false;
    send();
  }

  private boolean hasBlocks() {
    return chunks != null || !blocks.isEmpty();
  }

  /** Sends what credit and socket allow, and reads more if nothing is left. */
  void send() {
    if (cursor == null || isPaused || credit == 0 || awaitsMemory) {
      return;
    }
    while (credit > 0 && connection.socket().isWritable()) {
      if (isNextConverted() && !work.admits(this::send)) {
        return;
      }
      Chunk chunk = nextChunk();
      if (chunk == null) {
        break;
      }
      if (!connection.outputMemory().admits(chunk.data().size(), this::onMemory)) {
        awaitsMemory = true;
        rereadLater();
        return;
      }
      deliver(chunk);
    }
    if (credit > 0 && !connection.socket().isWritable()) {
      all.awaitSocket(this);
    } else if (!hasBlocks()) {
      read(); // also after the last credit: the next one is usually on its way
    }
  }

  private boolean isNextConverted() {
    return chunks != null
        ? chunks.isConverted()
        : !blocks.isEmpty() && BlockChunks.needsConversion(blocks.element(), transformation);
  }

  private @Nullable Chunk nextChunk() {
    while (hasBlocks()) {
      BlockChunks current = chunks;
      if (current == null) {
        current = new BlockChunks(blocks.remove(), offset, stream.name(), transformation, work);
      }
      Chunk chunk = current.next(connection.terms().frameMax() - FrameWriter.OVERHEAD);
      chunks = current.hasNext() ? current : null;
      if (chunk != null) {
        return chunk;
      }
    }
    return null;
  }

  private void deliver(Chunk chunk) {
    int version = connection.terms().deliverVersion();
    FrameWriter out =
        new FrameWriter(
            connection.socket().writer(FrameWriter.OVERHEAD + chunk.data().size()),
            Command.DELIVER.key(),
            version);
    out.uint8(id);
    if (version > 1) {
      // The first offset of the last chunk, by which a client sees that it has caught up. A read
      // tells only the end of the stream, which serves as well until the last chunk is this one.
      out.int64(chunk.endOffset() >= endOffset ? chunk.firstOffset() : endOffset - 1);
    }
    out.chunk(chunk).end();
    credit--;
    offset = chunk.endOffset();
    sentRecords += chunk.records();
    connection.traffic().onDelivered(chunk.records());
  }

  private void read() {
    StreamCursor from = cursor;
    if (from != null && pending == null && retry == null) {
      if (heldTicks == 0) {
        readBytes = Math.max(MIN_READ_BYTES, Math.min(2 * readBytes, all.maxReadBytes()));
      }
      StreamRead.Options options = new StreamRead.Options(readBytes, filter, true);
      await(connection.streams().read(stream.ref(), from, options), this::onRead, this::send);
    }
  }

  private void onRead(StreamRead read) {
    cursor = read.next();
    heldTicks = 0;
    endOffset = read.endOffset();
    long found =
        read.blocks().isEmpty() ? read.next().offset() : read.blocks().get(0).firstOffset();
    offset = Math.max(offset, Math.max(read.firstOffset(), found));
    blocks.addAll(read.blocks());
    send();
  }

  /** Other input goes on meanwhile. The answer counts for nothing after {@link #stop}. */
  @SuppressWarnings("ReferenceEquality") // this very request
  private <T> void await(CompletableFuture<T> answer, Consumer<T> then, Runnable again) {
    pending = answer;
    connection
        .events()
        .post(
            answer,
            (value, error) -> {
              if (answer != pending) {
                return;
              }
              pending = null;
              if (value != null) {
                then.accept(value);
              } else if (Refusals.of(error).reason() == RefusedException.Reason.NOT_FOUND) {
                connection.drop(stream);
              } else {
                retry = again;
              }
            });
  }
}
