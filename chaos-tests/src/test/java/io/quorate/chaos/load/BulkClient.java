package io.quorate.chaos.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.input.RawConnection;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Publishes or consumes millions of numbered messages, and leaves the processors to the nodes. It
 * has one thread, reads and writes in large blocks, and allocates nothing for a message.
 */
public final class BulkClient implements AutoCloseable {
  private static final int METHOD = 1;
  private static final int HEADER = 2;
  private static final int BODY = 3;
  private static final int HEARTBEAT = 8;
  private static final int DELIVER = 60 << 16 | 60;
  private static final int ACK = 60 << 16 | 80;
  private static final int CHANNEL_CLOSE_OK = 20 << 16 | 41;
  private static final int FRAME_HEAD = 7;
  private static final int BUFFER_BYTES = 256 << 10;

  /**
   * The bodies are cut from the noise at so many places, so that neighbours differ in all bytes.
   */
  private static final int VARIANTS = 4099;

  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final RawConnection connection;
  private final DataInputStream in;
  private final OutputStream out;
  private final ByteBuffer head = ByteBuffer.allocate(FRAME_HEAD);
  private final ByteBuffer payload = ByteBuffer.allocate(BUFFER_BYTES);
  private final int bodyBytes;
  private final byte[] noise;
  private final int window;

