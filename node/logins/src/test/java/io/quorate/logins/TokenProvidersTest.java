package io.quorate.logins;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.LoginRequest;
import io.quorate.raftqueue.api.login.SignOn;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.thread.Progress;
import io.quorate.raftqueue.tls.ClientTls;
import io.quorate.raftqueue.tls.OpenSsl;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.OctJwkGenerator;
import org.jose4j.jwk.OkpJwkGenerator;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.JsonWebSignature;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tokens and keys in the forms that the providers document, from a server of the test. */
@Tag("logins")
class TokenProvidersTest {

  private static final String DISCOVERY = "/.well-known/openid-configuration";
  private static final String HEADER = "{'alg':'RS256','kid':'one'}";

  @TempDir static Path directory;
  private static PublicJsonWebKey key;
  private static PublicJsonWebKey otherKey;

  private final LocalCatalog catalog = new LocalCatalog(queue -> {});
  private final Map<String, String> pages = new ConcurrentHashMap<>();
  private final AtomicInteger requests = new AtomicInteger();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private HttpsServer server;
  private String base;
  private volatile long nowNs;
  private volatile CompletableFuture<Boolean> answers = completedFuture(true);

  @BeforeAll
  static void makeKeys() throws Exception {
    OpenSsl.run(
        directory,
        """
        openssl req -x509 -newkey ed25519 -nodes -keyout key -out ca -subj /CN=issuer \
          -addext subjectAltName=IP:127.0.0.1
        cat key ca > both
        """);
    key = RsaJwkGenerator.generateJwk(2048);
    otherKey = RsaJwkGenerator.generateJwk(2048);
  }

