package io.quorate.chaos.incidents;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.cluster.Daemons;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/**
 * A client of MQTT 3.1.1 whose messages begin with their numbers. Paho decodes a body byte by byte,
 * and would need both cores for the gigabytes of these replays.
 */
final class Device implements AutoCloseable {
  private static final int CONNECT = 0x10;
  private static final int PUBLISH = 0x30;
  private static final int PUBACK = 0x40;
  private static final int SUBSCRIBE = 0x82;
  private static final int DISCONNECT = 0xe0;

  /** Each request waits for its answer, so all can have the same packet id. */
  private static final int ID = 1;

  private interface Fields {
    void write(DataOutputStream out) throws IOException;
  }

  private final Socket socket;
  private final IntConsumer receiver;

  /** The type and the content of each packet other than a message, in hexadecimal. */
  private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();

  private Device(Replay replay, int node, String id, boolean isClean, IntConsumer receiver)
      throws Exception {
    this.receiver = receiver;
    socket = new Socket(replay.cluster.host(node), replay.cluster.amqpPort(node));
    socket.setTcpNoDelay(true);
    Daemons.thread(this::read).start();
    send(
        CONNECT,
        out -> {
          out.writeUTF("MQTT");
          out.write(new byte[] {4, (byte) (isClean ? 2 : 0), 0, 0});
          out.writeUTF(id);
        });
    expectAnswer("200[01]00");
  }

  static Device clean(Replay replay, int node, String id, IntConsumer receiver) throws Exception {
    return new Device(replay, node, id, true, receiver);
  }

  static Device persistent(Replay replay, int node, String id, IntConsumer receiver)
      throws Exception {
    return new Device(replay, node, id, false, receiver);
  }

  void subscribe(String filter, int qos) throws Exception {
    send(
        SUBSCRIBE,
        out -> {
          out.writeShort(ID);
          out.writeUTF(filter);
          out.writeByte(qos);
        });
    expectAnswer("90%04x%02x".formatted(ID, qos));
  }

  void publish(String topic, int number, int bodyBytes, int qos, boolean isRetained)
      throws Exception {
    send(
        PUBLISH | qos << 1 | (isRetained ? 1 : 0),
        out -> {
          out.writeUTF(topic);
          if (qos > 0) {
            out.writeShort(ID);
          }
          out.write(ByteBuffer.allocate(bodyBytes).putInt(number).array());
        });
    if (qos > 0) {
      expectAnswer("40%04x".formatted(ID));
    }
  }

  private void expectAnswer(String pattern) throws InterruptedException {
    assertThat(answers.poll(Replay.PATIENCE.toSeconds(), TimeUnit.SECONDS)).matches(pattern);
  }

  private synchronized void send(int type, Fields fields) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    fields.write(new DataOutputStream(content));
    ByteArrayOutputStream packet = new ByteArrayOutputStream(content.size() + 5);
    packet.write(type);
    int left = content.size();
    for (; left > 127; left >>= 7) {
      packet.write(left | 128);
    }
    packet.write(left);
    content.writeTo(packet);
    packet.writeTo(socket.getOutputStream());
  }

  private void read() {
    try {
      DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
      while (true) {
        int type = in.readUnsignedByte();
        int size = 0;
        for (int shift = 0, digit = 128; digit > 127; shift += 7) {
          digit = in.readUnsignedByte();
          size |= (digit & 127) << shift;
        }
        byte[] content = new byte[size];
        in.readFully(content);
        if ((type & 0xf0) == PUBLISH) {
          receive((type & 6) != 0, ByteBuffer.wrap(content));
        } else {
          answers.add("%02x%s".formatted(type, HexFormat.of().formatHex(content)));
        }
      }
    } catch (IOException e) {
      answers.add("the connection has ended: " + e);
    }
  }

  private void receive(boolean needsAck, ByteBuffer message) throws IOException {
    message.position(Short.BYTES + message.getShort(0));
    int id = needsAck ? message.getShort() : 0;
    receiver.accept(message.getInt());
    if (needsAck) {
      send(PUBACK, out -> out.writeShort(id));
    }
  }

  @Override
  public void close() throws IOException {
    try (socket) {
      send(DISCONNECT, out -> {});
    }
  }
}
