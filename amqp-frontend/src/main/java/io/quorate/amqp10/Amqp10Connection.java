package io.quorate.amqp10;

import io.quorate.amqp10.protocol.Begin;
import io.quorate.amqp10.protocol.Close;
import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.Detach;
import io.quorate.amqp10.protocol.Disposition;
import io.quorate.amqp10.protocol.End;
import io.quorate.amqp10.protocol.EndpointError;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.amqp10.protocol.Flow;
import io.quorate.amqp10.protocol.FrameReader;
import io.quorate.amqp10.protocol.Frames;
import io.quorate.amqp10.protocol.Open;
import io.quorate.amqp10.protocol.Performative;
import io.quorate.amqp10.protocol.Sasl;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Transfer;
import io.quorate.amqp10.protocol.ValueReader;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.connection.CatalogGate.Need;
import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.core.connection.ClientLogin;
import io.quorate.frontend.core.connection.ClientProperties;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.connection.ServerProperties;
import io.quorate.frontend.core.socket.ClientSocket;
import io.quorate.frontend.core.socket.Peer;
import io.quorate.frontend.message.HeaderValues;
import io.quorate.frontend.wire.WireWriter;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection of a client of AMQP 1.0. Its {@link ClientEndpoint} ends it.
 *
 * <pre>
 * AWAITING_HEADER -> LOGIN       AMQP 3 1 0 0: the mechanisms are sent
 * LOGIN           -> LOGGED_IN   sasl-init with the right password: sasl-outcome is sent
 * LOGGED_IN       -> OPENING     AMQP 0 1 0 0: open and all later frames are expected
 * </pre>
 *
 * All methods run on the connection's thread.
 */
public final class Amqp10Connection implements ClientEndpoint.Protocol, FrameReader.Handler {

  private enum Handshake {
    AWAITING_HEADER,
    LOGIN,
    LOGGED_IN,
    OPENING
  }

  private static final Logger log = LoggerFactory.getLogger(Amqp10Connection.class);

  private static final String VHOST_PREFIX = "vhost:";
  private static final String DEFAULT_VHOST = "/";

  /** Shorter silence of this node cannot be avoided. */
  private static final int MIN_IDLE_TIME_OUT_MS = 1_000;

  private final ClientSocket socket;
  private final FrameReader reader;
  private final ClientEndpoint endpoint;
  private final Map<Integer, Session> sessions = new HashMap<>();
  private Handshake handshake = Handshake.AWAITING_HEADER;
  private Open opened = new Open("", null, Frames.MIN_MAX_FRAME_SIZE, 0, 0, null, null, Map.of());

  /**
   * @param reader is fed with the client's octets, and passes frames to this connection
   */
  public Amqp10Connection(
      FrontendContext context, ClientSocket socket, Peer peer, FrameReader reader) {
    this.socket = socket;
    this.reader = reader;
    this.endpoint = new ClientEndpoint(context, socket, peer, this);
  }

  @Override
  public ClientEndpoint endpoint() {
    return endpoint;
  }

  // ---- for sessions

  ClientSocket socket() {
    return socket;
  }

  /** The client's name for itself, for the names of queues. */
  String containerId() {
    return opened.containerId();
  }

  /** The largest frame that the client accepts. */
  int maxFrameSize() {
    return (int) Math.min(opened.maxFrameSize(), AmqpSettings.MAX_FRAME_MAX_BYTES);
  }

  /** Writes nothing behind the end of the connection. */
  void write(int channel, Performative performative) {
    if (endpoint.isReceiving() || endpoint.state() == ClientEndpoint.State.LEAVING) {
      WireWriter out = socket.writer(0);
      int start = Frames.begin(out, Frames.TYPE_AMQP, channel);
      performative.write(out);
      Frames.end(out, start);
    }
  }

  /** Calls {@link Session#flush} once at the end of the current burst. */
  void requestFlush(Session session) {
    endpoint.requestFlush(session::flush);
  }

  /** The session has ended on both sides: its channel is free. */
  void removeSession(int channel, Session session) {
    if (sessions.remove(channel, session)) {
      endpoint.removeChannel(channel);
    }
  }

  // ---- input

  @Override
  public void resumeInput() {
    reader.resume(this);
  }

  @Override
  public void onProtocolHeader(long header) {
    if (handshake == Handshake.AWAITING_HEADER && header == Frames.SASL_HEADER) {
      handshake = Handshake.LOGIN;
      socket.writer(8).putLong(Frames.SASL_HEADER);
      writeSasl(out -> Sasl.writeMechanisms(out, endpoint.login().mechanisms()));
    } else if (handshake == Handshake.LOGGED_IN && header == Frames.AMQP_HEADER) {
      handshake = Handshake.OPENING;
      socket.writer(8).putLong(Frames.AMQP_HEADER);
    } else if (endpoint.isReceiving()) {
      log.info("connection {} closed: a login has to come first", this);
      socket.writer(8).putLong(Frames.SASL_HEADER); // specification 2.2
      endpoint.drop();
    }
  }

