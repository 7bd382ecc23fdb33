package io.quorate.raftqueue.link;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import io.quorate.raftqueue.link.route.SocketWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelFutureListener;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.jspecify.annotations.Nullable;

/**
 * Outbound messages of one direction of a link. They are written on the event loop of the
 * connection while it is writable; the others stay in this queue. A small message that comes alone
 * is written by its sender.
 *
 * <p>{@link LinkBudget} has the bounds. When the queue overflows, the owner must close the link.
 * Thread-safe; never blocks.
 */
final class SendQueue<M extends MessageLite> {

  /** Bytes after which a burst is flushed. */
  private static final int FLUSH_BYTES = 64 << 10;

  /** Longer than the time between two pings, so that an idle link sends nothing else. */
  private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(450);

  /** Messages that follow each other this closely share a write on the event loop. */
  private static final long BURST_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

  private final LinkBudget budget;
  private final Predicate<M> isPaced;
  private final Runnable onRoom;

  // Guarded by this.
  private @Nullable ChannelHandlerContext connection;
  private final ArrayDeque<M> messages = new ArrayDeque<>();
  private final List<Runnable> roomCallbacks = new ArrayList<>();
  private @Nullable M priorityMessage;

  private long progressNanos = System.nanoTime();
  private boolean drainScheduled;
  private boolean closed;

  /** Running calls of {@link #drain}, which may have taken a message and not yet written it. */
  private int drains;

  /** Messages are dropped until the owner closes the link. */
  private boolean overflowed;

  /** Whether the other node has introduced itself, so that parts may pass: {@link LinkStream}. */
  private volatile boolean hasParts;

  /** What is left of the message that is sent in parts. Changed on the event loop only. */
  private volatile @Nullable ByteBuf unsent;

  private volatile @Nullable SocketWriter writer;
  private volatile long writtenNanos;

  // Event loop only.
  private boolean hasWritten;

  /**
   * @param limitBytes queued bytes above which the queue is full
   * @param isPaced whether the sender of a message has waited for room
   * @param onRoom called when a full queue has room again; must not block
   */
  SendQueue(long limitBytes, Predicate<M> isPaced, Runnable onRoom) {
    this.budget = new LinkBudget(limitBytes);
    this.isPaced = isPaced;
    this.onRoom = onRoom;
  }

  /** See {@link LinkBudget#hasRoom}. */
  boolean hasRoom(long reservedBytes) {
    return budget.hasRoom(reservedBytes);
  }

  /**
   * Returns whether the queue has room. If not, {@code callback} runs once when it has room again,
   * unless the link closes before.
   */
  synchronized boolean hasRoomOrNotify(Runnable callback) {
    if (!budget.hasRoom(0) && !closed) {
      roomCallbacks.add(callback);
      return false;
    }
    return true;
  }

  /**
   * Sends a message after the queued ones.
   *
   * @return false if the queue has overflowed with this message; the owner must close the link
   */
  synchronized boolean send(M message) {
    if (closed || overflowed || sendDirectly(message)) {
      return true;
    }
    startProgressTimerIfEmpty();
    messages.add(message);
    overflowed = !budget.add(message.getSerializedSize(), isPaced.test(message));
    scheduleDrain();
    return !overflowed;
  }

  /** Returns whether the sender of a small message would write it to the socket itself. */
  synchronized boolean isIdle() {
    SocketWriter open = writer;
    return open != null
        && drains == 0
        && isEmpty()
        && System.nanoTime() - writtenNanos > BURST_NANOS
        && open.isFree();
  }

  private boolean sendDirectly(M message) {
    int length = message.getSerializedSize();
    if (length > SocketWriter.DIRECT_BYTES - LinkStream.HEADER_BYTES || !isIdle()) {
      return false;
    }
    ByteBuffer frame = ByteBuffer.allocate(LinkStream.HEADER_BYTES + length);
    encode(message, frame.putInt(length));
    boolean isSent = Objects.requireNonNull(writer).trySend(frame.array());
    writtenNanos = System.nanoTime();
    return isSent;
  }

  /** Sends a message before the queued ones. Replaces an earlier priority message. */
  synchronized void sendFirst(M message) {
    if (!closed) {
      startProgressTimerIfEmpty();
      priorityMessage = message;
      scheduleDrain();
    }
  }

  private boolean isEmpty() {
    return priorityMessage == null && messages.isEmpty() && unsent == null;
  }

  private void startProgressTimerIfEmpty() {
    if (isEmpty()) {
      progressNanos = System.nanoTime();
    }
  }

  /** The connection is open: sends what is queued. */
  synchronized void open(ChannelHandlerContext opened) {
    connection = opened;
    writer = new SocketWriter(opened);
    scheduleDrain();
  }

  private void scheduleDrain() {
    ChannelHandlerContext open = connection;
    if (open != null && !drainScheduled) {
      drainScheduled = true;
      open.executor().execute(() -> drain(open));
    }
  }

