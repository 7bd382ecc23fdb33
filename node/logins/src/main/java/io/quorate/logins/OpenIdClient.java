package io.quorate.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.SignOn;
import io.quorate.raftqueue.api.login.Turns;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jose4j.json.JsonUtil;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The console as a client of the issuer of tokens. Who the user is follows from the access token
 * alone, as for every other client. The ID token only tells the provider whom to log out.
 */
public final class OpenIdClient implements SignOn {

  private static final Logger LOG = LoggerFactory.getLogger(OpenIdClient.class);

  private static final int THREADS = 4;

  /** Entra ID's error for a client that is registered as a single-page application. */
  private static final long ONLY_FOR_BROWSERS = 9_002_327;

  private static final long MAX_AGE_NS = TimeUnit.MINUTES.toNanos(1);

  /** Anyone can begin a login, and must not flood a provider that fails in that way. */
  private static final long PAUSE_NS = TimeUnit.SECONDS.toNanos(2);

  /**
   * What the discovery document says.
   *
   * @param wantsSecretInForm whether the provider does not take it in a header
   */
  private record Provider(URI login, URI tokens, @Nullable URI logout, boolean wantsSecretInForm) {}

  private interface Request<T> {
    T send() throws IOException;
  }

  private final SettingValues settings;
  private final String clientId;
  private final URI discovery;
  private final IssuerHttps https;
  private final Turns turns = new Turns("sign-on", THREADS);

  private @Nullable Provider provider;
  private String failure = "";
  private long nextDiscoveryNs = System.nanoTime();

  private OpenIdClient(SettingValues settings) throws IOException {
    this.settings = settings;
    this.clientId = settings.get(TokenSettings.CLIENT_ID);
    String given = settings.get(TokenSettings.METADATA_URL);
    this.discovery =
        given.isEmpty()
            ? IssuerHttps.findDiscoveryUrl(
                settings, "oauth.client-id is set, so the provider is found through oauth.issuer")
            : IssuerHttps.parseUrl(given, "oauth.metadata-url");
    this.https = new IssuerHttps(settings);
  }

  /**
   * Null without single sign-on. Downloads nothing yet: a node must start while the issuer is down.
   *
   * @throws IOException if a setting cannot be used; the message names it
   */
  public static @Nullable SignOn of(SettingValues settings) throws IOException {
    if (settings.get(TokenSettings.CLIENT_ID).isEmpty()) {
      return null;
    } else if (!Tokens.areAccepted(settings)) {
      throw new IOException("oauth.client-id needs oauth.issuer: expected the issuer of tokens");
    }
    return new OpenIdClient(settings);
  }

  @Override
  public boolean hasPasswordForm() {
    return settings.get(TokenSettings.PASSWORD_FORM).equals("true")
        && settings.get(TokenSettings.REQUIRED).equals("false");
  }

  @Override
  public CompletableFuture<String> findLoginUrl(
      String console, String state, String challenge, boolean asksAgain) {
    String further = settings.get(TokenSettings.LOGIN_PARAMETERS);
    boolean addsPrompt = asksAgain && !further.matches("(.*&)?prompt=.*");
    String query =
        encode(
            addsPrompt ? "prompt=login&" + further : further,
            Map.of(
                "response_type", "code",
                "client_id", clientId,
                "redirect_uri", console,
                "scope", settings.get(TokenSettings.SCOPES),
                "state", state,
                "code_challenge", challenge,
                "code_challenge_method", "S256"));
    return send("login", () -> withQuery(discover().login(), query));
  }

  @Override
  public CompletableFuture<Grant> redeem(String console, String code, String verifier) {
    Map<String, String> form =
        Map.of(
            "grant_type", "authorization_code",
            "code", code,
            "redirect_uri", console,
            "code_verifier", verifier);
    return send(
        "code",
        () -> {
          Provider at = discover();
          Map<String, Object> reply = requestTokens(at, form);
          return new Grant(
              accessToken(reply),
              text(reply, "refresh_token"),
              logoutUrl(at, console, text(reply, "id_token")));
        });
  }

  @Override
  public CompletableFuture<Grant> refresh(Grant old) {
    String token = Objects.requireNonNull(old.refreshToken());
    return send(
        "refresh",
        () -> {
          Map<String, Object> reply =
              requestTokens(
                  discover(), Map.of("grant_type", "refresh_token", "refresh_token", token));
          return new Grant(
              accessToken(reply),
              Objects.requireNonNullElse(text(reply, "refresh_token"), token),
              old.logoutUrl());
        });
  }

  private @Nullable String logoutUrl(Provider at, String console, @Nullable String idToken) {
    URI logout = at.logout();
    return logout == null
        ? null
        : withQuery(
            logout,
            encode(
                idToken == null ? "" : "id_token_hint=" + encode(idToken),
                Map.of("client_id", clientId, "post_logout_redirect_uri", console)));
  }