  private void writeSasl(java.util.function.Consumer<WireWriter> body) {
    WireWriter out = socket.writer(0);
    int start = Frames.begin(out, Frames.TYPE_SASL, 0);
    body.accept(out);
    Frames.end(out, start);
  }

  @Override
  public void onFrame(int type, int channel, ByteBuffer body) {
    if (!body.hasRemaining() && type != Frames.TYPE_SASL) {
      return; // keeps the connection alive, which the socket counts
    }
    try {
      if (!body.hasRemaining()) { // specification 5.3.1
        throw EndpointException.connection(Condition.FRAMING_ERROR, "an empty SASL frame");
      }
      int start = body.position();
      ValueReader in = new ValueReader(body);
      boolean isLogin = type == Frames.TYPE_SASL;
      if (handshake == Handshake.LOGIN && isLogin) {
        if (admits(Need.REQUEST, type, channel, body, start)) {
          Sasl.Init init = Sasl.readInit(in);
          endpoint.login().start(init.mechanism(), init.response(), this::onLogin);
        }
      } else if (handshake == Handshake.OPENING && !isLogin) {
        Performative performative = Performative.read(in);
        if (admits(needOf(channel, performative), type, channel, body, start)) {
          onPerformative(channel, performative, body);
        }
      } else {
        throw EndpointException.connection(
            Condition.FRAMING_ERROR,
            "a frame of type %d while the connection is %s",
            type,
            handshake);
      }
    } catch (RuntimeException e) {
      onFailure(e);
    }
  }

  private Need needOf(int channel, Performative frame) {
    if (frame instanceof Detach detach) {
      Session session = sessions.get(channel);
      return session != null && session.deletesSubscription(detach) ? Need.REQUEST : Need.NOTHING;
    }
    if (frame instanceof Transfer) {
      return Need.PUBLISH;
    }
    return frame instanceof Flow
            || frame instanceof Disposition
            || frame instanceof Begin
            || frame instanceof End
            || frame instanceof Close
        ? Need.NOTHING
        : Need.REQUEST;
  }

  /** If this returns false, the frame is read again from {@code start} when the gate opens. */
  private boolean admits(Need need, int type, int channel, ByteBuffer body, int start) {
    if (endpoint.gate().admits(need)) {
      return true;
    }
    endpoint.gate().hold(need, body.position(start), held -> onFrame(type, channel, held));
    return false;
  }

  private void onPerformative(int channel, Performative performative, ByteBuffer payload) {
    if (performative instanceof Close close) {
      onClose(close);
    } else if (endpoint.state() == ClientEndpoint.State.HANDSHAKE) {
      if (!(performative instanceof Open open)) {
        throw EndpointException.connection(Condition.ILLEGAL_STATE, "expected open");
      }
      if (channel != 0) {
        throw EndpointException.connection(
            Condition.FRAMING_ERROR, "channel of open: expected 0, got %d", channel);
      }
      onOpen(open);
    } else if (endpoint.isOpen()) {
      Session session = sessions.get(channel);
      if (performative instanceof Begin begin) {
        begin(channel, begin);
      } else if (performative instanceof Open) {
        throw EndpointException.connection(Condition.ILLEGAL_STATE, "a second open");
      } else if (session != null) {
        session.onFrame(performative, payload);
      }
    }
  }

  private void begin(int channel, Begin begin) {
    if (sessions.containsKey(channel)) {
      throw EndpointException.connection(
          Condition.NOT_ALLOWED, "channel %d has a session already", channel);
    }
    if (channel > channelMax()) {
      throw EndpointException.connection(
          Condition.FRAMING_ERROR,
          "channel %d is over the channel-max of %d",
          channel,
          channelMax());
    }
    endpoint.addChannel(channel, () -> sessions.put(channel, new Session(this, channel, begin)));
  }

  @Override
  public void onWritable() {
    sessions.values().forEach(Session::onWritable);
  }

  @Override
  public void onAccessChanged() {
    List.copyOf(sessions.values()).forEach(Session::onAccessChanged);
  }

  @Override
  public String protocolName() {
    return "AMQP 1.0";
  }

  @Override
  public ClientConnection describe() {
    return endpoint.describe(
        channelMax(),
        maxFrameSize(),
        (int) (opened.idleTimeOut() / 1_000),
        HeaderValues.toTable(opened.properties()),
        new TreeMap<>(sessions).values().stream().map(Session::describe).toList());
  }

  private int channelMax() {
    return context().settings().get(AmqpSettings.CHANNEL_MAX);
  }

  // ---- login

  private void onLogin(ClientLogin.Result result) {
    if (result == ClientLogin.Result.UNAVAILABLE) {
      endpoint.drop(); // Proton takes even the outcome sys-temp as final, and never reconnects
      return;
    }
    int outcome = result == ClientLogin.Result.ACCEPTED ? Sasl.OK : Sasl.REFUSED;
    writeSasl(out -> Sasl.writeOutcome(out, outcome));
    if (result == ClientLogin.Result.ACCEPTED) {
      handshake = Handshake.LOGGED_IN;
    } else {
      endpoint.drop();
    }
  }

  // ---- open

