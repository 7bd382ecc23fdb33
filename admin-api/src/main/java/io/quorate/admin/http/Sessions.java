package io.quorate.admin.http;

import static io.quorate.admin.service.Right.MANAGEMENT;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.http.Endpoint.Schema;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Logins of the web console to this node. The browser keeps a random number in a cookie that its
 * scripts cannot read; the credentials stay here and are checked at each call, so a changed
 * password ends a session. Thread-safe.
 */
final class Sessions implements Routes.Resource {

  private static final int MAX = 1_000;
  private static final int TOKEN_BYTES = 32;

  /** Pages of other sites cannot add it to a request, so they cannot use the cookie. */
  static final String HEADER = "X-Quorate-Console";

  /**
   * @param signOn null after a login with a password
   */
  private record Session(
      Supplier<String> credentials, @Nullable SignOnSession signOn, long usedNanos) {}

  private final String cookie;
  private final boolean isEncrypted;
  private final long idleNanos;
  private final SecureRandom random = new SecureRandom();

  /** The one that was not used for the longest time is the first. */
  private final Map<String, Session> sessions = new LinkedHashMap<>();

  /**
   * @param node the cookies of all nodes on a machine reach each of them
   */
  Sessions(int node, boolean isEncrypted, long idleNanos) {
    this.cookie = "quorate-" + node;
    this.isEncrypted = isEncrypted;
    this.idleNanos = idleNanos;
  }

  @Override
  public void addTo(Routes routes) {
    String path = "/quorate/v1/session";
    routes
        .post(path, MANAGEMENT, "begins a session of the web console")
        .reply(Map.of(204, Schema.NONE), this::logIn);
    routes
        .delete(path, MANAGEMENT, "ends the sessions of the user")
        .reply(Map.of(204, Schema.NONE), this::logOut);
  }

  private CompletableFuture<Reply> logIn(Call call) {
    String credentials = call.headers().get("authorization");
    if (credentials == null) {
      throw HttpError.badRequest("expected the header authorization");
    }
    return completedFuture(Reply.NO_CONTENT.withHeader("Set-Cookie", begin(credentials)));
  }

  private CompletableFuture<Reply> logOut(Call call) {
    String credentials = call.headers().getOrDefault("authorization", "");
    return completedFuture(Reply.NO_CONTENT.withHeader("Set-Cookie", end(credentials)));
  }

  String cookie() {
    return cookie;
  }

  /**
   * @param credentials the header {@code authorization}
   * @return the header {@code set-cookie}
   */
  String begin(String credentials) {
    return begin(() -> credentials, null);
  }

  /** Returns the header {@code set-cookie}. */
  String begin(SignOnSession signOn) {
    return begin(signOn::credentials, signOn);
  }

  private synchronized String begin(Supplier<String> credentials, @Nullable SignOnSession signOn) {
    String token = newToken();
    sessions.put(token, new Session(credentials, signOn, System.nanoTime()));
    if (sessions.size() > MAX) {
      sessions.remove(sessions.keySet().iterator().next());
    }
    return header(token);
  }

  String newToken() {
    byte[] bytes = new byte[TOKEN_BYTES];
    random.nextBytes(bytes);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /** The credentials of a session; null if it has ended. */
  @Nullable String use(String token) {
    Session session = find(token);
    return session == null ? null : session.credentials().get();
  }

  /** Null if the session has ended, or has a password. */
  @Nullable SignOnSession findSignOn(String token) {
    Session session = find(token);
    return session == null ? null : session.signOn();
  }

  private synchronized @Nullable Session find(String token) {
    long now = System.nanoTime();
    Iterator<Session> oldest = sessions.values().iterator();
    while (oldest.hasNext() && now - oldest.next().usedNanos() > idleNanos) {
      oldest.remove();
    }
    Session session = sessions.remove(token);
    if (session == null) {
      return null;
    }
    sessions.put(token, new Session(session.credentials(), session.signOn(), now));
    return session;
  }

  /** Ends all sessions with the same credentials. */
  synchronized String end(String credentials) {
    sessions.values().removeIf(session -> session.credentials().get().equals(credentials));
    return header("") + "; Max-Age=0";
  }

  String header(String token) {
    return cookie
        + "="
        + token
        + "; Path=/; HttpOnly; SameSite=Strict"
        + (isEncrypted ? "; Secure" : "");
  }
}
