package io.quorate.bridge.net;

import io.quorate.frontend.server.ProxySettings.Network;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where bridges may connect. Whoever controls a name chooses its address, so a name allows only
 * public addresses. The rule is pure: it looks nothing up.
 */
public record AllowList(List<Entry> entries) {

  /** Clouds serve the credentials of a machine here. Not even {@code 0.0.0.0/0} includes them. */
  private static final List<Network> LINK_LOCAL =
      networks("169.254.0.0/16 fe80::/10 fd00:ec2::/32 100.100.100.200/32");

  /** With the forms of IPv6 that carry an IPv4 address. */
  private static final List<Network> NOT_PUBLIC =
      networks(
          "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12"
              + " 192.0.0.0/24 192.168.0.0/16 198.18.0.0/15 224.0.0.0/3 ::/96 64:ff9b::/32"
              + " 2001::/32 2002::/16 fc00::/6");

  private static List<Network> networks(String texts) {
    return Stream.of(texts.split(" ")).map(Network::parse).toList();
  }

  /**
   * @param name a host, {@code *.domain} or {@code *}; empty for a network
   * @param port 0 for all
   */
  public record Entry(String name, @Nullable Network network, int port) {

    private static final Pattern FORM =
        Pattern.compile("(?:\\[([^]]+)](/[0-9]+)?|([^:]+))(?::([0-9]{1,5}|\\*))?");

    /** An IPv6 network with a port has brackets: {@code [fd00::]/8:5672}. */
    public static Entry parse(String text) {
      Matcher parts = FORM.matcher(text.toLowerCase(Locale.ROOT));
      if (!parts.matches()) {
        return new Entry("", Network.parse(text), 0);
      }
      boolean hasPort = parts.group(4) != null && !parts.group(4).equals("*");
      int port = hasPort ? Integer.parseInt(parts.group(4)) : 0;
      String host =
          parts.group(3) != null
              ? parts.group(3)
              : parts.group(1) + (parts.group(2) == null ? "" : parts.group(2));
      if (hasPort && (port == 0 || port > 65_535)) {
        throw new IllegalArgumentException("expected a port from 1 to 65535, got '" + text + "'");
      }
      return host.matches("\\*|(\\*\\.)?[a-z0-9._-]+") && !host.matches("[0-9.]+")
          ? new Entry(host, null, port)
          : new Entry("", Network.parse(host), port);
    }

    private boolean hasPort(int other) {
      return port == 0 || port == other;
    }

    private boolean hasName(String host) {
      return name.startsWith("*") ? host.endsWith(name.substring(1)) : name.equals(host);
    }

    private boolean allows(String host, InetAddress address) {
      if (network == null) {
        return hasName(host) && isPublic(address);
      }
      int bits = network.bits();
      return network.contains(address)
          && LINK_LOCAL.stream().noneMatch(one -> one.contains(address) && bits < one.bits());
    }
  }

  /** Whether any address of a host could be allowed. If not, its name is not looked up. */
  public boolean mayAllow(String host, int port) {
    return entries.stream()
        .anyMatch(entry -> entry.hasPort(port) && (entry.network != null || entry.hasName(host)));
  }

  /**
   * @param host in lower case
   */
  public boolean allows(String host, InetAddress address, int port) {
    return entries.stream().anyMatch(entry -> entry.hasPort(port) && entry.allows(host, address));
  }

  static boolean isPublic(InetAddress address) {
    return NOT_PUBLIC.stream().noneMatch(network -> network.contains(address));
  }
}
