package io.quorate.admin.cli.client;

import java.util.Arrays;
import java.util.List;

/**
 * The address of a node's admin services.
 *
 * @param host name or address; an IPv6 address without brackets
 * @param port TCP port, 1 to 65535
 */
record Endpoint(String host, int port) {

  static final int MAX_ENDPOINTS = 64;

  /**
   * Parses {@code host:port[,host:port…]}.
   *
   * @throws IllegalArgumentException with a text for the user
   */
  static List<Endpoint> parseList(String text) {
    List<Endpoint> endpoints =
        Arrays.stream(text.split(",", -1))
            .map(String::strip)
            .map(Endpoint::parse)
            .distinct()
            .toList();
    if (endpoints.size() > MAX_ENDPOINTS) {
      throw new IllegalArgumentException(
          "too many endpoints: expected at most " + MAX_ENDPOINTS + ", got " + endpoints.size());
    }
    return endpoints;
  }

  private static Endpoint parse(String text) {
    int colon = text.lastIndexOf(':');
    if (colon < 1 || colon == text.length() - 1) {
      throw invalid(text);
    }
    String host = text.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    } else if (host.contains(":")) {
      throw invalid(text);
    }
    try {
      int port = Integer.parseInt(text.substring(colon + 1));
      if (port < 1 || port > 65535 || host.isBlank()) {
        throw invalid(text);
      }
      return new Endpoint(host, port);
    } catch (NumberFormatException e) {
      throw invalid(text);
    }
  }

  private static IllegalArgumentException invalid(String text) {
    return new IllegalArgumentException(
        "invalid endpoint '" + text + "': expected host:port, such as 127.0.0.1:7671");
  }

  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
