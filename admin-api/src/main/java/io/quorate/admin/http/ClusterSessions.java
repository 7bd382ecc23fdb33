package io.quorate.admin.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.gson.reflect.TypeToken;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.LoginRefusedException;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.NodeReports.Kind;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Makes a login of the web console valid at every node. Its token names the node that keeps it in
 * {@link Sessions}, and the other nodes ask that node at each call. So a logout takes effect
 * everywhere at once, and only one node renews the provider's tokens. Thread-safe.
 */
record ClusterSessions(Services services, Sessions local) implements Routes.Resource {

  /**
   * What the node of a session replies.
   *
   * @param credentials the header {@code authorization}; null if the session has ended
   * @param logoutUrl where the browser logs out at the provider
   * @param outage why the session cannot be used now, although it has not ended
   * @param ending why it has ended, as the clause behind "because"; null if that is unknown
   */
  record Found(
      @Nullable String credentials,
      @Nullable String logoutUrl,
      @Nullable String outage,
      @Nullable String ending) {

    static Found valid(String credentials) {
      return new Found(credentials, null, null, null);
    }

    static Found unavailable(@Nullable String outage) {
      return new Found(null, null, outage, null);
    }

    static Found ended(@Nullable String ending) {
      return new Found(null, null, null, ending);
    }
  }

  /** Renews the provider's tokens if they are due. */
  private static final Kind<Found> USE = new Kind<>("use-session", TypeToken.get(Found.class));

  /** Asks no provider, so the credentials may have expired. */
  private static final Kind<Found> TAKE = new Kind<>("take-session", TypeToken.get(Found.class));

  private static final Kind<Boolean> END = new Kind<>("end-sessions", TypeToken.get(Boolean.class));
  private static final String TOKEN = "token";
  private static final String SALT = "salt";
  private static final String DIGEST = "digest";

  /** Begins to answer the other nodes. */
  void start() {
    NodeReports reports = services.reports();
    reports.replyTo(USE, asked -> useHere(asked.getOrDefault(TOKEN, "")));
    reports.replyTo(TAKE, asked -> takeHere(asked.getOrDefault(TOKEN, "")));
    reports.replyTo(
        END,
        asked ->
            completedFuture(
                local.end(asked.getOrDefault(SALT, ""), asked.getOrDefault(DIGEST, ""))));
  }

  @Override
  public void addTo(Routes routes) {
    String path = "/quorate/v1/session";
    routes
        .post(path, Operation.CHANGE_SESSION, "begins a session of the web console")
        .reply(Map.of(204, Schema.NONE), this::logIn);
    routes
        .delete(path, Operation.CHANGE_SESSION, "ends the sessions of the user")
        .reply(
            Map.of(204, Schema.NONE),
            call -> end(call.headers().getOrDefault("authorization", "")));
  }

  private CompletableFuture<Reply> logIn(Call call) {
    String credentials = call.headers().get("authorization");
    if (credentials == null) {
      throw HttpError.badRequest("expected the header authorization");
    }
    return completedFuture(Reply.NO_CONTENT.withHeader("Set-Cookie", local.begin(credentials)));
  }

  /** Ends the sessions with these credentials on all nodes, and deletes the cookie. */
  private CompletableFuture<Reply> end(String credentials) {
    String salt = local.newToken();
    String digest = Sessions.digest(salt, credentials);
    local.end(salt, digest);
    long timeoutMs = services.settings().millis(AdminSettings.STATS_TIMEOUT);
    return services
        .reports()
        .all(END, Map.of(SALT, salt, DIGEST, digest), new Gathering(timeoutMs))
        .thenApply(ended -> withoutCookie(Reply.NO_CONTENT));
  }

  Reply withoutCookie(Reply reply) {
    return reply.withHeader("Set-Cookie", local.header("") + "; Max-Age=0");
  }

  /** The session for a call. */
  CompletableFuture<Found> use(String token) {
    return isHere(token) ? useHere(token) : ask(USE, token);
  }

  /** Ends a session, and tells what it was. */
  CompletableFuture<Found> take(String token) {
    return isHere(token) ? takeHere(token) : ask(TAKE, token);
  }

  private boolean isHere(String token) {
    return Objects.equals(Sessions.nodeOf(token), services.status().nodeId());
  }

  /**
   * The browser logs in again if the node of its session is down, but not if that node is only
   * slow.
   */
  private CompletableFuture<Found> ask(Kind<Found> kind, String token) {
    Integer node = Sessions.nodeOf(token);
    if (node == null) {
      return completedFuture(Found.ended(null));
    } else if (services.status().nodes().stream()
        .noneMatch(one -> node.equals(one.id()) && one.reachable())) {
      return completedFuture(Found.ended("node %d, which kept it, is down".formatted(node)));
    }
    Found silent = Found.unavailable("the node that keeps this login did not reply; try again");
    long timeoutMs = services.settings().millis(AdminSettings.REQUEST_TIMEOUT) / 2;
    return services
        .reports()
        .of(node, kind, Map.of(TOKEN, token), timeoutMs)
        .thenApply(reply -> reply.orElse(silent));
  }

  private CompletableFuture<Found> takeHere(String token) {
    SignOnSession signOn = local.findSignOn(token);
    String credentials = local.use(token);
    local.remove(token, "its user has logged out");
    return completedFuture(
        new Found(credentials, signOn == null ? null : signOn.logoutUrl(), null, null));
  }

  private CompletableFuture<Found> useHere(String token) {
    SignOnSession signOn = local.findSignOn(token);
    if (signOn != null) {
      return signOn
          .findCredentials()
          .thenApply(Found::valid)
          .exceptionally(ClusterSessions::notRenewed);
    }
    String credentials = local.use(token);
    return completedFuture(
        credentials == null ? Found.ended(local.ending(token)) : Found.valid(credentials));
  }

  private static Found notRenewed(Throwable failure) {
    Throwable cause = RefusedException.cause(failure);
    return cause instanceof LoginRefusedException
        ? Found.ended("the provider of logins has not renewed it")
        : Found.unavailable(cause.getMessage());
  }
}
