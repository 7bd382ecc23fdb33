package io.quorate.node;

import io.quorate.logins.Backends;
import io.quorate.logins.OpenIdClient;
import io.quorate.node.config.Configuration;
import io.quorate.node.config.NodeSettings;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.tls.CertificateNames;
import io.quorate.raftqueue.tls.ClusterKey;
import io.quorate.raftqueue.tls.ServerTls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Reads all keys of a node before anything starts, so that a wrong file gives a clear error. */
final class NodeKeys {

  private NodeKeys() {}

  /** Returns null without a certificate. */
  static @Nullable ServerTls open(Configuration settings) throws StartException {
    String clusterKey = settings.get(ClusterSettings.KEY);
    try {
      if (!clusterKey.isEmpty()) {
        ClusterKey.read(Path.of(clusterKey));
      }
    } catch (IOException e) {
      throw refuse("cluster.key cannot be used: ", e);
    }
    try {
      Backends.of(settings.settings());
      OpenIdClient.of(settings.settings());

    } catch (IOException e) {
      throw refuse("", e);
    }
    try {
      return settings.get(NodeSettings.TLS_CERTIFICATE).isEmpty()
          ? null
          : ServerTls.open(options(settings));
    } catch (IOException e) {
      throw refuse("TLS cannot be set up: ", e);
    }
  }

  private static StartException refuse(String subject, IOException cause) {
    return new StartException(ExitCode.CONFIGURATION, subject + cause.getMessage());
  }

  private static ServerTls.Options options(Configuration settings) {
    String issuers = settings.get(NodeSettings.TLS_ISSUERS);
    return new ServerTls.Options(
        Path.of(settings.get(NodeSettings.TLS_CERTIFICATE)),
        Path.of(settings.get(NodeSettings.TLS_KEY)),
        settings.get(NodeSettings.TLS_KEY_PASSWORD),
        issuers.isEmpty() ? null : Path.of(issuers),
        settings.get(NodeSettings.TLS_VERSIONS),
        clients(settings));
  }

  private static ServerTls.@Nullable Clients clients(Configuration settings) {
    String authority = settings.get(NodeSettings.TLS_CLIENT_CA);
    return authority.isEmpty()
        ? null
        : new ServerTls.Clients(
            Path.of(authority),
            settings.get(NodeSettings.TLS_CLIENT_DEPTH),
            settings.get(NodeSettings.TLS_REQUIRE_CLIENT_CERTIFICATE).equals("true"),
            new CertificateNames(
                settings.get(NodeSettings.TLS_LOGIN_FROM).stream()
                    .map(name -> CertificateNames.Source.valueOf(name.toUpperCase(Locale.ROOT)))
                    .toList(),
                settings.get(NodeSettings.TLS_LOGIN_SAN_TYPE),
                settings.get(NodeSettings.TLS_LOGIN_SAN_INDEX)));
  }
}
