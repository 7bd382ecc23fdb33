package io.quorate.logins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.settings.SettingValues;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.RsaJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.keys.HmacKey;
import org.jose4j.lang.JoseException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("logins")
class TokensTest {

  @TempDir Path directory;
  private final LocalCatalog catalog = new LocalCatalog(queue -> {});
  // made once: each takes up to a second
  private static RsaJsonWebKey key;
  private static RsaJsonWebKey otherKey;

  private Tokens tokens;

  @BeforeAll
  static void makeKeys() throws JoseException {
    key = RsaJwkGenerator.generateJwk(2048);
    key.setKeyId("one");
    otherKey = RsaJwkGenerator.generateJwk(2048);
  }

  @BeforeEach
  void start() throws Exception {
    catalog.apply(1, List.of(new CatalogChange.PutVhost(new VhostDefinition("a/b", Map.of()))));

    Path keys = directory.resolve("keys.json");
    Files.writeString(
        keys, new JsonWebKeySet(key).toJson(JsonWebKey.OutputControlLevel.PUBLIC_ONLY));
    tokens =
        Tokens.of(
            SettingValues.DEFAULTS
                .with(TokenSettings.ISSUER, "https://issuer")
                .with(TokenSettings.AUDIENCE, "rabbitmq")
                .with(TokenSettings.KEYS, keys.toString()));
  }

  private static RsaJsonWebKey newKey(String id) {
    RsaJsonWebKey named = new RsaJsonWebKey(otherKey.getRsaPublicKey());
    named.setPrivateKey(otherKey.getPrivateKey());
    named.setKeyId(id);
    return named;
  }

  private static JwtClaims claims(String... scopes) {
    JwtClaims claims = new JwtClaims();
    claims.setIssuer("https://issuer");
    claims.setAudience("rabbitmq");
    claims.setSubject("alice");
    claims.setExpirationTimeMinutesInTheFuture(10);
    claims.setStringListClaim("scope", scopes);
    return claims;
  }

  private String signed(JwtClaims claims) throws JoseException {
    return signed(claims, key);
  }

  private static String signed(JwtClaims claims, RsaJsonWebKey key) throws JoseException {
    JsonWebSignature token = new JsonWebSignature();
    token.setPayload(claims.toJson());
    token.setKey(key.getPrivateKey());
    token.setKeyIdHeaderValue(key.getKeyId());
    token.setAlgorithmHeaderValue(AlgorithmIdentifiers.RSA_USING_SHA256);
    return token.getCompactSerialization();
  }

  private Access access(String vhost, String... scopes) throws JoseException {
    Login login = tokens.login(signed(claims(scopes)), catalog);
    assertThat(login.isToken()).isTrue();
    return Access.of(catalog, login.user(), vhost);
  }

  @Test
  void scopesArePermissions() throws Exception {
    Access access =
        access(
            "/",
            "rabbitmq.read:%2F/orders*",
            "rabbitmq.write:*/amq.topic/shop.*",
            "rabbitmq.tag:monitoring",
            "other.configure:*/*");
    access.readQueue("orders.new");
    access.publish("amq.topic");
    access.publish("amq.topic", () -> List.of("shop.a"));
    assertRefused(() -> access.readQueue("new.orders"));
    assertRefused(() -> access.publish("amq.fanout"));
    assertRefused(() -> access.publish("amq.topic", () -> List.of("other.a")));
    assertRefused(() -> access.declareQueue("orders.new", Map.of()));
    assertThat(
            Objects.requireNonNull(tokens.login(signed(claims("rabbitmq.tag:x")), catalog).user())
                .tags())
        .containsExactly("x");
  }

  @Test
  void aTopicExchangeNeedsTheThirdPart() throws Exception {
    Access access = access("a/b", "rabbitmq.write:a%2Fb/*", "rabbitmq.read:a%2Fb/*/*");
    access.publish("amq.topic");
    assertRefused(() -> access.publish("amq.topic", () -> List.of("a")));
    access.publish("amq.fanout", () -> List.of("a"));
    assertThat(access("/", "rabbitmq.write:a%2Fb/*")).isNull();
  }

  @Test
  void scopesOfAnotherFormGrantNothing() throws Exception {
    for (String scope :
        List.of(
            "configure:*",
            "foo:*/*",
            "foo:*",
            "read:*/*/*/*",
            "*/*",
            ":*/*",
            "read:%/*",
            "read:*/{sub")) {
      assertThat(access("/", "rabbitmq." + scope)).as(scope).isNull();
    }
  }

  @Test
  void partsAreDecodedAfterTheyAreSplitAtStars() throws Exception {
    Access access =
        access(
            "/",
            "rabbitmq.read:*/a%2A",
            "rabbitmq.read:*/b+c%2Bd",
            "rabbitmq.read:*/100%",
            "rabbitmq.read:*/e*f",
            "rabbitmq.write:*/amq.topic/%7Busername%7D");
    assertThat((Predicate<String>) access::mayReadQueue)
        .accepts("a*", "b c+d", "ef", "e\nf")
        .rejects("abc", "a*\n", "b+c+d", "100%", "");
    access.publish("amq.topic", () -> List.of("{username}"));
    assertRefused(() -> access.publish("amq.topic", () -> List.of("alice")));
  }

  @Test
  void variablesStandForClaimsAndTheVirtualHost() throws Exception {
    JwtClaims claims =
        claims(
            "rabbitmq.read:*/u-{sub}-*",
            "rabbitmq.read:*/{vhost}.{team}",
            "rabbitmq.read:*/{absent}",
            "rabbitmq.write:*/amq.topic/{sub}.*");
    claims.setStringClaim("team", "*");
    Access access = Access.of(catalog, tokens.login(signed(claims), catalog).user(), "a/b");
    assertThat((Predicate<String>) access::mayReadQueue)
        .accepts("u-alice-1", "a/b.*", "absent")
        .rejects("u-bob-1", "u-{sub}-1", "a/b.other");
    access.publish("amq.topic", () -> List.of("alice.news"));
    assertRefused(() -> access.publish("amq.topic", () -> List.of("bob.news")));
  }