  /**
   * @param kind the kinds take turns, so that the codes of strangers cannot hold up refreshes
   */
  private <T> CompletableFuture<T> send(String kind, Request<T> request) {
    return turns
        .submit(
            kind,
            () -> {
              try {
                return request.send();
              } catch (IOException e) {
                LOG.warn("single sign-on failed: {}", e.getMessage());
                throw new RefusedException(
                    Reason.UNAVAILABLE,
                    "the provider of logins is not available: the log of the node has the cause");
              }
            })
        .orTimeout(2L * IssuerHttps.TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  /** Keeps the last good document while the server is down. */
  private synchronized Provider discover() throws IOException {
    if (System.nanoTime() - nextDiscoveryNs >= 0) {
      try {
        provider = readDiscovery(parse(https.get(discovery)));
      } catch (IOException e) {
        failure = String.valueOf(e.getMessage());
      }
      nextDiscoveryNs = System.nanoTime() + (provider == null ? PAUSE_NS : MAX_AGE_NS);
    }
    if (provider == null) {
      throw new IOException(failure);
    }
    return provider;
  }

  private Provider readDiscovery(Map<String, Object> document) throws IOException {
    String logout = "end_session_endpoint";
    return new Provider(
        endpoint(document, "authorization_endpoint"),
        endpoint(document, "token_endpoint"),
        text(document, logout) == null ? null : endpoint(document, logout),
        document.get("token_endpoint_auth_methods_supported") instanceof List<?> methods
            && !methods.contains("client_secret_basic"));
  }

  private URI endpoint(Map<String, Object> document, String name) throws IOException {
    return IssuerHttps.parseUrl(
        Objects.requireNonNullElse(text(document, name), ""), "the " + name + " of " + discovery);
  }

  private Map<String, Object> requestTokens(Provider at, Map<String, String> fields)
      throws IOException {
    String secret = settings.get(TokenSettings.CLIENT_SECRET);
    String form = encode(settings.get(TokenSettings.TOKEN_PARAMETERS), fields);
    String header = null;
    if (secret.isEmpty()) {
      form = encode(form, Map.of("client_id", clientId));
    } else if (at.wantsSecretInForm()) {
      form = encode(form, Map.of("client_id", clientId, "client_secret", secret));
    } else { // RFC 6749, section 2.3.1
      byte[] login = (encode(clientId) + ":" + encode(secret)).getBytes(UTF_8);
      header = "Basic " + Base64.getEncoder().encodeToString(login);
    }
    IssuerHttps.Response response = https.post(at.tokens(), form, header);
    Map<String, Object> reply = parse(response.body());
    String error = text(reply, "error");
    if (error != null && List.of(400, 401, 403).contains(response.status())) {
      // not its description, in which some providers repeat the token or the secret
      throw refuse(
          "the provider refused the login: "
              + (error.matches("\\w{1,64}") ? error : "unknown error")
              + describeCodes(reply)
              + (error.endsWith("_client") ? "; see oauth.client-id and oauth.client-secret" : ""));
    } else if (response.status() != 200 || text(reply, "access_token") == null) {
      throw new IOException(
          "%s: expected an access token, got the HTTP status %d without one"
              .formatted(at.tokens(), response.status()));
    }
    return reply;
  }

  /** Entra ID has a number for each cause. */
  private static String describeCodes(Map<String, Object> reply) {
    if (!(reply.get("error_codes") instanceof List<?> codes)
        || codes.isEmpty()
        || !(codes.get(0) instanceof Long code)) {
      return "";
    }
    return " (AADSTS"
        + code
        + ")"
        + (code == ONLY_FOR_BROWSERS
            ? "; register the console for the platform Web, and set oauth.client-secret"
            : "");
  }

  private static String accessToken(Map<String, Object> reply) {
    String token = String.valueOf(reply.get("access_token"));
    if (!Login.isToken(token)) {
      throw refuse(
          "the provider's access token is no JWT: ask for one with oauth.scopes or"
              + " oauth.login-parameters");
    }
    return token;
  }

  private static RefusedException refuse(String reason) {
    return new RefusedException(Reason.ACCESS_REFUSED, reason);
  }

  /** Empty if it is no object. The library's message would have the text, with its tokens. */
  private static Map<String, Object> parse(String json) {
    try {
      return JsonUtil.parseJson(json);
    } catch (JoseException | ClassCastException e) {
      return Map.of();
    }
  }

  private static @Nullable String text(Map<String, Object> object, String name) {
    return object.get(name) instanceof String value && !value.isEmpty() ? value : null;
  }

  /**
   * @param encoded further fields, or nothing
   */
  private static String encode(String encoded, Map<String, String> fields) {
    StringJoiner all = new StringJoiner("&");
    fields.forEach((name, value) -> all.add(name + "=" + encode(value)));
    return (all + "&" + encoded).replaceFirst("&+$", "");
  }

  private static String encode(String value) {
    return URLEncoder.encode(value, UTF_8);
  }

  private static String withQuery(URI url, String query) {
    return url + (url.getRawQuery() == null ? "?" : "&") + query;
  }
}
