package io.quorate.streams;

import io.quorate.raftqueue.settings.SettingValues;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where a client reaches the cluster. Every node serves every stream, so a node names only itself,
 * and nodes behind a load balancer all name its address.
 */
public record Address(String host, int port) {

  private static final String PORT =
      "[1-9]\\d{0,3}|[1-5]\\d{4}|6[0-4]\\d{3}|65[0-4]\\d{2}|655[0-2]\\d|6553[0-5]";

  /** A host name or an IPv6 address in brackets, and a port; each may be missing. */
  static final String SYNTAX = "(?:([\\w.-]+)|\\[([0-9a-fA-F:.]+)])?(?::(" + PORT + "))?";

  private static final Pattern PARTS = Pattern.compile(SYNTAX);

  /** What a client that has reached this address is told. */
  Address advertised(SettingValues settings, boolean isEncrypted) {
    Address plain = with(settings.get(StreamClientSettings.ADVERTISED_ADDRESS));
    return isEncrypted
        ? new Address(plain.host, port)
            .with(settings.get(StreamClientSettings.ADVERTISED_TLS_ADDRESS))
        : plain;
  }

  private Address with(String setting) {
    Matcher parts = PARTS.matcher(setting);
    if (!parts.matches()) {
      throw new IllegalArgumentException("expected host:port, got " + setting);
    }
    String name = parts.group(1) == null ? parts.group(2) : parts.group(1);
    return new Address(
        name == null ? host : name,
        parts.group(3) == null ? port : Integer.parseInt(parts.group(3)));
  }
}
