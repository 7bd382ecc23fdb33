package io.quorate.node;

import io.quorate.amqp.protocol.FrameDecoder;
import io.quorate.amqp.protocol.FrameHandler;
import io.quorate.amqp.protocol.FrameWriter;
import io.quorate.amqp.protocol.Method;
import io.quorate.amqp.protocol.MethodCodec;
import io.quorate.amqp.protocol.ProtocolConstants;
import io.quorate.amqp.protocol.method.BasicAck;
import io.quorate.amqp.protocol.method.BasicConsume;
import io.quorate.amqp.protocol.method.BasicConsumeOk;
import io.quorate.amqp.protocol.method.BasicDeliver;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.amqp.protocol.method.BasicQos;
import io.quorate.amqp.protocol.method.ChannelOpen;
import io.quorate.amqp.protocol.method.ChannelOpenOk;
import io.quorate.amqp.protocol.method.ConfirmSelect;
import io.quorate.amqp.protocol.method.ConnectionClose;
import io.quorate.amqp.protocol.method.ConnectionCloseOk;
import io.quorate.amqp.protocol.method.ConnectionOpen;
import io.quorate.amqp.protocol.method.ConnectionOpenOk;
import io.quorate.amqp.protocol.method.ConnectionStart;
import io.quorate.amqp.protocol.method.ConnectionStartOk;
import io.quorate.amqp.protocol.method.ConnectionTune;
import io.quorate.amqp.protocol.method.ConnectionTuneOk;
import io.quorate.amqp.protocol.method.QueueDeclare;
import io.quorate.frontend.wire.ByteArrayWriter;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * One connection that publishes to a queue and consumes from it, with confirms and acks. For one
 * thread.
 */
final class TrainingClient implements FrameHandler {

  private static final int CHANNEL = 1;
  private static final int PREFETCH = 100;

  /** Properties with delivery mode 2 alone. */
  private static final byte[] PERSISTENT = {0x10, 0, 2};

  /**
   * @param window how many messages may wait for their confirms
   * @param pauseMs after each confirm
   */
  record Load(int window, int bodyBytes, int pauseMs) {}

  private final int port;
  private final String queue;
  private final Load load;
  private final byte[] body;
  private int frameMax = ProtocolConstants.FRAME_MIN_SIZE;
  private final ByteArrayWriter out = new ByteArrayWriter();
  private long confirmed;
  private long endNanos;
  private boolean closing;
  private boolean closed;

  TrainingClient(int port, String queue, Load load) {
    this.port = port;
    this.queue = queue;
    this.load = load;
    this.body = new byte[load.bodyBytes()];
  }

  /**
   * Runs for some time, at least until a confirm, and returns the number of confirmed messages. On
   * a busy machine a confirm can take long, so only {@link TrainingRun} limits the time.
   */
  long run(Duration time) throws IOException {
    endNanos = System.nanoTime() + time.toNanos();
    FrameDecoder decoder = FrameDecoder.forClient(1 << 20);
    byte[] buffer = new byte[64 << 10];
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setTcpNoDelay(true);
      FrameWriter.protocolHeader(out);
      while (!closed) {
        socket.getOutputStream().write(out.toByteArray());
        out.clear();
        int count = socket.getInputStream().read(buffer);
        if (count < 0) {
          throw new IOException("the node closed the connection");
        }
        decoder.feed(ByteBuffer.wrap(buffer, 0, count), this);
      }
    }
    return confirmed;
  }

  @Override
  public void onProtocolHeader() {}

  @Override
  public void onUnsupportedProtocolHeader(byte[] received) {}

  @Override
  public void onFrame(int type, int channel, ByteBuffer payload) {
    if (type == ProtocolConstants.FRAME_METHOD) {
      handle(MethodCodec.read(payload));
    }
  }

  private void handle(Method method) {
    if (method instanceof ConnectionStart) {
      byte[] login = "\0guest\0guest".getBytes(StandardCharsets.US_ASCII);
      send(0, new ConnectionStartOk(Map.of(), "PLAIN", login, "en_US"));
    } else if (method instanceof ConnectionTune tune) {
      frameMax = (int) tune.frameMax();
      send(0, new ConnectionTuneOk(tune.channelMax(), tune.frameMax(), 0));
      send(0, new ConnectionOpen("/"));
    } else if (method instanceof ConnectionOpenOk) {
      send(CHANNEL, new ChannelOpen());
    } else if (method instanceof ChannelOpenOk) {
      send(CHANNEL, new QueueDeclare(queue, false, true, false, false, false, Map.of()));
      send(CHANNEL, new ConfirmSelect(false));
      send(CHANNEL, new BasicQos(0, PREFETCH, false));
      send(CHANNEL, new BasicConsume(queue, "", false, false, false, false, Map.of()));
    } else if (method instanceof BasicConsumeOk) {
      publish(load.window());
    } else if (method instanceof BasicDeliver delivery) {
      send(CHANNEL, new BasicAck(delivery.deliveryTag(), false));
    } else if (method instanceof BasicAck confirm) {
      onConfirm(confirm.deliveryTag());
    } else if (method instanceof ConnectionCloseOk) {
      closed = true;
    }
  }

  private void onConfirm(long sequence) {
    int count = (int) Math.max(0, sequence - confirmed);
    confirmed += count;
    if (System.nanoTime() - endNanos < 0) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(load.pauseMs()));
      publish(count);
    } else if (!closing) {
      closing = true;
      send(0, new ConnectionClose(200, "end of the training run", 0, 0));
    }
  }

  private void publish(int count) {
    for (int i = 0; i < count; i++) {
      FrameWriter.content(
          out,
          CHANNEL,
          new BasicPublish("", queue, false, false),
          ByteBuffer.wrap(PERSISTENT),
          ByteBuffer.wrap(body),
          frameMax);
    }
  }

  private void send(int channel, Method method) {
    FrameWriter.method(out, channel, method);
  }
}
