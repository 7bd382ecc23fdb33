package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.mqtt.protocol.FieldReader;
import io.quorate.mqtt.protocol.PacketReader;
import io.quorate.mqtt.protocol.PacketType;
import io.quorate.mqtt.protocol.PacketWriter;
import io.quorate.mqtt.protocol.Properties;
import io.quorate.mqtt.protocol.Property;
import io.quorate.mqtt.protocol.Publish;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A client of MQTT that reads only when it is asked to, and acknowledges nothing by itself. */
final class MqttDevice implements AutoCloseable, PacketReader.Handler {

  static final int RETAIN = Publish.RETAIN;
  static final int QOS_1 = 2;
  static final int QOS_2 = 4;

  private static final Set<Property> ANY = EnumSet.allOf(Property.class);

  /** The fields of a CONNECT. */
  static final class Hello {
    private final String clientId;
    private int flags = 0xc2;
    private int keepAliveSeconds;
    private String user = "guest";
    private Properties properties = Properties.NONE;
    private Properties willProperties = Properties.NONE;
    private byte @Nullable [] willTopic;

    Hello(String clientId) {
      this.clientId = clientId;
    }

    /** Resumes the session, and keeps it afterwards. */
    Hello kept() {
      return resuming().expiry(600);
    }

    Hello resuming() {
      flags &= ~2;
      return this;
    }

    Hello expiry(int seconds) {
      return property(Property.SESSION_EXPIRY_INTERVAL, seconds);
    }

    Hello property(Property property, int value) {
      properties = properties.only(other -> other != property).with(property, value);
      return this;
    }

    Hello keepAlive(int seconds) {
      keepAliveSeconds = seconds;
      return this;
    }

    /** Its password is its name. */
    Hello user(String name) {
      user = name;
      return this;
    }

    /** Sets bits, whatever the other fields are. */
    Hello flags(int more) {
      flags |= more;
      return this;
    }

    /** Clears bits, whatever the other fields are. */
    Hello withoutFlags(int fewer) {
      flags &= ~fewer;
      return this;
    }

    /** The will "offline", with the flags of a PUBLISH. */
    Hello will(String topic, int publishFlags) {
      return will(topic.getBytes(StandardCharsets.UTF_8), publishFlags);
    }

    Hello will(byte[] topic, int publishFlags) {
      willTopic = topic;
      return flags(4 | (publishFlags & 6) << 2 | (publishFlags & RETAIN) << 5);
    }

    Hello willProperties(Properties all) {
      willProperties = all;
      return this;
    }

    Hello willProperty(Property property, Object value) {
      willProperties = willProperties.with(property, value);
      return this;
    }
  }

  private record Packet(PacketType type, ByteBuffer body) {}

  private final Socket socket = new Socket();
  private final boolean isVersion5;
  private final PacketReader reader = new PacketReader(1 << 22);
  private final byte[] buffer = new byte[1 << 16];
  private final ArrayDeque<Packet> packets = new ArrayDeque<>();
  private final ArrayDeque<Publish> messages = new ArrayDeque<>();
  private int lastId;
  private boolean isCompleting;

  /** Of CONNACK. */
  boolean isResumed;

  Properties announced = Properties.NONE;

  MqttDevice(int port, boolean isVersion5) throws IOException {
    this.isVersion5 = isVersion5;
    socket.setReceiveBufferSize(1 << 16);
    socket.connect(new InetSocketAddress("127.0.0.1", port));
    socket.setSoTimeout(60_000);
    socket.setTcpNoDelay(true);
  }

  // ---- out

  MqttDevice hello(Hello hello) throws IOException {
    ByteArrayWriter out = new ByteArrayWriter();
    text(out, "MQTT");
    out.putByte(isVersion5 ? 5 : 4);
    out.putByte(hello.flags);
    out.putShort(hello.keepAliveSeconds);
    properties(out, hello.properties);
    text(out, hello.clientId);
    if (hello.willTopic != null) {
      properties(out, hello.willProperties);
      octets(out, hello.willTopic);
      text(out, "offline");
    }
    text(out, hello.user);
    text(out, hello.user);
    send(0x10, out);
    return this;
  }