  private BulkClient(Cluster cluster, int node, int bodyBytes) throws IOException {
    this.bodyBytes = bodyBytes;
    connection = RawConnection.opened(cluster, node);
    Socket socket = connection.socket();
    socket.setSoTimeout((int) PATIENCE.toMillis());
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
    out = new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES);
    window = Math.min(10_000, (8 << 20) / bodyBytes);
    noise = new byte[bodyBytes + VARIANTS];
    new Random(1).nextBytes(noise);
  }

  /** The messages with the numbers from {@code first} on. A body must fit into one frame. */
  public record Messages(int first, int count, int bodyBytes) {}

  /** Publishes persistent messages through {@code amq.direct}, and expects a confirm for each. */
  public static void publish(Cluster cluster, int node, String key, Messages messages)
      throws IOException {
    try (BulkClient client = new BulkClient(cluster, node, messages.bodyBytes())) {
      client.publishAll(key, messages);
    }
  }

  /**
   * Expects these messages at the head of a queue, whole and in order, and acks only them. A
   * message may come again only with the flag {@code redelivered}.
   */
  public static void consume(Cluster cluster, int node, String queue, Messages messages)
      throws IOException {
    try (BulkClient client = new BulkClient(cluster, node, messages.bodyBytes())) {
      client.consumeAll(queue, messages);
    }
  }

  private void publishAll(String key, Messages messages) throws IOException {
    connection.write(RawConnection.method(1, 85, 10, fields -> fields.writeByte(0)));
    connection.expectMethod(85, 11);
    ByteBuffer frames = framesOfMessage(key);
    int body = frames.capacity() - 1 - bodyBytes;
    BitSet confirms = new BitSet();
    int confirmed = 0;
    int sent = 0;
    while (confirmed < messages.count()) {
      if (sent - confirmed <= window / 2) {
        // A write to a node that has stopped reading has no timeout of its own.
        CompletableFuture<Void> deadline =
            CompletableFuture.runAsync(
                this::close,
                CompletableFuture.delayedExecutor(PATIENCE.toSeconds(), TimeUnit.SECONDS));
        for (; sent < Math.min(messages.count(), confirmed + window); sent++) {
          int number = messages.first() + sent;
          out.write(
              frames.put(body, noise, number % VARIANTS, bodyBytes).putInt(body, number).array());
        }
        out.flush();
        deadline.cancel(false);
      }
      readMethod(ACK);
      int tag = (int) payload.getLong(4);
      boolean isMultiple = payload.get(12) != 0;
      confirms.set(isMultiple ? confirmed : tag - 1, tag);
      confirmed = confirms.nextClearBit(confirmed);
    }
    closeChannel();
  }

  private ByteBuffer framesOfMessage(String key) {
    byte[] method =
        RawConnection.method(
            1,
            60,
            40,
            fields -> {
              fields.writeShort(0);
              RawConnection.shortString(fields, "amq.direct");
              RawConnection.shortString(fields, key);
              fields.writeByte(0);
            });
    byte[] persistent = {0x10, 0, 2};
    byte[] header =
        RawConnection.frame(
            HEADER,
            1,
            ByteBuffer.allocate(15).putInt(60 << 16).putLong(bodyBytes).put(persistent).array());
    byte[] body = RawConnection.frame(BODY, 1, new byte[bodyBytes]);
    return ByteBuffer.allocate(method.length + header.length + body.length)
        .put(method)
        .put(header)
        .put(body);
  }

  private void consumeAll(String queue, Messages messages) throws IOException {
    subscribe(queue);
    int next = messages.first();
    int end = next + messages.count();
    while (next < end) {
      readMethod(DELIVER);
      int afterConsumerTag = 5 + payload.get(4);
      long tag = payload.getLong(afterConsumerTag);
      boolean isRedelivered = payload.get(afterConsumerTag + Long.BYTES) != 0;
      int number = readContent(queue);
      if (number == next) {
        next++;
      } else if (number > next || number < messages.first() || !isRedelivered) {
        throw new AssertionError("%s: expected message %d, got %d".formatted(queue, next, number));
      }
      if (next == end || tag % (window / 4) == 0) {
        connection.write(
            RawConnection.method(
                1,
                60,
                80,
                fields -> {
                  fields.writeLong(tag);
                  fields.writeBoolean(true);
                }));
      }
    }
    closeChannel();
  }

  private void subscribe(String queue) throws IOException {
    connection.write(
        RawConnection.method(
            1,
            60,
            10,
            fields -> {
              fields.writeInt(0);
              fields.writeShort(window);
              fields.writeByte(0);
            }));
    connection.expectMethod(60, 11);
    connection.write(
        RawConnection.method(
            1,
            60,
            20,
            fields -> {
              fields.writeShort(0);
              RawConnection.shortString(fields, queue);
              RawConnection.shortString(fields, "c");
              fields.writeByte(0);
              fields.writeInt(0);
            }));
    connection.expectMethod(60, 21);
  }

  /** Returns the number of the message, after it has compared the body. */
  private int readContent(String queue) throws IOException {
    boolean hasSize = readFrame() == HEADER && readFrame() == BODY && payload.limit() == bodyBytes;
    int number = hasSize ? payload.getInt(0) : -1;
    int from = number % VARIANTS;
    if (number < 0
        || !Arrays.equals(
            payload.array(),
            Integer.BYTES,
            bodyBytes,
            noise,
            from + Integer.BYTES,
            from + bodyBytes)) {
      throw new AssertionError("%s: the body of message %d is damaged".formatted(queue, number));
    }
    return number;
  }

  /** The answer makes the acks certain, and the remaining deliveries return to their queue. */
  private void closeChannel() throws IOException {
    connection.write(
        RawConnection.method(
            1,
            20,
            40,
            fields -> {
              fields.writeShort(200);
              RawConnection.shortString(fields, "");
              fields.writeInt(0);
            }));
    boolean isClosed = false;
    while (!isClosed) {
      isClosed = readFrame() == METHOD && payload.getInt(0) == CHANNEL_CLOSE_OK;
    }
  }

  private void readMethod(int method) throws IOException {
    if (readFrame() != METHOD || payload.getInt(0) != method) {
      throw new AssertionError(
          "expected the method %d.%d, got %d.%d: %s"
              .formatted(
                  method >> 16,
                  method & 0xffff,
                  payload.getShort(0),
                  payload.getShort(2),
                  StandardCharsets.US_ASCII.decode(payload).toString().replaceAll("[^ -~]", "")));
    }
  }

  /** Returns the type of the next frame, and answers the heartbeats before it. */
  private int readFrame() throws IOException {
    long deadline = 0;
    while (true) {
      in.readFully(head.array());
      payload.limit(head.getInt(3));
      in.readFully(payload.array(), 0, payload.limit() + 1);
      if (head.get(0) != HEARTBEAT) {
        return head.get(0);
      }
      deadline = deadline == 0 ? System.nanoTime() + PATIENCE.toNanos() : deadline;
      assertThat(deadline - System.nanoTime()).as("the node sends only heartbeats").isPositive();
      connection.write(RawConnection.frame(HEARTBEAT, 0, new byte[0]));
    }
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
