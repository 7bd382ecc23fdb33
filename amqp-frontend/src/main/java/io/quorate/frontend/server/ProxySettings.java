package io.quorate.frontend.server;

import com.google.common.net.InetAddresses;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.ValueTypes;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Settings of the PROXY protocol. */
public final class ProxySettings {

  private static final SettingGroup GROUP = new SettingGroup();

  /** The addresses that begin with the same bits as {@code address}. */
  public record Network(InetAddress address, int bits) {

    /** No host names: who may speak for clients must not depend on a look-up. */
    public static Network parse(String text) {
      String[] parts = text.split("/", 2);
      InetAddress address = parseAddress(parts[0]);
      if (address != null && (parts.length == 1 || parts[1].matches("[0-9]{1,3}"))) {
        int all = Byte.SIZE * address.getAddress().length;
        int bits = parts.length == 1 ? all : Integer.parseInt(parts[1]);
        if (bits <= all) {
          return new Network(address, bits);
        }
      }
      throw new IllegalArgumentException(
          "expected an IP address or a network such as 10.0.0.0/8, got '" + text + "'");
    }

    /** Netty would start to log before the log is set up. Guava would also take a zone. */
    private static @Nullable InetAddress parseAddress(String text) {
      return text.matches("[0-9a-fA-F.:]+") && InetAddresses.isInetAddress(text)
          ? InetAddresses.forString(text)
          : null;
    }

    public boolean contains(InetAddress other) {
      byte[] own = address.getAddress();
      byte[] others = other.getAddress();
      return own.length == others.length
          && new BigInteger(1, own).xor(new BigInteger(1, others)).bitLength()
              <= Byte.SIZE * own.length - bits;
    }
  }

  static final Setting<List<Network>> PROXIES =
      GROUP.declare(
          "amqp.proxies",
          ValueTypes.list(
              "IP addresses or networks such as 10.0.0.0/8, with commas between them",
              Network::parse),
          "",
          "Proxies whose connections must begin with a header of the PROXY protocol, version 1 or"
              + " 2. A header from any other address closes the connection.");

  static final Setting<List<String>> PORTS =
      GROUP.declare(
          "amqp.proxy-ports",
          ValueTypes.list(
              "amqp, mqtt, stream or stomp, with commas",
              ValueTypes.oneOf(
                      "amqp",
                      "mqtt",
                      "stream",
                      "stomp",
                      "mqtt-tcp",
                      "mqtt-websocket",
                      "stomp-tcp",
                      "stomp-websocket")
                  ::parse),
          "amqp,mqtt,stream,stomp",
          "The ports, with and without TLS, to which amqp.proxies applies. With -tcp or -websocket after it, mqtt or stomp names only these ports of the protocol.");

  private ProxySettings() {}

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