  /** The code of CONNACK; -1 if the socket is closed instead. */
  int connack() throws IOException {
    ByteBuffer body = next(PacketType.CONNACK);
    if (body == null) {
      return -1;
    }
    isResumed = body.get() == 1;
    int code = body.get() & 0xff;
    announced = properties(body);
    return code;
  }

  private static void text(ByteArrayWriter out, String text) {
    octets(out, text.getBytes(StandardCharsets.UTF_8));
  }

  private static void octets(ByteArrayWriter out, byte[] octets) {
    out.putShort(octets.length);
    out.putBytes(octets, 0, octets.length);
  }

  private void properties(ByteArrayWriter out, Properties properties) {
    if (isVersion5) {
      ByteArrayWriter all = new ByteArrayWriter();
      properties.writeAll(all);
      sized(out, all);
    }
  }

  private static void sized(ByteArrayWriter out, ByteArrayWriter part) {
    int left = part.position();
    for (; left >= 0x80; left >>>= 7) {
      out.putByte(left & 0x7f | 0x80);
    }
    out.putByte(left);
    out.putBytes(part.toByteBuffer());
  }

  private void send(int first, ByteArrayWriter body) throws IOException {
    ByteArrayWriter out = new ByteArrayWriter();
    out.putByte(first);
    sized(out, body);
    socket.getOutputStream().write(out.toByteArray());
  }

  void send(int first, int... octets) throws IOException {
    ByteArrayWriter out = new ByteArrayWriter();
    for (int octet : octets) {
      out.putByte(octet);
    }
    send(first, out);
  }

  /** Does not wait for SUBACK. */
  void sendSubscribe(int options, String... filters) throws IOException {
    sendSubscribe(Properties.NONE, options, filters);
  }

  private void sendSubscribe(Properties properties, int options, String... filters)
      throws IOException {
    ByteArrayWriter out = filterPacket(properties);
    for (String filter : filters) {
      text(out, filter);
      out.putByte(options);
    }
    send(0x82, out);
  }

  private ByteArrayWriter filterPacket(Properties properties) {
    ByteArrayWriter out = new ByteArrayWriter();
    out.putShort(nextId());
    properties(out, properties);
    return out;
  }

  private int nextId() {
    lastId = lastId % 0xffff + 1;
    return lastId;
  }

  /** The result for the last filter. */
  int suback() throws IOException {
    ByteBuffer body = require(PacketType.SUBACK);
    return body.get(body.limit() - 1) & 0xff;
  }

  MqttDevice subscribe(int options, String... filters) throws IOException {
    return subscribe(Properties.NONE, options, filters);
  }

  MqttDevice subscribe(Properties properties, int options, String... filters) throws IOException {
    sendSubscribe(properties, options, filters);
    assertThat(suback()).as("the granted QoS").isEqualTo(options & 3);
    return this;
  }

  void unsubscribe(String filter) throws IOException {
    ByteArrayWriter out = filterPacket(Properties.NONE);
    text(out, filter);
    send(0xa2, out);
    require(PacketType.UNSUBACK);
  }

  /** Does not wait for an answer. */
  void sendPublish(int flags, String topic, int id, String payload, Properties properties)
      throws IOException {
    ByteArrayWriter out = new ByteArrayWriter();
    ByteString octets = ByteString.copyFromUtf8(payload);
    PacketWriter.publish(out, isVersion5, flags, topic, id, properties, octets, Long.MAX_VALUE);
    socket.getOutputStream().write(out.toByteArray());
  }

  MqttDevice publish(int flags, String topic, String payload) throws IOException {
    return publish(flags, topic, payload, Properties.NONE);
  }

  /** Waits until a message with QoS 1 or 2 is complete. */
  MqttDevice publish(int flags, String topic, String payload, Properties properties)
      throws IOException {
    int id = nextId();
    sendPublish(flags, topic, id, payload, properties);
    if (Publish.qos(flags) > 0) {
      ByteBuffer answer = require(Publish.qos(flags) == 1 ? PacketType.PUBACK : PacketType.PUBREC);
      assertThat(answer.limit() == 2 || answer.get(2) >= 0).as("accepted").isTrue();
    }
    if (Publish.qos(flags) == 2) {
      answer(PacketType.PUBREL, id);
      require(PacketType.PUBCOMP);
    }
    return this;
  }

