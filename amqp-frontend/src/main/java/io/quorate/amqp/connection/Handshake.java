package io.quorate.amqp.connection;

import io.quorate.amqp.Errors;
import io.quorate.amqp.protocol.Method;
import io.quorate.amqp.protocol.ProtocolConstants;
import io.quorate.amqp.protocol.method.ConnectionOpen;
import io.quorate.amqp.protocol.method.ConnectionOpenOk;
import io.quorate.amqp.protocol.method.ConnectionStart;
import io.quorate.amqp.protocol.method.ConnectionStartOk;
import io.quorate.amqp.protocol.method.ConnectionTune;
import io.quorate.amqp.protocol.method.ConnectionTuneOk;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.core.connection.ClientLogin;
import io.quorate.frontend.core.connection.ClientProperties;
import io.quorate.frontend.core.connection.ServerProperties;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientChannel;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The handshake of a connection: start, tune, open (specification 2.2.4), and what it negotiated.
 *
 * <pre>
 * AWAITING_HEADER -> STARTING   the protocol header: connection.start is sent
 * STARTING        -> TUNING     connection.start-ok with the right password: connection.tune is sent
 * TUNING          -> OPENING    connection.tune-ok: connection.open is still to come
 * </pre>
 */
final class Handshake {

  private enum State {
    AWAITING_HEADER,
    STARTING,
    TUNING,
    OPENING
  }

  private static final Map<String, @Nullable Object> CAPABILITIES =
      Map.of(
          "publisher_confirms", true,
          "exchange_exchange_bindings", true,
          "basic.nack", true,
          "consumer_cancel_notify", true,
          "connection.blocked", true,
          "consumer_priorities", true,
          "authentication_failure_close", true,
          "per_consumer_qos", true,
          "direct_reply_to", true);

  private final Connection connection;
  private final ClientEndpoint endpoint;
  private final ClientLogin login;
  private final SettingValues settings;
  private State state = State.AWAITING_HEADER;
  private Map<String, @Nullable Object> clientProperties = Map.of();
  private int channelMax;
  private int frameMax;
  private int heartbeatSeconds;

  Handshake(Connection connection, ClientEndpoint endpoint) {
    this.connection = connection;
    this.endpoint = endpoint;
    this.login = endpoint.login();
    this.settings = endpoint.context().settings();
    this.channelMax = settings.get(AmqpSettings.CHANNEL_MAX);
  }

  int channelMax() {
    return channelMax;
  }

  /** What administrators see of an open connection. */
  ClientConnection describe(List<ClientChannel> channels) {
    return endpoint.describe(channelMax, frameMax, heartbeatSeconds, clientProperties, channels);
  }

  /** Whether the client announced a capability. */
  boolean clientSupports(String capability) {
    return clientProperties.get("capabilities") instanceof Map<?, ?> capabilities
        && Boolean.TRUE.equals(capabilities.get(capability));
  }

  /** The client's name for the connection, or its product; for logs. */
  String clientName() {
    Object name = clientProperties.get("connection_name");
    Object product = clientProperties.get("product");
    return name instanceof String text ? text : product instanceof String text ? text : "";
  }

  boolean isAwaitingHeader() {
    return state == State.AWAITING_HEADER;
  }

  // ---- start

  void start() {
    state = State.STARTING;
    write(
        new ConnectionStart(
            ProtocolConstants.MAJOR,
            ProtocolConstants.MINOR,
            serverProperties(),
            String.join(" ", login.mechanisms()),
            "en_US"));
  }

  private Map<String, @Nullable Object> serverProperties() {
    Map<String, @Nullable Object> properties =
        new HashMap<>(ServerProperties.of("AMQP 0-9-1", endpoint.context().broker()));
    properties.put("capabilities", CAPABILITIES);
    return properties;
  }

  void onMethod(Method method) {
    if (state == State.STARTING && method instanceof ConnectionStartOk startOk) {
      onStartOk(startOk);
    } else if (state == State.TUNING && method instanceof ConnectionTuneOk tuneOk) {
      onTuneOk(tuneOk);
    } else if (state == State.OPENING && method instanceof ConnectionOpen open) {
      onOpen(open);
    } else {
      throw Errors.wrongHandshakeMethod(method, state);
    }
  }

  private void onStartOk(ConnectionStartOk method) {
    clientProperties = ClientProperties.bounded(method.clientProperties());
    login.start(method.mechanism(), method.response(), this::onLogin);
  }

  private void onLogin(ClientLogin.Result result) {
    if (result == ClientLogin.Result.ACCEPTED) {
      tune();
    } else if (result == ClientLogin.Result.REFUSED
        && clientSupports("authentication_failure_close")) {
      connection.close(Errors.loginRefused(login.mechanism()));
    } else {
      endpoint.drop(); // specification 1.4.2.2
    }
  }

  // ---- tune

  private void tune() {
    state = State.TUNING;
    write(
        new ConnectionTune(
            settings.get(AmqpSettings.CHANNEL_MAX),
            settings.size(AmqpSettings.FRAME_MAX),
            settings.millis(AmqpSettings.HEARTBEAT) / 1000));
  }

  private void onTuneOk(ConnectionTuneOk method) {
    checkNegotiated("channel_max", method.channelMax(), 1, settings.get(AmqpSettings.CHANNEL_MAX));
    checkNegotiated(
        "frame_max",
        method.frameMax(),
        AmqpSettings.MIN_FRAME_MAX_BYTES,
        settings.size(AmqpSettings.FRAME_MAX));
    channelMax = method.channelMax();
    frameMax = (int) method.frameMax();
    heartbeatSeconds = method.heartbeat();
    connection.transport().tune((int) method.frameMax(), method.heartbeat(), method.heartbeat());
    state = State.OPENING;
  }

  /** A client may choose less than the server proposed, not more; 0 would be no limit. */
  private static void checkNegotiated(String name, long value, long min, long max) {
    if (value != 0 && value < min) {
      throw Errors.negotiatedTooLow(name, value, min);
    }
    if (value == 0 || value > max) {
      throw Errors.negotiatedTooHigh(name, value, max);
    }
  }

  // ---- open

  private void onOpen(ConnectionOpen method) {
    login.enter(
        method.virtualHost(),
        refusal -> {
          requireAccepted(refusal, method);
          login.countConnection(
              overLimit -> {
                requireAccepted(overLimit, method);
                write(new ConnectionOpenOk());
                connection.onOpened();
              });
        });
  }

  private static void requireAccepted(@Nullable RefusedException refusal, Method method) {
    if (refusal != null) {
      throw Errors.fromBroker(refusal).at(method.methodType());
    }
  }

  private void write(Method method) {
    connection.transport().writeMethod(0, method);
  }
}
