package io.quorate.admin.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.AdminLogin;
import io.quorate.admin.service.LoginRefusedException;
import io.quorate.admin.service.Right;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.UserDefinition;
import io.quorate.raftqueue.api.tls.ServerTls;
import io.vertx.core.http.Cookie;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.RoutingContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Finds out who makes a request: by its header, its certificate or its session. Thread-safe. */
final class HttpLogin {

  /** RabbitMQ's: some clients have their password for this realm only. */
  private static final String REALM = "Basic realm=\"RabbitMQ Management\"";

  private static final UserDefinition NO_USER =
      new UserDefinition("", null, Set.of(), Map.of(), Map.of(), UserDefinition.NEW);

  private final AdminLogin login;
  private final Sessions sessions;
  private final @Nullable ServerTls tls;

  HttpLogin(AdminLogin login, Sessions sessions, @Nullable ServerTls tls) {
    this.login = login;
    this.sessions = sessions;
    this.tls = tls;
  }

  /** The user, if it may call the endpoint. Fails as {@link AdminLogin#authorize}. */
  CompletableFuture<UserDefinition> authorize(HttpServerRequest request, Endpoint endpoint) {
    String name = endpoint.method() + " " + endpoint.path();
    if (endpoint.right() == Right.OPEN) {
      return completedFuture(NO_USER);
    }
    AdminLogin.Client client = client(request);
    String token = sessionToken(request);
    SignOnSession signOn = token == null ? null : sessions.findSignOn(token);
    CompletableFuture<AdminLogin.Client> current =
        signOn == null
            ? completedFuture(client)
            : signOn
                .findCredentials()
                .thenApply(
                    header -> new AdminLogin.Client(header, null, client.from(), client.isLocal()));
    return current.thenCompose(
        known -> login.authorize(known, name, endpoint.right(), isStrict(endpoint)));
  }

  /** Browsers ask for a password after this header, and some clients send theirs only then. */
  void challenge(RoutingContext context, Throwable failure) {
    if (credentials(context.request()) == null
        && !isConsole(context.request())
        && RefusedException.cause(failure) instanceof LoginRefusedException) {
      context.response().putHeader("WWW-Authenticate", REALM);
    }
  }

  /** Connections have to be closed without a leader of the catalog, too. */
  private static boolean isStrict(Endpoint endpoint) {
    boolean showsContent =
        endpoint.isFile()
            || endpoint.path().endsWith("/messages")
            || endpoint.path().endsWith("/transform");
    return (endpoint.isChange() || showsContent)
        && !endpoint.path().startsWith("/connections")
        && !endpoint.path().endsWith("/session");
  }

  private AdminLogin.Client client(HttpServerRequest request) {
    String header = credentials(request);
    InetSocketAddress from = address(request.remoteAddress());
    return new AdminLogin.Client(
        header,
        header == null && tls != null && request.isSSL()
            ? login.findCertified(tls, request.sslSession())
            : null,
        from,
        AdminLogin.isLocal(from, address(request.localAddress())));
  }

  /** Of the request or, from the console, of its session. */
  @Nullable String credentials(HttpServerRequest request) {
    String token = sessionToken(request);
    return token == null ? request.getHeader("authorization") : sessions.use(token);
  }

  /** Null unless the request relies on a session. */
  private @Nullable String sessionToken(HttpServerRequest request) {
    Cookie cookie = request.getCookie(sessions.cookie());
    return request.getHeader("authorization") == null && cookie != null && isConsole(request)
        ? cookie.getValue()
        : null;
  }

  private static boolean isConsole(HttpServerRequest request) {
    return request.headers().contains(Sessions.HEADER);
  }

  private static @Nullable InetSocketAddress address(@Nullable SocketAddress address) {
    try {
      return address == null
          ? null
          : new InetSocketAddress(
              InetAddress.getByName(address.hostAddress()), address.port()); // no look-up
    } catch (IOException e) {
      return null;
    }
  }
}
