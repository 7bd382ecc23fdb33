package io.quorate.streams;

import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.core.connection.ClientLogin;
import io.quorate.frontend.core.connection.ClientProperties;
import io.quorate.frontend.core.connection.ServerProperties;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.streams.protocol.Code;
import io.quorate.streams.protocol.Command;
import io.quorate.streams.protocol.FieldReader;
import io.quorate.streams.protocol.FrameException;
import io.quorate.streams.protocol.FrameWriter;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The steps PeerProperties, SASL, Tune and Open, and what they have agreed on. */
final class Handshake {

  private final StreamConnection connection;
  private final ClientEndpoint endpoint;
  private final Address address;
  private Map<String, String> clientProperties = Map.of();
  private boolean isLoggedIn;
  private int frameMax;
  private int heartbeatSeconds;
  private int deliverVersion = 1;

  Handshake(StreamConnection connection, Address address) {
    this.connection = connection;
    this.endpoint = connection.endpoint();
    this.address = address;
    SettingValues settings = connection.context().settings();
    this.frameMax = settings.size(StreamClientSettings.FRAME_MAX);
    this.heartbeatSeconds = (int) settings.get(AmqpSettings.HEARTBEAT).toSeconds();
  }

  /** Where the client is told to connect, for any stream. */
  Address address() {
    return address;
  }

  Map<String, String> clientProperties() {
    return clientProperties;
  }

  int frameMax() {
    return frameMax;
  }

  int heartbeatSeconds() {
    return heartbeatSeconds;
  }

  int deliverVersion() {
    return deliverVersion;
  }

  /** Whether a command may come before the connection is open. */
  boolean allows(Command command) {
    return switch (command) {
      case HEARTBEAT, CLOSE -> true;
      case PEER_PROPERTIES, SASL_HANDSHAKE, SASL_AUTHENTICATE -> !isLoggedIn;
      case TUNE, OPEN, EXCHANGE_COMMAND_VERSIONS -> isLoggedIn;
      default -> false;
    };
  }

  private void requireHandshake(Request request) {
    if (endpoint.isOpen()) {
      throw FrameException.unknown("%s is not expected on an open connection", request.command());
    }
  }

  void onPeerProperties(Request request, Map<String, String> properties) {
    requireHandshake(request);
    clientProperties = ClientProperties.bounded(properties);
    request
        .accept()
        .properties(ServerProperties.of("the stream protocol", connection.context().broker()))
        .end();
  }

  void authenticate(Request request, String mechanism, byte[] response) {
    ClientLogin login = endpoint.login();
    if (endpoint.isOpen()) {
      renew(request, mechanism, response);
      return;
    }
    boolean isOffered = login.mechanisms().contains(mechanism);
    login.start(
        mechanism,
        response,
        result -> {
          switch (result) {
            case ACCEPTED -> onLoggedIn(request);
            case REFUSED -> fail(request, Code.AUTHENTICATION_FAILURE);
            case MALFORMED ->
                fail(request, isOffered ? Code.SASL_ERROR : Code.SASL_MECHANISM_NOT_SUPPORTED);
            case UNAVAILABLE -> fail(request, Code.INTERNAL_ERROR);
          }
        });
  }

  private void onLoggedIn(Request request) {
    isLoggedIn = true;
    request.answer(Code.OK);
    connection.frame(Command.TUNE.key()).int32(frameMax).int32(heartbeatSeconds).end();
  }

  /** A client sends its new token before the old one expires. */
  private void renew(Request request, String mechanism, byte[] response) {
    if (!mechanism.equals(endpoint.login().mechanism())) {
      fail(request, Code.SASL_CANNOT_CHANGE_MECHANISM);
      return;
    }
    endpoint
        .login()
        .repeat(
            response,
            user -> {
              if (connection.owner().name().equals(user)) {
                connection.owner().access(); // the new token may not open this virtual host
                request.answer(Code.OK);
                connection.onAccessChanged();
              } else {
                fail(
                    request,
                    user == null ? Code.AUTHENTICATION_FAILURE : Code.SASL_CANNOT_CHANGE_USERNAME);
              }
            });
  }

  private void fail(Request request, Code code) {
    request.answer(code);
    endpoint.drop();
  }

  /** Both numbers are unsigned. A client that opens without Tune gets what the node offered. */
  void onTune(int wantedFrameMax, int wantedHeartbeat) {
    if (endpoint.isOpen()) {
      return;
    }
    if (wantedFrameMax > 0) {
      frameMax = Math.min(frameMax, Math.max(FrameWriter.OVERHEAD + 64, wantedFrameMax));
    }
    heartbeatSeconds = Math.max(0, wantedHeartbeat);
  }

  void open(Request request, String vhost) {
    requireHandshake(request);
    ClientLogin login = endpoint.login();
    login.enter(
        vhost,
        refusal -> {
          if (refusal == null) {
            login.countConnection(overLimit -> finish(request, overLimit));
          } else {
            finish(request, refusal);
          }
        });
  }

  private void finish(Request request, @Nullable RefusedException refusal) {
    if (refusal != null) {
      connection.log(String.valueOf(refusal.getMessage()));
      fail(request, Code.VIRTUAL_HOST_ACCESS_FAILURE);
      return;
    }
    String port = Integer.toString(address.port());
    request
        .accept()
        .properties(Map.of("advertised_host", address.host(), "advertised_port", port))
        .end();
    connection.socket().tune(frameMax, heartbeatSeconds, heartbeatSeconds);
    connection.onOpened();
  }

  void exchangeVersions(Request request, FieldReader in) {
    for (int left = in.count(3 * Short.BYTES); left > 0; left--) {
      int key = in.uint16();
      in.uint16();
      if (in.uint16() >= 2 && key == Command.DELIVER.key()) {
        deliverVersion = 2;
      }
    }
    Command[] all = Command.values();
    FrameWriter out = request.accept().int32(all.length);
    for (Command command : all) {
      out.uint16(command.key()).uint16(1).uint16(command.maxVersion());
    }
    out.end();
  }
}