  private void onOpen(Open open) {
    opened =
        new Open(
            open.containerId(),
            open.hostname(),
            open.maxFrameSize(),
            open.channelMax(),
            open.idleTimeOut(),
            null, // the node reads no capabilities, and a client can name thousands
            null,
            ClientProperties.bounded(open.properties()));
    if (open.maxFrameSize() < Frames.MIN_MAX_FRAME_SIZE) {
      throw EndpointException.connection(
          Condition.FRAME_SIZE_TOO_SMALL,
          "max-frame-size: expected %d or more, got %d",
          Frames.MIN_MAX_FRAME_SIZE,
          open.maxFrameSize());
    }
    if (open.idleTimeOut() > 0 && open.idleTimeOut() < MIN_IDLE_TIME_OUT_MS) {
      throw EndpointException.connection(
          Condition.NOT_ALLOWED,
          "idle-time-out: expected %d ms or more, got %d",
          MIN_IDLE_TIME_OUT_MS,
          open.idleTimeOut());
    }
    String hostname = open.hostname();
    String vhost =
        hostname != null && hostname.startsWith(VHOST_PREFIX)
            ? hostname.substring(VHOST_PREFIX.length())
            : DEFAULT_VHOST;
    endpoint.login().enter(vhost, this::open);
  }

  private void open(@Nullable RefusedException refusal) {
    if (refusal != null) {
      throw refusal;
    }
    endpoint.login().countConnection(this::onCounted);
  }

  private void onCounted(@Nullable RefusedException overLimit) {
    if (overLimit != null) {
      throw overLimit;
    }
    int heartbeat = context().settings().millis(AmqpSettings.HEARTBEAT) / 1_000;
    writeOpen(heartbeat);
    socket.tune(
        context().settings().size(AmqpSettings.FRAME_MAX),
        (int) (opened.idleTimeOut() / 1_000),
        heartbeat);
    endpoint.onOpened();
  }

  private void writeOpen(int heartbeatSeconds) {
    Map<Symbol, Object> properties = new LinkedHashMap<>();
    ServerProperties.of("AMQP 1.0", context().broker())
        .forEach((name, value) -> properties.put(new Symbol(name), value));
    properties.put(new Symbol("node"), nodeName());
    // with these, JMS finds queues and topics by their names
    properties.put(new Symbol("queue-prefix"), "/queues/");
    properties.put(new Symbol("topic-prefix"), "/exchanges/amq.topic/");
    write(
        0,
        new Open(
            "quorate",
            null,
            context().settings().get(AmqpSettings.FRAME_MAX),
            channelMax(),
            heartbeatSeconds * 1_000L,
            capabilities(),
            null,
            properties));
  }

  /** Without {@code DELAYED_DELIVERY}, JMS refuses a delay that this node might not keep. */
  private List<String> capabilities() {
    List<String> offered =
        new ArrayList<>(List.of("LINK_PAIR_V1_0", "ANONYMOUS-RELAY", "SHARED-SUBS"));
    if (context().settings().get(AmqpSettings.DELAY_EVERYWHERE).equals("true")) {
      offered.add("DELAYED_DELIVERY");
    }
    return offered;
  }

  private String nodeName() {
    int id = QueueRef.nodeOfLocalShard(context().broker().localShard());
    Membership.Node node = context().broker().catalog().membership().nodes().get(id);
    return node == null ? "quorate-" + id : node.name();
  }

  // ---- the end

  @Override
  public void onFailure(RuntimeException failure) {
    EndpointError error = Failures.of(failure);
    if (error == null) {
      log.error("connection {}: internal error, closing it", this, failure);
      error = EndpointError.of(Condition.INTERNAL_ERROR, "internal error, see the log");
    }
    close(error);
  }

  @Override
  public void closeByOperator(String reason) {
    close(EndpointError.of(Condition.CONNECTION_FORCED, reason));
  }

  @Override
  public void onTokenExpired() {
    close(EndpointError.of(Condition.UNAUTHORIZED_ACCESS, "credential expired"));
  }

  private void close(EndpointError error) {
    endpoint.close(
        error.toString(),
        () -> {
          if (handshake != Handshake.OPENING) {
            return false;
          }
          if (!endpoint.isOpen()) {
            writeOpen(0); // specification 2.4.1: open comes first
          }
          write(0, new Close(error));
          return true;
        });
  }

  void shutDown() {
    endpoint.shutDown();
  }

  private void onClose(Close close) {
    if (endpoint.state() == ClientEndpoint.State.CLOSING) {
      endpoint.drop(); // both sides have closed
    } else {
      EndpointError error = close.error();
      endpoint.leave(
          error == null ? "no error" : error.toString(), () -> write(0, new Close(null)));
    }
  }

  @Override
  public CompletableFuture<?> release() {
    List<CompletableFuture<?>> all = new ArrayList<>();
    sessions.forEach(
        (channel, session) -> {
          all.add(session.release());
          endpoint.removeChannel(channel);
        });
    sessions.clear();
    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new));
  }

  @Override
  public String toString() {
    Object name = opened.properties().get(new Symbol("connection_name"));
    return endpoint.peer().address()
        + " '"
        + (name instanceof String text ? text : containerId())
        + "'";
  }
}
