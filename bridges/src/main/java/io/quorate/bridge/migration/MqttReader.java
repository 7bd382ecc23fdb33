package io.quorate.bridge.migration;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.bridge.net.Network;
import io.quorate.mqtt.protocol.FieldReader;
import io.quorate.mqtt.protocol.Publish;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** A short MQTT connection that subscribes once, to read retained messages. Calls block. */
final class MqttReader implements AutoCloseable {

  private static final int CONNECT = 0x10;
  private static final int CONNACK = 0x20;
  private static final int PUBLISH = 0x30;
  private static final int SUBSCRIBE = 0x82;
  private static final int SUBACK = 0x90;
  private static final int PINGREQ = 0xc0;
  private static final int PINGRESP = 0xd0;
  private static final int DISCONNECT = 0xe0;

  /** With a user, a password and a clean session. */
  private static final int CONNECT_FLAGS = 0xc2;

  private static final int TIMEOUT_MS = 30_000;
  private static final int MAX_PACKET_BYTES = 17 << 20;

  private final Socket socket;
  private final DataInputStream in;
  private final boolean isVersion5;
  private int subscribed;

  MqttReader(Network network, BridgeUri uri, boolean isVersion5) throws IOException {
    this.isVersion5 = isVersion5;
    Socket plain = new Socket();
    try {
      plain.connect(network.resolve(uri), TIMEOUT_MS);
      plain.setSoTimeout(TIMEOUT_MS);
      socket = uri.isEncrypted() ? encrypt(network, uri, plain) : plain;
      in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    } catch (IOException e) {
      plain.close();
      throw e;
    }
  }

  private static Socket encrypt(Network network, BridgeUri uri, Socket plain) throws IOException {
    SSLEngine checked = network.tlsEngine(uri);
    SSLSocket tls =
        (SSLSocket)
            network
                .tls(uri)
                .getSocketFactory()
                .createSocket(plain, checked.getPeerHost(), uri.port(), true);
    tls.setSSLParameters(checked.getSSLParameters());
    return tls;
  }

  void logIn(String user, String password) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    text(out, "MQTT");
    out.writeBytes(new byte[] {(byte) (isVersion5 ? 5 : 4), (byte) CONNECT_FLAGS, 0, 0});
    noProperties(out);
    List.of("quorate-" + UUID.randomUUID(), user, password).forEach(one -> text(out, one));
    send(CONNECT, out.toByteArray());
    int type = in.readUnsignedByte();
    byte[] reply = body();
    if (type != CONNACK || reply.length < 2 || reply[1] != 0) {
      throw new IOException("RabbitMQ refuses the login");
    }
  }

  void subscribe(List<String> topics) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(new byte[] {0, 1}); // the id of the packet
    noProperties(out);
    for (String topic : topics) {
      text(out, topic);
      out.write(1); // the QoS
    }
    subscribed = topics.size();
    send(SUBSCRIBE, out.toByteArray());
  }

  /** Null after the last one: RabbitMQ sends them all before it answers a ping. */
  @Nullable Publish next() throws IOException {
    while (true) {
      int first = in.readUnsignedByte();
      byte[] body = body();
      if ((first & 0xf0) == PUBLISH && (first & Publish.RETAIN) != 0) {
        return Publish.read(first & 0x0f, new FieldReader(ByteBuffer.wrap(body)), isVersion5);
      } else if (first == SUBACK) {
        if (IntStream.range(Math.max(0, body.length - subscribed), body.length)
            .anyMatch(at -> body[at] < 0)) {
          throw new IOException("RabbitMQ refuses a subscription");
        }
        send(PINGREQ, new byte[0]);
      } else if (first == PINGRESP) {
        send(DISCONNECT, new byte[0]);
        return null;
      }
    }
  }

  private byte[] body() throws IOException {
    // The length of an MQTT packet is encoded like a varint of protobuf.
    int length = CodedInputStream.readRawVarint32(in.readUnsignedByte(), in);
    if (length < 0 || length > MAX_PACKET_BYTES) {
      throw new IOException("a message has more than 16 MiB");
    }
    byte[] body = new byte[length];
    in.readFully(body);
    return body;
  }

  private void noProperties(ByteArrayOutputStream out) {
    if (isVersion5) {
      out.write(0);
    }
  }

  private static void text(ByteArrayOutputStream out, String text) {
    byte[] octets = text.getBytes(StandardCharsets.UTF_8);
    out.write(octets.length >> 8);
    out.write(octets.length);
    out.writeBytes(octets);
  }

  private void send(int first, byte[] body) throws IOException {
    CodedOutputStream out = CodedOutputStream.newInstance(socket.getOutputStream());
    out.writeRawByte(first);
    out.writeByteArrayNoTag(body);
    out.flush();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
