package io.quorate.chaos.differential;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Method;
import com.rabbitmq.client.impl.AMQImpl;
import com.rabbitmq.client.impl.Frame;
import com.rabbitmq.client.impl.LongStringHelper;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One channel, with the codec of RabbitMQ's Java client. It has no threads and checks nothing, so
 * each reply belongs to one request, and an odd request reaches the broker. After an error, the
 * next request opens what was closed.
 */
final class BareChannel implements AutoCloseable {

  private static final int CHANNEL = 1;
  private static final int FRAME_MAX = 131_072;

  private final Broker broker;
  private final String vhost;

  /** Deliveries and cancellations, which arrive at any time. */
  private final Deque<Map<String, String>> events = new ArrayDeque<>();

  private @Nullable Socket socket;
  private DataInputStream in = new DataInputStream(InputStream.nullInputStream());
  private DataOutputStream out = new DataOutputStream(OutputStream.nullOutputStream());
  private boolean isChannelOpen;
  private boolean isConfirming;

  BareChannel(Broker broker, String vhost) {
    this.broker = broker;
    this.vhost = vhost;
  }

  /** Sends a method, and returns its reply or the error. */
  Map<String, String> call(Method method) throws IOException {
    open();
    write(CHANNEL, method);
    Map<String, String> reply = await(name -> true);
    isConfirming |= "confirm.select-ok".equals(reply.get(Case.OUTCOME));
    return reply;
  }

  /** Sends a method that has no reply. The reply to a later method shows that it was accepted. */
  Map<String, String> cast(Method method) throws IOException {
    open();
    write(CHANNEL, method);
    return call(new AMQImpl.Channel.Flow(true));
  }

  /** Returns the confirm, together with the message if the broker has returned it. */
  Map<String, String> publish(Method publish, AMQP.BasicProperties properties, byte[] body)
      throws IOException {
    open();
    if (!isConfirming) {
      call(new AMQImpl.Confirm.Select(false));
    }
    write(publish, properties, body);
    Map<String, String> reply = await(name -> true);
    if ("basic.return".equals(reply.get(Case.OUTCOME))) {
      reply.put("confirm", await(name -> true).getOrDefault(Case.OUTCOME, ""));
    }
    reply.remove("multiple"); // it says nothing while one message is unconfirmed
    return reply;
  }

  /** Publishes on a channel that has no confirms, such as one with a transaction. */
  Map<String, String> publishUnconfirmed(
      Method publish, AMQP.BasicProperties properties, byte[] body) throws IOException {
    open();
    write(publish, properties, body);
    return call(new AMQImpl.Channel.Flow(true));
  }

  /** Waits for a delivery, a cancellation or an error. */
  Map<String, String> nextEvent() throws IOException {
    if (!events.isEmpty()) {
      return events.remove();
    }
    return isChannelOpen ? read() : Map.of(Case.OUTCOME, "no channel");
  }

  boolean isOpen() {
    return isChannelOpen;
  }

  /** The next request gets a new channel. */
  Map<String, String> closeChannel() throws IOException {
    Map<String, String> reply = Map.of(Case.OUTCOME, "channel.close-ok");
    if (isChannelOpen) {
      write(CHANNEL, new AMQImpl.Channel.Close(200, "", 0, 0));
      reply = await("channel.close-ok"::equals);
      isChannelOpen = false;
    }
    events.clear();
    return reply;
  }

  private void open() throws IOException {
    if (socket == null) {
      connect();
    }
    if (!isChannelOpen) {
      events.clear();
      write(CHANNEL, new AMQImpl.Channel.Open(""));
      expect(AMQP.Channel.OpenOk.class);
      isChannelOpen = true;
      isConfirming = false;
    }
  }

