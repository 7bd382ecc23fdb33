package io.quorate.raftqueue.api.access;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.HexFormat;

/** Groups clients that a bound applies to together. */
public final class ClientNetwork {

  private static final int IPV6_NETWORK_BYTES = 8;

  private ClientNetwork() {}

  /** An IPv4 address, or the /64 of an IPv6 address: a single client has all addresses in it. */
  public static String of(InetAddress address) {
    return address instanceof Inet6Address
        ? HexFormat.of().formatHex(address.getAddress(), 0, IPV6_NETWORK_BYTES)
        : address.getHostAddress();
  }
}
