package io.quorate.stomp;

import com.google.protobuf.ByteString;
import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.core.connection.ClientLogin;
import io.quorate.frontend.core.socket.Peer;
import io.quorate.frontend.wire.OctetText;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.stomp.Frame.Version;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What a frame CONNECT asks for: version, heart-beats, user and virtual host. */
final class Handshake {

  private static final Pattern HEART_BEAT = Pattern.compile(" *([0-9]{1,9}) *, *([0-9]{1,9}) *");
  private static final String REFUSED = "Bad CONNECT";

  final Version version;
  private final Frame connect;
  private final int clientMs;
  private final int serverMs;

  Handshake(Frame connect) {
    this.connect = connect;
    this.version = negotiate(connect.header("accept-version", "1.0"));
    String wanted = connect.header("heart-beat", "0,0");
    Matcher beats = HEART_BEAT.matcher(wanted);
    if (!beats.matches()) {
      throw StompException.fatal(
          REFUSED, "expected two numbers of milliseconds as heart-beat, got '%.40s'\n", wanted);
    }
    this.clientMs = Integer.parseInt(beats.group(1));
    this.serverMs = Integer.parseInt(beats.group(2));
  }

  private static Version negotiate(String accepted) {
    List<String> labels = List.of(accepted.replace(" ", "").split(","));
    for (Version one : List.of(Version.V1_2, Version.V1_1, Version.V1_0)) {
      if (labels.contains(one.label)) {
        return one;
      }
    }
    throw StompException.fatal("Version mismatch", "Supported versions are %s\n", Version.ALL);
  }

  private String header(String name, String otherwise) {
    String value = connect.header(name, otherwise);
    return version == Version.V1_0 ? value.stripLeading() : value;
  }

  /** Without a login the client is the user of its certificate, or else guest. */
  void logIn(ClientEndpoint endpoint, Runnable then) {
    Peer peer = endpoint.peer();
    ClientLogin login = endpoint.login();
    boolean isCertified =
        login.mechanisms().contains("EXTERNAL") && peer.certifiedUser().get() != null;
    boolean hasName = connect.header("login") != null || connect.header("passcode") != null;
    String user = header("login", "guest");
    String vhost = header("host", endpoint.context().settings().get(StompSettings.DEFAULT_VHOST));
    login.start(
        hasName ? "PLAIN" : isCertified ? "EXTERNAL" : "ANONYMOUS",
        OctetText.encode("\0" + user + "\0" + header("passcode", "guest")),
        result -> {
          if (result == ClientLogin.Result.UNAVAILABLE) {
            throw StompException.fatal(REFUSED, "The login could not be checked\n");
          } else if (result != ClientLogin.Result.ACCEPTED) {
            throw StompException.fatal(REFUSED, "Access refused for user '%s'", user);
          }
          login.enter(vhost, refusal -> count(login, vhost, refusal == null, then));
        });
  }

  private static void count(ClientLogin login, String vhost, boolean isAllowed, Runnable then) {
    if (!isAllowed) {
      throw StompException.fatal(REFUSED, "Virtual host '%s' access denied", vhost);
    }
    login.countConnection(
        overLimit -> {
          if (overLimit != null) {
            throw StompException.fatal(REFUSED, "%s", String.valueOf(overLimit.getMessage()));
          }
          then.run();
        });
  }

  int sendSeconds() {
    return seconds(serverMs);
  }

  /** Rounded up: the client may keep to its own interval. */
  int receiveSeconds() {
    return (clientMs + 999) / 1_000;
  }

  /** As in RabbitMQ, heart-beats have whole seconds. */
  private static int seconds(int ms) {
    return ms == 0 ? 0 : Math.max(1, ms / 1_000);
  }

  /** Clients choose their behaviour by the name of the server. */
  Frame answer(String session) {
    Map<String, String> headers = new LinkedHashMap<>();
    headers.put("server", "RabbitMQ/" + Release.RABBITMQ_VERSION);
    headers.put("session", session);
    headers.put("heart-beat", sendSeconds() * 1_000 + "," + seconds(clientMs) * 1_000);
    headers.put("version", version.label);
    return new Frame("CONNECTED", headers, ByteString.EMPTY);
  }
}
