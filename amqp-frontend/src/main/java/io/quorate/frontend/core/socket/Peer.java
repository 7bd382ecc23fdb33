package io.quorate.frontend.core.socket;

import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client's end of a connection.
 *
 * @param network see {@link io.quorate.raftqueue.api.access.ClientNetwork}
 * @param address with the port, for logs
 * @param loopback whether it is on this machine, after the handshake of a WebSocket
 * @param encrypted whether the connection uses TLS
 * @param certifiedUser the user that the client's certificate names, after the handshake of TLS;
 *     null without one
 */
public record Peer(
    String network,
    String address,
    BooleanSupplier loopback,
    boolean encrypted,
    Supplier<@Nullable String> certifiedUser) {

  /** The address without its port. */
  public String ip() {
    return address.substring(0, Math.max(0, address.lastIndexOf(':')));
  }
}