  private void connect() throws IOException {
    Socket connected = new Socket(broker.host(), broker.amqpPort());
    socket = connected;
    connected.setTcpNoDelay(true);
    connected.setSoTimeout((int) Session.PATIENCE.toMillis());
    in = new DataInputStream(new BufferedInputStream(connected.getInputStream()));
    out = new DataOutputStream(new BufferedOutputStream(connected.getOutputStream()));
    out.write(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
    expect(AMQP.Connection.Start.class);
    write(
        0,
        new AMQImpl.Connection.StartOk(
            Map.of("capabilities", Map.of("consumer_cancel_notify", true, "basic.nack", true)),
            "PLAIN",
            LongStringHelper.asLongString("\0guest\0guest"),
            "en_US"));
    expect(AMQP.Connection.Tune.class);
    write(0, new AMQImpl.Connection.TuneOk(CHANNEL, FRAME_MAX, 0));
    write(0, new AMQImpl.Connection.Open(vhost, "", false));
    expect(AMQP.Connection.OpenOk.class);
  }

  private void expect(Class<? extends Method> type) throws IOException {
    Method method = AMQImpl.readMethodFrom(frame().getInputStream());
    if (!type.isInstance(method)) {
      throw new IOException("expected " + type + ", got " + method);
    }
  }

  private void write(int channel, Method method) throws IOException {
    ((com.rabbitmq.client.impl.Method) method).toFrame(channel).writeTo(out);
  }

  private void write(Method publish, AMQP.BasicProperties properties, byte[] body)
      throws IOException {
    write(CHANNEL, publish);
    properties.toFrame(CHANNEL, body.length).writeTo(out);
    int most = FRAME_MAX - 8;
    for (int at = 0; at < body.length; at += most) {
      int length = Math.min(most, body.length - at);
      Frame.fromBodyFragment(CHANNEL, ByteBuffer.wrap(body), at, length).writeTo(out);
    }
  }

  /** Reads up to a reply with such a name, or an error. */
  private Map<String, String> await(Predicate<String> isReply) throws IOException {
    while (true) {
      Map<String, String> next = read();
      String name = next.getOrDefault(Case.OUTCOME, "");
      if (name.equals("basic.deliver") || name.equals("basic.cancel")) {
        events.add(next);
      } else if (isReply.test(name) || !isChannelOpen) {
        return next;
      }
    }
  }

  private Map<String, String> read() throws IOException {
    com.rabbitmq.client.impl.Method method = AMQImpl.readMethodFrom(frame().getInputStream());
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put(Case.OUTCOME, method.protocolMethodName());
    fields.putAll(Fields.of(method));
    if (method.hasContent()) {
      DataInputStream header = frame().getInputStream();
      header.readShort(); // the class
      AMQP.BasicProperties properties = new AMQP.BasicProperties(header);
      ByteArrayOutputStream body = new ByteArrayOutputStream();
      while (body.size() < properties.getBodySize()) {
        body.write(frame().getPayload());
      }
      fields.put("body", Fields.body(body.toByteArray()));
      fields.putAll(Fields.of(properties));
    } else if (method instanceof AMQP.Channel.Close) {
      fields.put(Case.OUTCOME, "channel " + fields.remove("replyCode"));
      write(CHANNEL, new AMQImpl.Channel.CloseOk());
      isChannelOpen = false;
    } else if (method instanceof AMQP.Connection.Close) {
      fields.put(Case.OUTCOME, "connection " + fields.remove("replyCode"));
      write(0, new AMQImpl.Connection.CloseOk());
      out.flush();
      disconnect();
    }
    return fields;
  }

  private Frame frame() throws IOException {
    out.flush();
    int type = in.readUnsignedByte();
    int channel = in.readUnsignedShort();
    byte[] payload = new byte[in.readInt()];
    in.readFully(payload);
    in.readByte(); // the end marker
    return new Frame(type, channel, payload);
  }

  private void disconnect() throws IOException {
    if (socket != null) {
      socket.close();
    }
    socket = null;
    isChannelOpen = false;
  }

  @Override
  public void close() throws IOException {
    if (socket != null) {
      closeChannel();
    }
    if (socket != null) {
      write(0, new AMQImpl.Connection.Close(200, "", 0, 0));
      expect(AMQP.Connection.CloseOk.class);
    }
    disconnect();
  }
}
