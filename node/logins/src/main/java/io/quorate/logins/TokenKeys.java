package io.quorate.logins;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.system.TextFile;
import io.quorate.raftqueue.thread.Progress;
import io.quorate.raftqueue.tls.KeyFile;
import java.io.IOException;
import java.nio.file.Path;
import java.security.Key;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jose4j.json.JsonUtil;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.Use;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwx.JsonWebStructure;
import org.jose4j.keys.resolvers.VerificationKeyResolver;
import org.jose4j.lang.JoseException;
import org.jose4j.lang.UnresolvableKeyException;
import org.jspecify.annotations.Nullable;

/**
 * The current keys of the issuer of tokens: a key that was taken out stops working.
 *
 * <p>Files are read for each token, which costs less than the check of the signature. While a file
 * is missing or damaged its tokens are refused: it may have been removed to revoke its keys.
 */
final class TokenKeys implements VerificationKeyResolver {

  private final Map<String, Path> filesById;
  private final @Nullable Path file;
  private final @Nullable KeyServer server;

  /**
   * Reads the files once, to check them.
   *
   * @throws IOException if a setting cannot be used; the message names it
   */
  TokenKeys(SettingValues settings, LongSupplier clock) throws IOException {
    String location = settings.get(TokenSettings.KEYS);
    this.filesById = settings.get(TokenSettings.SIGNING_KEYS);
    boolean isUrl = location.matches("(?i)https?://.*");
    boolean isDiscovered =
        location.isEmpty()
            && (filesById.isEmpty() || settings.get(TokenSettings.ISSUER).startsWith("https://"));
    this.server = isUrl || isDiscovered ? new KeyServer(settings, clock) : null;
    this.file = isUrl || location.isEmpty() ? null : Path.of(location);
    readFiles(null);
  }

  /** What the discovery document calls the issuer; null without one. */
  @Nullable String discoveredIssuer() {
    return server == null ? null : server.issuer();
  }

  /** Completes when the key of a token is there, or will not come. */
  CompletableFuture<Boolean> prepare(String token) {
    if (server == null) {
      return completedFuture(true);
    }
    try {
      JsonWebSignature parsed = new JsonWebSignature();
      parsed.setCompactSerialization(token.strip());
      String id = parsed.getKeyIdHeaderValue();
      return select(readFiles(id), id, parsed.getKeyType()).isEmpty()
          ? server.prepare(id)
          : completedFuture(true);
    } catch (IOException | JoseException | RuntimeException e) {
      return completedFuture(true); // the check of the token fails in the same way, and says why
    }
  }

  @Override
  public Key resolveKey(JsonWebSignature token, List<JsonWebStructure> nesting)
      throws UnresolvableKeyException {
    List<Key> candidates;
    try {
      String id = token.getKeyIdHeaderValue();
      String type = token.getKeyType();
      candidates = select(readFiles(id), id, type);
      if (candidates.isEmpty() && server != null) {
        candidates = select(server.keys(), id, type);
      }
    } catch (IOException | JoseException e) {
      throw new UnresolvableKeyException("no keys", e);
    }
    if (candidates.isEmpty()) {
      throw new UnresolvableKeyException("unknown key");
    }
    // without names there can be several, as during a rotation
    return candidates.stream()
        .skip(1)
        .filter(key -> isSignedWith(key, token))
        .findFirst()
        .orElse(candidates.get(0));
  }

  /** Not by {@code alg}, which Entra ID leaves out. Keycloak lists keys for encryption too. */
  private static List<Key> select(List<JsonWebKey> keys, @Nullable String id, String type) {
    return keys.stream()
        .filter(key -> id == null || key.getKeyId() == null || id.equals(key.getKeyId()))
        .filter(key -> key.getKeyType().equals(type))
        .filter(key -> key.getUse() == null || key.getUse().equals(Use.SIGNATURE))
        .filter(key -> key.getKeyOps() == null || key.getKeyOps().contains("verify"))
        .map(JsonWebKey::getKey)
        .toList();
  }

  private static boolean isSignedWith(Key key, JsonWebSignature token) {
    token.setKey(key);
    try {
      return token.verifySignature();
    } catch (JoseException e) {
      return false; // a key of another size or curve
    }
  }

  /**
   * @param id of the key that is needed; null for all
   */
  private List<JsonWebKey> readFiles(@Nullable String id) throws IOException {
    List<JsonWebKey> all = new ArrayList<>(file == null ? List.of() : read(file, "oauth.keys"));
    for (Map.Entry<String, Path> named : filesById.entrySet()) {
      if (id == null || id.equals(named.getKey())) {
        for (JsonWebKey key : read(named.getValue(), "oauth.signing-keys")) {
          key.setKeyId(named.getKey());
          all.add(key);
        }
      }
    }
    return all;
  }

  private static List<JsonWebKey> read(Path file, String setting) throws IOException {
    try {
      String text = TextFile.read(file);
      if (text.strip().startsWith("{") || !text.contains("-----BEGIN")) {
        return JsonUtil.parseJson(text).containsKey("kty")
            ? List.of(JsonWebKey.Factory.newJwk(text))
            : new JsonWebKeySet(text).getJsonWebKeys();
      }
      List<JsonWebKey> keys = new ArrayList<>();
      for (PublicKey key : KeyFile.read(file).publicKeys()) {
        keys.add(JsonWebKey.Factory.newJwk(key));
      }
      return keys;
    } catch (IOException e) {
      throw new IOException("cannot read %s %s".formatted(setting, e.getMessage()), e);
    } catch (JoseException | ClassCastException e) {
      throw new IOException(
          "cannot read %s %s: expected a JSON Web Key Set, one such key, or a public key in PEM"
              .formatted(setting, file),
          e);
    }
  }

  Map<String, Progress> questions() {
    return server == null ? Map.of() : Map.of("requests for the keys of tokens", server.progress());
  }
}