  @BeforeEach
  void start() throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(new KeyManager[] {ClientTls.keyManager(directory.resolve("both"))}, null, null);
    server = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(context));
    server.createContext(
        "/",
        exchange -> {
          requests.incrementAndGet();
          answers.join();
          String page = pages.get(exchange.getRequestURI().toString());
          exchange.getResponseHeaders().set("Cache-Control", "max-age=86400");
          exchange.sendResponseHeaders(page == null ? 404 : page.contains("error") ? 400 : 200, 0);
          exchange.getResponseBody().write(json(String.valueOf(page)).getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    base = "https://127.0.0.1:" + server.getAddress().getPort();
    log.start();
    ((Logger) LoggerFactory.getLogger(Tokens.class)).addAppender(log);
  }

  @AfterEach
  void stop() {
    ((Logger) LoggerFactory.getLogger(Tokens.class)).detachAppender(log);
    answers.complete(true);
    server.stop(0);
  }

  private String json(String text) {
    return text.replace('\'', '"').replace("BASE", base);
  }

  private static String jwk(JsonWebKey of, String fields) {
    return of.toJson(JsonWebKey.OutputControlLevel.INCLUDE_SYMMETRIC)
        .replace("}", "," + fields + "}");
  }

  private void publish(String path, String issuer, String... keys) {
    pages.put(path, "{'issuer':'" + issuer + "','jwks_uri':'BASE/keys'}");
    pages.put("/keys", "{'keys':[" + String.join(",", keys) + "]}");
  }

  /** Each setting is {@code name=value}, without {@code oauth.}. */
  private SettingValues settings(String... given) {
    SettingValues all =
        SettingValues.DEFAULTS.with(TokenSettings.CA, directory.resolve("ca").toString());
    for (String line : given) {
      String[] parts = line.replace("BASE", base).split("=", 2);
      for (Setting<?> setting : TokenSettings.all()) {
        all = setting.name().equals("oauth." + parts[0]) ? with(all, setting, parts[1]) : all;
      }
    }
    return all;
  }

  private static <T> SettingValues with(SettingValues all, Setting<T> setting, String text) {
    return all.with(setting, setting.type().parse(text));
  }

  private Tokens tokens(String... given) throws IOException {
    return new Tokens(settings(given), () -> nowNs);
  }

  private String sign(String header, String claims, Key with) throws Exception {
    JsonWebSignature token = new JsonWebSignature();
    token.getHeaders().setFullHeaderAsJsonString(json(header));
    token.setPayload(
        json("{'exp':%d,%s}".formatted(System.currentTimeMillis() / 1_000 + 3_600, claims)));
    token.setKey(with);
    return token.getCompactSerialization();
  }

  private void assertReader(Tokens tokens, String header, String claims, String name)
      throws Exception {
    String token = sign(header, claims, key.getPrivateKey());
    assertThat(Login.isToken(token)).isTrue();
    UserDefinition user = logIn(tokens, token).user();
    assertThat(user).as(log.list.toString()).isNotNull();
    assertThat(user.name()).isEqualTo(name);
    assertThat(user.tags()).containsExactly("monitoring");
    assertThat(user.permissions()).containsOnlyKeys("/");
  }

  private String refusal(Tokens tokens, String token) {
    assertThat(logIn(tokens, token)).isEqualTo(Login.REFUSED);
    return log.list.get(log.list.size() - 1).getFormattedMessage();
  }

  @Test
  void keycloak() throws Exception {
    publish(
        "/realms/shop" + DISCOVERY,
        "https://login.example/realms/shop",
        jwk(otherKey, "'kid':'two','alg':'RSA-OAEP','use':'enc'"),
        jwk(key, "'kid':'one','alg':'RS256','use':'sig'"));
    Tokens tokens =
        tokens(
            "issuer=BASE/realms/shop",
            "user-claim=preferred_username, sub, client_id",
            "scope-claim=realm_access.roles, resource_access.shop.eu.roles,"
                + " authorization.permissions.scopes");
    String header = "{'alg':'RS256','typ' : 'JWT','kid' : 'one'}";
    String common = "'iss':'https://login.example/realms/shop','aud':['quorate','account'],";
    assertReader(
        tokens,
        header,
        common
            + "'sub':'5b3f','preferred_username':'alice','scope':'profile quorate.tag:other',"
            + "'realm_access':{'roles':['offline_access','quorate.read:*/*']},"
            + "'resource_access':{'shop.eu':{'roles':['quorate.tag:monitoring']},"
            + "'other':{'roles':['quorate.tag:administrator']}}",
        "alice");
    assertReader(
        tokens,
        header,
        common
            + "'client_id':'billing','authorization':{'permissions':[{'rsname':'none'},"
            + "{'scopes':['quorate.read:*/*']},{'scopes':['quorate.tag:monitoring']}]}",
        "billing");
  }

  @Test
  void entraId() throws Exception {
    publish(
        "/tenant/v2.0" + DISCOVERY + "?appid=6e74",
        "BASE/tenant/v2.0",
        jwk(otherKey, "'kid':'two','x5t':'two','use':'sig'"),
        jwk(key, "'kid':'one','x5t':'one','use':'sig','cloud_instance_name':'example'"));
    String[] given = {
      "issuer=BASE/tenant/v2.0",
      "discovery-path=.well-known/openid-configuration?appid=6e74",
      "audience=6e74",
      "scope-claim=roles",
      ""
    };
    String header = "{'typ':'JWT','alg':'RS256','x5t':'one','kid':'one'}";
    String rest = "','aud':'6e74','sub':'AAA','roles':['6e74.read:*/*','6e74.tag:monitoring']";
    assertReader(tokens(given), header, "'iss':'BASE/tenant/v2.0" + rest, "AAA");

    String versionOne = "'iss':'https://sts.example/tenant/" + rest;
    assertThat(refusal(tokens(given), sign(header, versionOne, key.getPrivateKey())))
        .endsWith("(oauth.issuer), but https://sts.example/tenant/");
    given[4] = "verify-issuer=false";
    assertReader(tokens(given), header, versionOne, "AAA");
  }

  @Test
  void okta() throws Exception {
    publish("/oauth2/default" + DISCOVERY, "BASE/oauth2/default", jwk(key, "'kid':'one'"));
    assertReader(
        tokens(
            "issuer=BASE/oauth2/default",
            "audience=api://default",
            "scope-claim=scp,groups",
            "scope-prefix=okta.",
            "scope-aliases=On Call -> okta.tag:monitoring; read -> okta.read:*/* tag:other;"
                + " On -> okta.tag:administrator"),
        HEADER,
        "'iss':'BASE/oauth2/default','aud':'api://default','sub':'a@example.com',"
            + "'scp':['openid','read'],'groups':['Everyone','On Call']",
        "a@example.com");
  }

  @Test
  void auth0() throws Exception {
    publish(DISCOVERY, "BASE/", jwk(key, "'kid':'one'"));
    Tokens tokens =
        tokens(
            "issuer=BASE",
            "keys=BASE/keys",
            "scope-prefix=",
            "scope-claim=permissions,https://shop.example/roles");
    assertReader(
        tokens,
        "{'alg':'RS256','typ':'at+jwt','kid':'one'}",
        "'iss':'BASE/','aud':['quorate','BASE/userinfo'],'sub':'auth0|64',"
            + "'permissions':['read:*/*'],'https://shop.example/roles':['tag:monitoring']",
        "auth0|64");
    assertThat(refusal(tokens, "eyJhbGciOiJkaXIifQ..aXY.dGV4dA.dGFn")).contains("it is encrypted");
  }

  @Test
  void uaa() throws Exception {
    Path pem = directory.resolve("signing-key.pem");
    Files.writeString(
        pem,
        "\uFEFF-----BEGIN PUBLIC KEY-----\r\n%s\r\n-----END PUBLIC KEY-----"
            .formatted(Base64.getMimeEncoder().encodeToString(key.getPublicKey().getEncoded())));
    Tokens tokens =
        tokens("verify-issuer=false", "signing-keys=one=" + pem, "scope-claim=scope,extra");
    String claims =
        "'iss':'http://uaa/oauth/token','aud':['quorate.read:*/*','quorate'],'client_id':'app',"
            + "'scope':['quorate.read:*/*'],'extra':{'quorate':'tag:monitoring','b':['tag:b']}";
    assertReader(tokens, "{'alg':'RS256','jku':'BASE/token_keys','kid':'one'}", claims, "app");
    assertReader(tokens, "{ 'alg': 'RS256' }", claims, "app");
    assertThat(refusal(tokens, sign("{'alg':'RS256','kid':'two'}", claims, key.getPrivateKey())))
        .contains("its key is not among");
    assertThat(requests).hasValue(0);
  }

  @Test
  void secretKeysCountOnlyFromFilesAndOnRequest() throws Exception {
    JsonWebKey secret = OctJwkGenerator.generateJwk(256);
    String token =
        sign("{'alg':'HS256'}", "'iss':'BASE','aud':'quorate','sub':'a'", secret.getKey());
    Path file = Files.writeString(directory.resolve("secret.json"), json(jwk(secret, "'kid':'a'")));
    assertThat(logIn(tokens("issuer=BASE", "keys=" + file, "algorithms=HS256"), token).user())
        .isNotNull();
    assertThat(refusal(tokens("issuer=BASE", "keys=" + file), token)).contains("oauth.algorithms");
    publish(DISCOVERY, "BASE", jwk(secret, "'kid':'a'"));
    assertThat(refusal(tokens("issuer=BASE", "algorithms=HS256"), token)).contains("not among");
  }

  @Test
  void keysFollowTheServerWithoutFloodingIt() throws Exception {
    PublicJsonWebKey next = OkpJwkGenerator.generateJwk("Ed25519");
    String claims = "'iss':'BASE','aud':'quorate','sub':'a'";
    String first = sign(HEADER, claims, key.getPrivateKey());
    String second = sign("{'alg':'EdDSA','kid':'two'}", claims, next.getPrivateKey());
    Tokens tokens = tokens("issuer=BASE", "keys=BASE/keys");
    publish(DISCOVERY, "BASE", jwk(key, "'kid':'one'"));
    assertThat(logIn(tokens, first + "\n").isToken()).isTrue();

    publish(DISCOVERY, "BASE", jwk(key, "'kid':'one'"), jwk(next, "'kid':'two'"));
    assertThat(refusal(tokens, second)).contains("its key is not among");
    assertThat(requests).hasValue(1);
    nowNs += TimeUnit.SECONDS.toNanos(2);
    assertThat(logIn(tokens, second).isToken()).as("a new key").isTrue();

    pages.clear();
    nowNs += TimeUnit.MINUTES.toNanos(1);
    assertThat(logIn(tokens, first).isToken()).as("while the server is down").isTrue();
    awaitDownload(tokens);

    publish(DISCOVERY, "BASE", jwk(next, "'kid':'two'"));
    nowNs += TimeUnit.MINUTES.toNanos(1);
    awaitDownload(tokens);
    assertThat(refusal(tokens, first)).contains("its key is not among");
  }

  @Test
  void theLogTellsWhatIsWrongWithTheServer() throws Exception {
    String token = sign(HEADER, "'iss':'BASE','aud':'other','sub':'a'", key.getPrivateKey());
    assertThat(refusal(tokens("issuer=BASE", "ca="), token)).contains("authority (oauth.ca)");
    assertThat(refusal(tokens("issuer=BASE"), token)).endsWith("status 200, got 404");
    pages.put(DISCOVERY, "<html>");
    assertThat(refusal(tokens("issuer=BASE"), token)).contains("expected a discovery document");
    pages.put(DISCOVERY, "{'jwks_uri':'http://127.0.0.1/keys'}");
    assertThat(refusal(tokens("issuer=BASE"), token)).contains("expected an https URL");
    publish(DISCOVERY, "BASE", jwk(key, "'kid':'one'"));
    assertThat(refusal(tokens("issuer=BASE", "keys=BASE" + DISCOVERY), token))
        .contains("expected a JSON Web Key Set");
    assertThat(refusal(tokens("issuer=BASE"), token)).endsWith("(oauth.audience), but other");
    assertThat(logIn(tokens("issuer=BASE", "verify-audience=false"), token).isToken()).isTrue();
  }

  @Test
  void wrongSettingsAreNamed() {
    Map.of(
            "keys=http://127.0.0.1/keys", "oauth.keys: expected an https URL",
            "issuer=shop", "oauth.keys is not set",
            "keys=absent", "cannot read oauth.keys absent: no such file",
            "signing-keys=a=absent", "cannot read oauth.signing-keys absent: no such file",
            "ca=absent", "cannot read oauth.ca absent: no such file")
        .forEach(
            (setting, message) ->
                assertThatThrownBy(() -> tokens("issuer=BASE", setting))
                    .hasMessageStartingWith(message));
    assertThatThrownBy(() -> Tokens.of(settings("required=true")))
        .hasMessageStartingWith("oauth.required needs oauth.issuer");
  }

  private Login logIn(Tokens tokens, String token) {
    return tokens.login(new LoginRequest("", token, "a"), catalog).join();
  }

  private String withUnknownKey() throws Exception {
    return sign("{'alg':'RS256','kid':'unknown'}", "'sub':'a'", otherKey.getPrivateKey());
  }

  /** Only a token with an unknown key waits for all of it. */
  private void awaitDownload(Tokens tokens) throws Exception {
    assertThat(refusal(tokens, withUnknownKey())).contains("its key is not among");
  }

  @Test
  void aKnownKeyDoesNotWaitForAnIssuerThatHangs() throws Exception {
    String token = sign(HEADER, "'iss':'BASE','aud':'quorate','sub':'a'", key.getPrivateKey());
    Tokens tokens = tokens("issuer=BASE", "keys=BASE/keys");
    publish(DISCOVERY, "BASE", jwk(key, "'kid':'one'"));
    assertThat(logIn(tokens, token).isToken()).isTrue();
    answers = new CompletableFuture<>();
    nowNs += TimeUnit.MINUTES.toNanos(2);
    CompletableFuture<Login> unknown =
        tokens.login(new LoginRequest("", withUnknownKey(), "a"), catalog);
    assertThat(logIn(tokens, token).isToken()).isTrue();
    assertThat(unknown).isNotDone();
    Progress issuer = tokens.questions().values().iterator().next();
    assertThat(issuer.mark(0)).isNotEqualTo(Progress.IDLE);
    answers.complete(true);
    assertThat(unknown.join()).isEqualTo(Login.REFUSED);
    assertThat(issuer.mark(0)).isEqualTo(Progress.IDLE);
  }

  @Test
  void aRefusedSignOnHasTheCodeOfEntraId() throws Exception {
    pages.put(DISCOVERY, "{'authorization_endpoint':'BASE/login','token_endpoint':'BASE/token'}");
    pages.put(
        "/token",
        "{'error':'invalid_request','error_description':'a token','error_codes':[9002327]}");
    SignOn signOn =
        Objects.requireNonNull(OpenIdClient.of(settings("issuer=BASE", "client-id=console")));
    assertThatThrownBy(signOn.redeem(base, "code", "verifier")::join)
        .hasMessageContaining("(AADSTS9002327); register the console for the platform Web")
        .hasMessageNotContaining("a token");
  }
}
