package io.quorate.admin.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.AdminLogin;
import io.quorate.admin.service.LoginRefusedException;
import io.quorate.admin.service.Right;
import io.quorate.raftqueue.api.access.ClientOrigin;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.tls.ServerTls;
import io.vertx.core.http.Cookie;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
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

  /** A key in the context of a call. */
  private static final String SESSION = "session";

  private final AdminLogin login;
  private final ClusterSessions sessions;
  private final @Nullable ServerTls tls;

  HttpLogin(AdminLogin login, ClusterSessions sessions, @Nullable ServerTls tls) {
    this.login = login;
    this.sessions = sessions;
    this.tls = tls;
  }

  /** The user, if it may call the endpoint. Fails as {@link AdminLogin#authorize}. */
  CompletableFuture<UserDefinition> authorize(RoutingContext context, Endpoint endpoint) {
    HttpServerRequest request = context.request();
    if (endpoint.operation().right() == Right.OPEN) {
      return completedFuture(NO_USER);
    }
    AdminLogin.Client client = client(request);
    String token = sessionToken(request);
    if (token == null) {
      return login.authorize(client, endpoint.name(), endpoint.operation());
    }
    CompletableFuture<ClusterSessions.Found> session = sessions.use(token);
    context.put(SESSION, session);
    return session.thenCompose(
        found ->
            login
                .authorize(withSession(client, found), endpoint.name(), endpoint.operation())
                .exceptionallyCompose(
                    failure -> CompletableFuture.failedFuture(explain(failure, found))));
  }

  /** Tells a browser whose login is refused why its session has ended. */
  private static Throwable explain(Throwable failure, ClusterSessions.Found session) {
    String ending =
        session.credentials() == null
            ? session.ending()
            : "its password or its token is no longer valid";
    return ending != null && RefusedException.cause(failure) instanceof LoginRefusedException
        ? new HttpError(401, "session_ended", "The session has ended, because " + ending + ".")
        : failure;
  }

  private static AdminLogin.Client withSession(
      AdminLogin.Client client, ClusterSessions.Found session) {
    String outage = session.outage();
    if (outage != null) {
      throw HttpError.unavailable(outage);
    }
    return session.credentials() == null
        ? client
        : new AdminLogin.Client(session.credentials(), null, client.origin());
  }

  /** Browsers ask for a password after this header, and some clients send theirs only then. */
  void challenge(RoutingContext context, Throwable failure) {
    if (context.request().getHeader("authorization") == null
        && !isConsole(context.request())
        && RefusedException.cause(failure) instanceof LoginRefusedException) {
      context.response().putHeader("WWW-Authenticate", REALM);
    }
  }

  private AdminLogin.Client client(HttpServerRequest request) {
    String header = request.getHeader("authorization");
    return new AdminLogin.Client(
        header,
        header == null && tls != null && request.isSSL()
            ? login.findCertified(tls, request.sslSession())
            : null,
        new ClientOrigin(
            address(request.remoteAddress()),
            address(request.localAddress()),
            ClientOrigin.showsProxy(request.version() == HttpVersion.HTTP_1_0, request.headers())));
  }

  /** The credentials of a call that its session has authorized; null for other calls. */
  static @Nullable String sessionCredentials(RoutingContext context) {
    CompletableFuture<ClusterSessions.Found> session = context.get(SESSION);
    return session == null ? null : session.join().credentials();
  }

  /** Null unless the request relies on a session. */
  private @Nullable String sessionToken(HttpServerRequest request) {
    Cookie cookie = request.getCookie(Sessions.COOKIE);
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
