package io.quorate.bridge.amqp10;

import io.quorate.bridge.net.BridgeUri;
import java.security.Principal;
import java.util.List;
import org.apache.qpid.protonj2.engine.sasl.client.SaslAuthenticator;
import org.apache.qpid.protonj2.engine.sasl.client.SaslCredentialsProvider;
import org.apache.qpid.protonj2.engine.sasl.client.SaslMechanismSelector;
import org.jspecify.annotations.Nullable;

/** How an end logs in, by the options {@code sasl} and {@code hostname} of RabbitMQ's URIs. */
final class Login implements SaslCredentialsProvider {

  private final BridgeUri uri;
  private final @Nullable String password;
  private final String method;

  Login(BridgeUri uri, @Nullable String password) {
    this.uri = uri;
    this.password = password;
    this.method = uri.options().getOrDefault("sasl", uri.user() == null ? "anon" : "plain");
    if (!List.of("plain", "anon", "external", "none").contains(method)) {
      throw new IllegalArgumentException("sasl: expected plain, anon, external or none");
    }
  }

  boolean usesSasl() {
    return !method.equals("none");
  }

  SaslAuthenticator authenticator() {
    String mechanism =
        switch (method) {
          case "plain" -> "PLAIN";
          case "external" -> "EXTERNAL";
          default -> "ANONYMOUS";
        };
    return new SaslAuthenticator(new SaslMechanismSelector(List.of(mechanism)), this);
  }

  /** The field {@code hostname} of the connection. */
  @Override
  public String vhost() {
    return uri.options()
        .getOrDefault("hostname", uri.vhost().equals("/") ? uri.host() : "vhost:" + uri.vhost());
  }

  @Override
  public @Nullable String username() {
    return uri.user();
  }

  @Override
  public @Nullable String password() {
    return password;
  }

  /** The library offers EXTERNAL only with a principal, whose name it does not send. */
  @Override
  public @Nullable Principal localPrincipal() {
    return method.equals("external") ? uri::host : null;
  }
}
