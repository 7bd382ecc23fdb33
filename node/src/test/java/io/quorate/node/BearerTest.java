package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.node.config.Configuration;
import io.quorate.raftqueue.system.FreePort;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.keys.EllipticCurves;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The HTTP API with a token in the header Authorization, on a node that takes only tokens. */
@Tag("logins")
@Timeout(120)
class BearerTest {

  @TempDir static Path directory;
  private static PublicJsonWebKey key;
  private static NodeAssembly node;

  @BeforeAll
  static void start() throws Exception {
    key = EcJwkGenerator.generateJwk(EllipticCurves.P256);
    Path keys = Files.writeString(directory.resolve("keys"), new JsonWebKeySet(key).toJson());
    node =
        NodeAssembly.start(
            Configuration.load(
                null,
                Map.of(),
                Map.of(
                    "data.dir", directory.resolve("data").toString(),
                    "raft.port", Integer.toString(FreePort.reserve()),
                    "amqp.port", "0",
                    "admin.port", "0",
                    "http.port", "0",
                    "api.port", "0",
                    "oauth.issuer", "shop",
                    "oauth.required", "true",
                    "oauth.keys", keys.toString())),
            new CompletableFuture<>());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static String token(int minutes, String scopes) throws Exception {
    JwtClaims claims = new JwtClaims();
    claims.setIssuer("shop");
    claims.setAudience("quorate");
    claims.setSubject("alice");
    claims.setExpirationTimeMinutesInTheFuture(minutes);
    claims.setClaim("scope", scopes);
    claims.setClaim("groups", "a-group-of-the-company ".repeat(400)); // beyond 8 KiB
    JsonWebSignature token = new JsonWebSignature();
    token.setPayload(claims.toJson());
    token.setKey(key.getPrivateKey());
    token.setAlgorithmHeaderValue("ES256");
    return token.getCompactSerialization();
  }

  private static HttpResponse<String> call(String method, String path, String authorization)
      throws Exception {
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.apiPort() + "/api" + path))
                .method(
                    method, HttpRequest.BodyPublishers.ofString(method.equals("PUT") ? "{}" : ""))
                .header("Content-Type", "application/json")
                .header("Authorization", authorization)
                .build(),
            HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void theScopesAreTheRights() throws Exception {
    String token = token(10, "quorate.tag:management quorate.configure:%2F/own-*");
    assertThat(call("GET", "/whoami", "Bearer " + token).body()).contains("alice", "management");
    assertThat(call("PUT", "/queues/%2F/own-1", "bearer " + token).statusCode()).isEqualTo(201);
    assertThat(call("GET", "/queues", "Bearer " + token).body()).contains("own-1");
    assertThat(call("PUT", "/queues/%2F/other", "Bearer " + token).statusCode()).isIn(401, 403);
    assertThat(call("GET", "/users", "Bearer " + token).statusCode()).isIn(401, 403);
  }

  @Test
  void otherCredentialsAreRefused() throws Exception {
    String expired = token(-1, "quorate.tag:administrator");
    String guest = "Basic Z3Vlc3Q6Z3Vlc3Q=";
    for (String header : new String[] {"Bearer " + expired, "Bearer guest", "Bearer", guest}) {
      HttpResponse<String> answer = call("GET", "/whoami", header);
      assertThat(answer.statusCode()).isEqualTo(401);
      assertThat(answer.body()).doesNotContain(expired);
    }
  }
}
