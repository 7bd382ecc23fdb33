package io.quorate.raftqueue.api.login;

import org.jspecify.annotations.Nullable;

/**
 * What a client shows to log in.
 *
 * @param password or a token, which then names the user
 * @param network of the client: networks take turns when many logins wait
 * @param ip the address of the client
 * @param mqtt null for the other protocols
 */
public record LoginRequest(
    String user,
    String password,
    String network,
    String ip,
    boolean isOfAdminApi,
    @Nullable Mqtt mqtt) {

  /** What a client of MQTT sends together with its password. */
  public record Mqtt(String clientId, String vhost) {}

  public LoginRequest(String user, String password, String address) {
    this(user, password, address, address, false, null);
  }

  @Override
  public String toString() {
    return "login of '" + user + "'";
  }
}
