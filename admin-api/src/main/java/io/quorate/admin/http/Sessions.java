package io.quorate.admin.http;

import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The logins of the web console that this node keeps. The browser keeps a random number in a cookie
 * that its scripts cannot read; the credentials stay here and are checked at each call, so a
 * changed password ends a session. Thread-safe.
 */
final class Sessions {

  private static final int MAX = 1_000;
  private static final int TOKEN_BYTES = 32;

  /** Pages of other sites cannot add it to a request, so they cannot use the cookie. */
  static final String HEADER = "X-Quorate-Console";

  static final String COOKIE = "quorate-session";

  private static final Pattern TOKEN = Pattern.compile("(\\d{1,9})\\.[\\w-]{43}");

  /**
   * @param signOn null after a login with a password
   */
  private record Session(
      Supplier<String> credentials, @Nullable SignOnSession signOn, long usedNanos) {}

  /** Why a session has ended that this node does not know. */
  private static final String UNKNOWN = "the node that kept it has restarted, or it is very old";

  private final int node;
  private final String pathPrefix;
  private final long idleNanos;
  private final SecureRandom random = new SecureRandom();

  /** The one that was not used for the longest time is the first. */
  private final Map<String, Session> sessions = new LinkedHashMap<>();

  /** Why the latest sessions have ended, by their tokens. The oldest is the first. */
  private final Map<String, String> endings = new LinkedHashMap<>();

  Sessions(int node, long idleNanos) {
    this(node, "", idleNanos);
  }

  Sessions(int node, String pathPrefix, long idleNanos) {
    this.node = node;
    this.pathPrefix = pathPrefix;
    this.idleNanos = idleNanos;
  }

  /** The node that keeps the session of a token; null if no node makes such a token. */
  static @Nullable Integer nodeOf(String token) {
    Matcher parts = TOKEN.matcher(token);
    return parts.matches() ? Integer.valueOf(parts.group(1)) : null;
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
    String token = node + "." + newToken();
    sessions.put(token, new Session(credentials, signOn, System.nanoTime()));
    if (sessions.size() > MAX) {
      remove(sessions.keySet().iterator().next(), "its node has had too many other logins");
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
    sessions.entrySet().stream()
        .takeWhile(one -> now - one.getValue().usedNanos() > idleNanos)
        .map(Map.Entry::getKey)
        .toList()
        .forEach(idle -> remove(idle, "it was unused for longer than api.session allows"));
    Session session = sessions.remove(token);
    if (session == null) {
      return null;
    }
    sessions.put(token, new Session(session.credentials(), session.signOn(), now));
    return session;
  }

  /**
   * @param cause follows "because"
   */
  synchronized void remove(String token, String cause) {
    if (sessions.remove(token) != null) {
      endings.put(token, cause);
    }
    if (endings.size() > MAX) {
      endings.remove(endings.keySet().iterator().next());
    }
  }

  /** Why a session has ended, as the clause behind "because". */
  synchronized String ending(String token) {
    return endings.getOrDefault(token, UNKNOWN);
  }

  /** Ends all sessions whose credentials have a digest, and returns whether there were any. */
  synchronized boolean end(String salt, String digest) {
    List<String> tokens =
        sessions.entrySet().stream()
            .filter(one -> digest(salt, one.getValue().credentials().get()).equals(digest))
            .map(Map.Entry::getKey)
            .toList();
    tokens.forEach(token -> remove(token, "its user has ended all sessions"));
    return !tokens.isEmpty();
  }

  /** Names credentials to nodes that need not learn them. */
  static String digest(String salt, String credentials) {
    return Base64.getEncoder()
        .encodeToString(
            Hashing.sha256().hashString(salt + credentials, StandardCharsets.UTF_8).asBytes());
  }

  String header(String token) {
    return COOKIE + "=" + token + "; Path=" + pathPrefix + "/; HttpOnly; SameSite=Strict";
  }

  /** Returns a header {@code set-cookie} whose cookie the browser sends only with TLS. */
  static String secured(String header) {
    return header.contains("; Secure") ? header : header + "; Secure";
  }
}