  /** Writes queued messages while the connection is writable. Called on its event loop. */
  void drain(ChannelHandlerContext open) {
    synchronized (this) {
      if (connection == null) {
        return;
      }
      drainScheduled = false;
      drains++;
    }
    int unflushed = 0;
    while (open.channel().isWritable()) {
      int written = writeNext(open);
      if (written == 0) {
        break;
      }
      unflushed += written;
      if (unflushed >= FLUSH_BYTES) {
        open.flush();
        unflushed = 0;
      }
    }
    if (unflushed > 0) {
      open.flush();
    }
    synchronized (this) {
      drains--;
    }
    List<Runnable> callbacks = takeRoomCallbacks();
    if (callbacks != null) {
      callbacks.forEach(Runnable::run);
      onRoom.run();
    }
  }

  /** Writes a message or a part, and returns its bytes; 0 if nothing waits. */
  private int writeNext(ChannelHandlerContext open) {
    M first = takePriorityMessage();
    if (first != null) {
      return write(frame(open, first));
    }
    ByteBuf rest = unsent;
    if (rest != null) {
      return writePart(open, rest, LinkStream.PART_BYTES);
    }
    M message = next();
    if (message == null) {
      return 0;
    }
    ByteBuf frame = frame(open, message);
    if (!hasParts || message.getSerializedSize() <= LinkStream.PART_BYTES) {
      return write(frame);
    }
    unsent = frame; // its header is the length with which the first part begins
    return writePart(open, frame, LinkStream.HEADER_BYTES + LinkStream.PART_BYTES);
  }

  private int writePart(ChannelHandlerContext open, ByteBuf rest, int maxBytes) {
    ByteBuf part = rest.readRetainedSlice(Math.min(rest.readableBytes(), maxBytes));
    if (!rest.isReadable()) {
      releaseParts();
    }
    return write(partHeader(open, part.readableBytes())) + write(part);
  }

  private static ByteBuf partHeader(ChannelHandlerContext open, int length) {
    return open.alloc().directBuffer(LinkStream.HEADER_BYTES).writeInt(LinkStream.PART | length);
  }

  private int write(ByteBuf bytes) {
    int length = bytes.readableBytes();
    writtenNanos = System.nanoTime();
    hasWritten = true;
    Objects.requireNonNull(writer).write(bytes);
    return length;
  }

  /** The other node's hello is accepted. From now on both nodes may send parts. */
  void enableParts() {
    hasParts = true;
  }

  boolean hasParts() {
    return hasParts;
  }

  /** Drops the message that is sent in parts. Called on the event loop. */
  void releaseParts() {
    ByteBuf rest = unsent;
    unsent = null;
    if (rest != null) {
      rest.release();
    }
  }

  /**
   * Bytes have arrived: lets the other node know, unless it gets something else. Called on the
   * event loop.
   */
  void showProgress(ChannelHandlerContext open) {
    if (hasParts
        && hasWritten // the hello must be the first frame
        && System.nanoTime() - writtenNanos > QUIET_NANOS
        && open.channel().isWritable()) {
      write(partHeader(open, 0));
      open.flush();
    }
  }

  /** Begins each write, which is progress. */
  private synchronized @Nullable M takePriorityMessage() {
    M message = priorityMessage;
    priorityMessage = null;
    progressNanos = System.nanoTime();
    return message;
  }

  private synchronized @Nullable M next() {
    M message = messages.poll();
    if (message != null) {
      budget.remove(message.getSerializedSize(), isPaced.test(message));
    }
    return message;
  }

  /** Returns the callbacks to run if the queue was full and has room now, else null. */
  private synchronized @Nullable List<Runnable> takeRoomCallbacks() {
    if (!budget.reopen()) {
      return null;
    }
    List<Runnable> callbacks = List.copyOf(roomCallbacks);
    roomCallbacks.clear();
    return callbacks;
  }

  private static ByteBuf frame(ChannelHandlerContext connection, MessageLite message) {
    int length = message.getSerializedSize();
    ByteBuf frame = connection.alloc().directBuffer(LinkStream.HEADER_BYTES + length);
    frame.writeInt(length);
    encode(message, frame.nioBuffer(LinkStream.HEADER_BYTES, length));
    return frame.writerIndex(LinkStream.HEADER_BYTES + length);
  }

  private static void encode(MessageLite message, ByteBuffer target) {
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(target);
      message.writeTo(out);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("a message is larger than it says", e);
    }
  }

  /** Returns the nanoseconds since a message or a part was last sent; 0 if no message is queued. */
  synchronized long stalledNanos() {
    return isEmpty() ? 0 : System.nanoTime() - progressNanos;
  }

  synchronized long queuedBytes() {
    return budget.queuedBytes();
  }

  /** Discards the queued messages, sends a last one, and closes the connection. */
  synchronized void closeWith(M last) {
    ChannelHandlerContext open = connection;
    if (open != null && !closed) {
      open.executor()
          .execute(
              () -> {
                Objects.requireNonNull(writer)
                    .write(frame(open, last))
                    .addListener(ChannelFutureListener.CLOSE);
                open.flush();
              });
    }
    discard();
  }

  /** Discards the queued messages and closes the connection. */
  synchronized void close() {
    ChannelHandlerContext open = connection;
    if (open != null) {
      open.channel().close();
    }
    discard();
  }

  private void discard() {
    closed = true;
    budget.clear();
    messages.clear();
    roomCallbacks.clear();
    priorityMessage = null;
  }
}