  /** From now on, answers each PUBREL that it finds while it waits for another packet. */
  MqttDevice completing() {
    isCompleting = true;
    return this;
  }

  /** Sends PUBREC or PUBREL. */
  void answer(PacketType type, int id) throws IOException {
    send(type == PacketType.PUBREL ? 0x62 : 0x50, id >> 8, id);
  }

  /** Waits until the node has closed the socket. */
  void disconnect(int... reasonAndProperties) throws IOException {
    send(0xe0, reasonAndProperties);
    awaitEnd();
  }

  // ---- in

  @Override
  public void onPacket(PacketType type, int flags, ByteBuffer body) {
    ByteBuffer copy = ByteBuffer.allocate(body.remaining()).put(body).flip();
    if (type != PacketType.PUBLISH) {
      packets.add(new Packet(type, copy));
      return;
    }
    String topic = ByteString.copyFrom(copy, copy.getShort() & 0xffff).toStringUtf8();
    int id = Publish.qos(flags) == 0 ? 0 : copy.getShort() & 0xffff;
    messages.add(new Publish(flags, topic, id, properties(copy), ByteString.copyFrom(copy)));
  }

  private Properties properties(ByteBuffer in) {
    if (!isVersion5) {
      return Properties.NONE;
    }
    int length = 0;
    for (int shift = 0, octet = 0x80; (octet & 0x80) != 0; shift += 7) {
      octet = in.get();
      length |= (octet & 0x7f) << shift;
    }
    ByteBuffer part = ByteString.copyFrom(in, length).asReadOnlyByteBuffer();
    return Properties.readAll(new FieldReader(part), ANY);
  }

  @Override
  public boolean isWaiting() {
    return false;
  }

  /** False at the end of the connection. */
  private boolean read() throws IOException {
    try {
      int count = socket.getInputStream().read(buffer);
      if (count > 0) {
        reader.feed(ByteBuffer.wrap(buffer, 0, count), this);
      }
      return count > 0;
    } catch (SocketException reset) {
      return false;
    }
  }

  /** The next packet but for messages; null if the connection ends instead. */
  @Nullable ByteBuffer next(PacketType expected) throws IOException {
    while (packets.isEmpty()) {
      if (!read()) {
        return null;
      }
    }
    if (isCompleting && packets.element().type() == PacketType.PUBREL) {
      int id = packets.remove().body().getShort();
      send(0x70, id >> 8, id);
      return next(expected);
    }
    if (packets.element().type() == PacketType.DISCONNECT) {
      return null;
    }
    assertThat(packets.element().type()).isEqualTo(expected);
    return packets.remove().body();
  }

  ByteBuffer require(PacketType expected) throws IOException {
    ByteBuffer body = next(expected);
    assertThat(body).as("%s before the end of the connection", expected).isNotNull();
    return body;
  }

  Publish message() throws IOException {
    while (messages.isEmpty()) {
      assertThat(read()).as("a message before the end of the connection").isTrue();
    }
    return messages.remove();
  }

  /** The payloads of the messages before this one; those with the retain flag end with "*". */
  List<String> until(String last) throws IOException {
    List<String> payloads = new ArrayList<>();
    for (Publish next = message(); !next.payload().toStringUtf8().equals(last); next = message()) {
      payloads.add(next.payload().toStringUtf8() + (next.isRetained() ? "*" : ""));
    }
    return payloads;
  }

  boolean isAlive() throws IOException {
    try {
      send(0xc0);
    } catch (SocketException closed) {
      return false;
    }
    return next(PacketType.PINGRESP) != null;
  }

  /** The reason code and the properties of DISCONNECT; 0 and none if the socket is just closed. */
  int awaitEnd() throws IOException {
    while (packets.stream().noneMatch(packet -> packet.type() == PacketType.DISCONNECT)) {
      if (!read()) {
        return 0;
      }
    }
    ByteBuffer body = packets.getLast().body().duplicate();
    int reason = body.get() & 0xff;
    announced = properties(body);
    return reason;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
