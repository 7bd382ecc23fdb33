package io.quorate.admin.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.hash.Hashing;
import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Right;
import io.quorate.raftqueue.api.login.SignOn;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Single sign-on of the console. The provider sends the browser back to the console's page, which
 * passes the code on. So all calls here come from our own site, with its strict cookies.
 *
 * <p>A login that has only begun costs the node no memory: the cookie has the verifier of PKCE, and
 * the state is a digest of it. The session then takes the place of the verifier.
 */
final class SignOnResource implements Routes.Resource {

  record AuthView(boolean oauthEnabled, @Nullable Boolean oauthDisableBasicAuth) {}

  /** Where the browser goes next; missing if it stays. */
  record RedirectView(@Nullable String url) {}

  /** No token of a session begins so. */
  private static final String BEGUN = "begun.";

  private static final int LOGIN_SECONDS = 1_800;
  private static final int MAX_ERROR_LENGTH = 300;

  private final ClusterSessions sessions;
  private final @Nullable SignOn provider;

  /**
   * @param provider null without single sign-on
   */
  SignOnResource(ClusterSessions sessions, @Nullable SignOn provider) {
    this.sessions = sessions;
    this.provider = provider;
  }

  @Override
  public void addTo(Routes routes) {
    String path = "/quorate/v1/sign-on";
    Map<Integer, Schema> redirect = Map.of(200, Schema.of(RedirectView.class));
    routes
        .get("/auth", Operation.DESCRIBE_SERVICE, "how browsers log in")
        .one(
            AuthView.class,
            call ->
                new AuthView(
                    provider != null, provider == null ? null : !provider.hasPasswordForm()));
    routes
        .post(path, Operation.SIGN_ON, "begins a login of the web console at the provider")
        .body("ask_again boolean?")
        .reply(redirect, this::begin);
    routes
        .put(
            path,
            Operation.SIGN_ON,
            "begins a session of the web console with the provider's answer")
        .body("state string", "code string?", "error string?")
        .reply(Map.of(204, Schema.NONE), this::finish);
    routes
        .delete(
            path,
            Operation.SIGN_ON,
            "logs a browser out, and tells where it does so at the provider")
        .reply(redirect, this::logOut);
  }

  private CompletableFuture<Reply> begin(Call call) {
    String console = console(call);
    String verifier = BEGUN + sessions.local().newToken();
    String cookie =
        secured(sessions.local().header(verifier), console) + "; Max-Age=" + LOGIN_SECONDS;
    return provider()
        .findLoginUrl(
            console, state(verifier), digest(verifier), call.body().flag("ask_again", false))
        .thenApply(url -> Reply.ok(new RedirectView(url)).withHeader("Set-Cookie", cookie));
  }

  private CompletableFuture<Reply> finish(Call call) {
    SignOn at = provider();
    String console = console(call);
    String verifier = cookie(call);
    JsonItem answer = call.body();
    if (!verifier.startsWith(BEGUN)) {
      throw HttpError.badRequest(
          "this browser has begun no login at this node or another in the last 30 minutes");
    } else if (!MessageDigest.isEqual(
        state(verifier).getBytes(UTF_8), answer.text("state").getBytes(UTF_8))) {
      throw HttpError.badRequest("wrong state: expected that of this browser's last login");
    } else if (answer.has("error")) { // only now: any link can have such a text
      String error = answer.text("error").replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", " ");
      throw HttpError.notAuthorised(
          "the provider refused the login: "
              + error.substring(0, Math.min(error.length(), MAX_ERROR_LENGTH)));
    }
    return at.redeem(console, answer.text("code"), verifier)
        .thenApply(grant -> new SignOnSession(at, call.services().broker(), grant))
        .thenCompose(session -> open(session, console));
  }

  private CompletableFuture<Reply> open(SignOnSession session, String console) {
    return session
        .open()
        .thenApply(
            user -> {
              if (!Right.MANAGEMENT.isOf(user)) {
                throw HttpError.notAuthorised(
                    "user '%s' may not use the console: expected a scope for the tag management"
                        .formatted(user.name()));
              }
              return Reply.NO_CONTENT.withHeader(
                  "Set-Cookie", secured(sessions.local().begin(session), console));
            });
  }

  /** Checks no credentials: a browser can log out while the provider or the directory is down. */
  private CompletableFuture<Reply> logOut(Call call) {
    String token = cookie(call);
    if (token.isEmpty()) {
      return completedFuture(Reply.ok(new RedirectView(null)));
    }
    return sessions
        .take(token)
        .thenApply(
            session -> sessions.withoutCookie(Reply.ok(new RedirectView(session.logoutUrl()))));
  }

  private SignOn provider() {
    if (provider == null) {
      throw HttpError.notFound("this node has no single sign-on: expected oauth.client-id");
    }
    return provider;
  }

  /**
   * The URL of the console as the browser knows it, which behind a proxy the node does not. The
   * provider accepts only those that are registered with it.
   */
  private static String console(Call call) {
    String origin = call.headers().getOrDefault("origin", "");
    if (!origin.matches("https?://[\\w.:\\[\\]-]{1,300}")) {
      throw HttpError.badRequest("expected the header origin, as a browser sends it");
    }
    return origin + HttpSettings.pathPrefix(call.services().settings()) + "/";
  }

  /** Empty without one, and in a request of another site. */
  private String cookie(Call call) {
    Matcher found =
        Pattern.compile("(?:^|;\\s*)" + Sessions.COOKIE + "=([\\w.-]+)")
            .matcher(call.headers().getOrDefault("cookie", ""));
    boolean isConsole =
        call.headers().keySet().stream().anyMatch(Sessions.HEADER::equalsIgnoreCase);
    return isConsole && found.find() ? found.group(1) : "";
  }

  /** A proxy may have ended TLS. */
  private static String secured(String cookie, String console) {
    return console.startsWith("https:") ? Sessions.secured(cookie) : cookie;
  }

  private static String state(String verifier) {
    return digest("state of " + verifier);
  }

  private static String digest(String text) {
    byte[] hash = Hashing.sha256().hashString(text, UTF_8).asBytes();
    return Base64.getUrlEncoder().withoutPadding().encodeToString(hash);
  }
}
