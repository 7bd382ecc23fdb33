package io.quorate.bridge.migration;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.bridge.net.BridgeUri;
import java.util.List;
import java.util.stream.Collectors;

/**
 * How to reach the RabbitMQ of a migration.
 *
 * @param apis its management API, on each node that is to be tried
 * @param brokers its AMQP ports
 * @param mayImpersonate whether the user may publish messages with the user-id of others
 */
record Rabbit(
    List<BridgeUri> apis,
    List<BridgeUri> brokers,
    String user,
    String password,
    boolean mayImpersonate) {

  /** With the credentials. */
  List<BridgeUri> urisOf(String vhost) {
    String path = BridgeUri.local(vhost).path();
    return brokers.stream()
        .map(
            one ->
                new BridgeUri(
                    one.scheme(), user, password, one.host(), one.port(), path, one.query()))
        .toList();
  }

  /**
   * Whether a URI in one of its own definitions names this broker by a host.
   *
   * @param overview has the ports on which it listens, which can differ from those that reach it
   */
  boolean isAt(BridgeUri uri, JsonNode overview) {
    List<String> ports = overview.path("listeners").findValuesAsText("port");
    return urisOf(uri.vhost()).stream().anyMatch(uri::isSamePlace)
        || (isLoopback(uri) && ports.contains(String.valueOf(uri.portOrDefault())));
  }

  static boolean isLoopback(BridgeUri uri) {
    return List.of("localhost", "127.0.0.1", "::1").contains(uri.host());
  }

  boolean sharesAddress(Rabbit other) {
    List<String> known = other.apis.stream().map(BridgeUri::toString).toList();
    return apis.stream().map(BridgeUri::toString).anyMatch(known::contains);
  }

  /** Without the password. */
  @Override
  public String toString() {
    return apis.stream().map(BridgeUri::toString).collect(Collectors.joining(", "));
  }
}