  private static String json(RsaJsonWebKey key) {
    return new JsonWebKeySet(key).toJson(JsonWebKey.OutputControlLevel.PUBLIC_ONLY);
  }

  @Test
  void theKeysAreThoseThatTheFileHasNow() throws Exception {
    RsaJsonWebKey next = newKey("two");
    Path file = directory.resolve("keys.json");
    assertThat(tokens.login(signed(claims()), catalog).isToken()).isTrue();
    Files.writeString(file, json(next));
    assertThat(refusal(signed(claims()))).contains("its key is not among those of oauth.keys");
    assertThat(tokens.login(signed(claims(), next), catalog).isToken()).isTrue();
    Files.writeString(file, "{");
    assertThat(refusal(signed(claims(), next))).contains("cannot read oauth.keys");
    Files.delete(file);
    assertThat(refusal(signed(claims(), next))).contains("cannot read oauth.keys");
  }

  @Test
  void theLogTellsWhyATokenWasRefused() throws Exception {
    Map<String, Consumer<JwtClaims>> defects =
        Map.of(
            "it has expired",
            claims -> claims.setExpirationTimeMinutesInTheFuture(-5),
            "its audience is not 'rabbitmq'",
            claims -> claims.setAudience("other"),
            "its issuer is not 'https://issuer'",
            claims -> claims.setIssuer("other"));
    for (Map.Entry<String, Consumer<JwtClaims>> defect : defects.entrySet()) {
      JwtClaims claims = claims();
      defect.getValue().accept(claims);
      assertThat(refusal(signed(claims))).contains(defect.getKey());
    }
    assertThat(refusal(signed(claims(), newKey("one")))).contains("its signature is wrong");
  }

  /** The line that the log gets for a refused token. It never has the token. */
  private String refusal(String token) {
    Logger logger = (Logger) LoggerFactory.getLogger(Tokens.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      assertThat(tokens.login(token, catalog)).isEqualTo(Login.REFUSED);
    } finally {
      logger.detachAppender(log);
    }
    assertThat(log.list).hasSize(1);
    String line = log.list.get(0).getFormattedMessage();
    assertThat(line).doesNotContain(token.split("\\.", -1));
    return line;
  }

  private static void assertRefused(Runnable operation) {
    assertThatThrownBy(operation::run).isInstanceOf(RefusedException.class);
  }

  @Test
  void badTokensAreRefused() throws Exception {
    for (Consumer<JwtClaims> defect :
        List.<Consumer<JwtClaims>>of(
            claims -> claims.setIssuer("https://other"),
            claims -> claims.unsetClaim("iss"),
            claims -> claims.setAudience("other"),
            claims -> claims.unsetClaim("aud"),
            claims -> claims.setExpirationTimeMinutesInTheFuture(-5),
            claims -> claims.setExpirationTimeMinutesInTheFuture(-0.1f),
            claims -> claims.unsetClaim("exp"),
            claims -> claims.setStringClaim("exp", "9999999999"),
            claims -> claims.unsetClaim("sub"))) {
      JwtClaims claims = claims("rabbitmq.read:*/*");
      defect.accept(claims);
      assertThat(tokens.login(signed(claims), catalog))
          .as(claims.toJson())
          .isEqualTo(Login.REFUSED);
    }
    JwtClaims good = claims("rabbitmq.read:*/*");
    assertThat(tokens.login(signed(good, newKey("one")), catalog)).isEqualTo(Login.REFUSED);
    assertThat(tokens.login(signed(good, newKey("two")), catalog)).isEqualTo(Login.REFUSED);

    JsonWebSignature unsigned = new JsonWebSignature();
    unsigned.setPayload(good.toJson());
    unsigned.setAlgorithmConstraints(AlgorithmConstraints.NO_CONSTRAINTS);
    unsigned.setAlgorithmHeaderValue(AlgorithmIdentifiers.NONE);
    assertThat(tokens.login(unsigned.getCompactSerialization(), catalog)).isEqualTo(Login.REFUSED);

    JsonWebSignature symmetric = new JsonWebSignature(); // with the public key as the secret
    symmetric.setPayload(good.toJson());
    symmetric.setKeyIdHeaderValue("one");
    symmetric.setKey(new HmacKey(key.getPublicKey().getEncoded()));
    symmetric.setAlgorithmHeaderValue(AlgorithmIdentifiers.HMAC_SHA256);
    assertThat(tokens.login(symmetric.getCompactSerialization(), catalog)).isEqualTo(Login.REFUSED);
    assertThat(tokens.login("eyJ.not.a-token", catalog)).isEqualTo(Login.REFUSED);
  }

  @Test
  void scopesCoverATopicExchangeThatIsDeclaredLater() throws Exception {
    Access access =
        access(
            "/",
            "rabbitmq.write:*/shop.*/order.*",
            "rabbitmq.write:*/news/*",
            "rabbitmq.read:*/shop.*/*");
    catalog.apply(
        2,
        List.of(
            new CatalogChange.DeclareExchange(
                new ExchangeDefinition(
                    "/", "shop.events", "topic", true, false, false, Map.of()))));
    access.subscribe("shop.events", "#");
    access.publish("shop.events", () -> List.of("order.new"));
    assertRefused(() -> access.publish("shop.events", () -> List.of("order.new", "bill.new")));
  }
}
