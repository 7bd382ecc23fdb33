package io.quorate.raftqueue.raft.ratis.stream;

import io.quorate.raftqueue.link.route.Route;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's end of a stream. Uses blocking I/O without an event loop: requests are written on
 * the caller's thread, replies are read on the stream's own thread.
 *
 * <p>Only one thread may send. Any thread may close; this ends a send that blocks on the network.
 * An interrupt of the thread that opens or sends also ends the stream.
 */
public final class LeaderStream implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderStream.class);

  private static final int CONNECT_TIMEOUT_MS = 1_000;

  private static final int INITIAL_BUFFER_BYTES = 64 << 10;

  /** Larger frames are written in parts of this size. */
  private static final int MAX_BUFFER_BYTES = 1 << 20;

  /** Receives replies, one at a time, on the stream's own thread. */
  public interface Listener {
    void onReply(LeaderStream stream, AppendEntriesReplyProto reply);

    void onReply(LeaderStream stream, InstallSnapshotReplyProto reply);

    /** The stream has ended. Called once, also after {@link #close}. */
    void onEnd(LeaderStream stream, IOException cause);
  }

  private final ByteChannel connection;
  private final Listener listener;
  private ByteBuffer buffer = ByteBuffer.allocateDirect(INITIAL_BUFFER_BYTES);

  /** Start of the current write. Only valid while {@link #writing} is true. */
  private volatile long writeStartNanos;

  private volatile boolean writing;

  private LeaderStream(ByteChannel connection, Listener listener) {
    this.connection = connection;
    this.listener = listener;
  }

  /**
   * Connects to a follower and starts to read replies.
   *
   * @param key of the cluster; null for an unencrypted stream
   * @param name name of the thread that reads replies
   * @throws IOException if the connection is not established within 1 s, or the TLS handshake fails
   */
  public static LeaderStream open(
      InetSocketAddress address, @Nullable ClusterKey key, String name, Listener listener)
      throws IOException {
    return open(Route.direct(address.getHostString(), address.getPort()), key, name, listener);
  }

  /**
   * Connects to a follower and starts to read replies.
   *
   * @param route closes the stream when another route replaces it
   */
  public static LeaderStream open(
      Route route, @Nullable ClusterKey key, String name, Listener listener) throws IOException {
    SocketChannel channel = SocketChannel.open();
    LeaderStream stream;
    try {
      route.attach(channel::isOpen, channel);
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      channel.socket().connect(route.resolve(), CONNECT_TIMEOUT_MS);
      stream = new LeaderStream(route.enter(channel, key), listener);
      writeFully(stream.connection, StandardCharsets.ISO_8859_1.encode(StreamProtocol.MAGIC));
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
    DaemonThreads.of(stream::readReplies, name).start();
    return stream;
  }

  public void send(AppendEntriesRequestProto request) throws IOException {
    send(StreamProtocol.APPEND, request);
  }

  public void send(InstallSnapshotRequestProto request) throws IOException {
    send(StreamProtocol.SNAPSHOT, request);
  }

  private void send(byte kind, MessageLite message) throws IOException {
    int length = message.getSerializedSize();
    growBuffer(StreamProtocol.HEADER + length);
    buffer.clear().putInt(length + 1).put(kind);
    if (length <= buffer.remaining()) {
      CodedOutputStream coded = CodedOutputStream.newInstance(buffer);
      message.writeTo(coded);
      coded.flush();
      buffer.position(StreamProtocol.HEADER + length);
    } else {
      message.writeTo(new BufferedFrameOutput());
    }
    flushBuffer();
  }

  /** Grows the buffer to the frame size, up to its maximum. It never shrinks. */
  private void growBuffer(int frameBytes) {
    if (frameBytes > buffer.capacity() && buffer.capacity() < MAX_BUFFER_BYTES) {
      buffer =
          ByteBuffer.allocateDirect(
              Math.min(MAX_BUFFER_BYTES, Math.max(frameBytes, 2 * buffer.capacity())));
    }
  }

  /** Writes a frame that is larger than the buffer, and flushes the buffer whenever it is full. */
  private final class BufferedFrameOutput extends OutputStream {
    @Override
    public void write(int octet) throws IOException {
      write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      int from = offset;
      while (from < offset + length) {
        if (!buffer.hasRemaining()) {
          flushBuffer();
        }
        int count = Math.min(buffer.remaining(), offset + length - from);
        buffer.put(bytes, from, count);
        from += count;
      }
    }
  }

  private void flushBuffer() throws IOException {
    writeStartNanos = System.nanoTime();
    writing = true;
    try {
      writeFully(connection, buffer.flip());
    } finally {
      writing = false;
    }
    buffer.clear();
  }

  /** Returns the nanoseconds for which the current write has blocked; 0 if there is none. */
  public long stalledNanos() {
    long start = writeStartNanos;
    return writing ? Math.max(0, System.nanoTime() - start) : 0;
  }

  private static void writeFully(WritableByteChannel channel, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
  }

  private void readReplies() {
    IOException end = new EOFException("closed by the follower");
    try {
      ByteBuffer received = ByteBuffer.allocateDirect(INITIAL_BUFFER_BYTES).flip();
      while (true) {
        received = fill(received, StreamProtocol.HEADER);
        int length = received.getInt() - 1;
        byte kind = received.get();
        if (length < 0 || length > StreamProtocol.MAX_REPLY_BYTES) {
          throw new IOException(
              "invalid reply length: expected at most "
                  + StreamProtocol.MAX_REPLY_BYTES
                  + " bytes, got "
                  + length);
        }
        received = fill(received, length);
        ByteBuffer payload = received.slice(received.position(), length);
        received.position(received.position() + length);
        handleReply(kind, payload);
      }
    } catch (IOException e) {
      end = e;
    } catch (RuntimeException e) {
      end = new IOException("failed to handle a reply: " + e, e);
    } finally {
      close();
      listener.onEnd(this, end);
    }
  }

  /**
   * Reads until the buffer has the given number of remaining bytes. Discards the bytes before its
   * position.
   *
   * @return the buffer, or a larger one with its remaining bytes
   */
  private ByteBuffer fill(ByteBuffer received, int bytes) throws IOException {
    if (received.remaining() >= bytes) {
      return received;
    }
    ByteBuffer target = received;
    if (bytes > received.capacity()) {
      target = ByteBuffer.allocateDirect(bytes).put(received);
    } else {
      target.compact();
    }
    while (target.position() < bytes) {
      if (connection.read(target) < 0) {
        throw new EOFException("closed by the follower");
      }
    }
    return target.flip();
  }

  private void handleReply(byte kind, ByteBuffer payload) throws IOException {
    switch (kind) {
      case StreamProtocol.APPEND_REPLY ->
          listener.onReply(this, AppendEntriesReplyProto.parseFrom(payload));
      case StreamProtocol.SNAPSHOT_REPLY ->
          listener.onReply(this, InstallSnapshotReplyProto.parseFrom(payload));
      case StreamProtocol.FAILURE ->
          throw new IOException(
              "rejected by the follower: " + StandardCharsets.UTF_8.decode(payload));
      default -> throw new IOException("unknown reply kind " + kind);
    }
  }

  /** Closes the connection. {@link Listener#onEnd} follows. */
  @Override
  public void close() {
    try {
      connection.close();
    } catch (IOException e) {
      LOG.debug("failed to close a stream cleanly", e);
    }
  }
}
