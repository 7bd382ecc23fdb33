package io.quorate.raftqueue.cluster.login;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jose4j.http.Get;
import org.jose4j.http.Response;
import org.jose4j.http.SimpleGet;
import org.jose4j.http.SimpleResponse;
import org.jose4j.jwk.HttpsJwks;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.keys.resolvers.HttpsJwksVerificationKeyResolver;
import org.jose4j.keys.resolvers.JwksVerificationKeyResolver;
import org.jose4j.keys.resolvers.VerificationKeyResolver;
import org.jose4j.lang.JoseException;
import org.jose4j.lang.UnresolvableKeyException;

/** The current public keys of the issuer of tokens: a key that was taken out stops working. */
final class TokenKeys {

  private static final int MAX_BYTES = 1 << 20;
  private static final int DOWNLOAD_TIMEOUT_MS = 2_000;
  private static final long MAX_AGE_SECONDS = 60;

  /** After a failed download. */
  private static final long PAUSE_NS = TimeUnit.SECONDS.toNanos(10);

  private TokenKeys() {}

  /**
   * The keys at an https URL or in a file.
   *
   * @throws IOException if the file cannot be read now
   */
  static VerificationKeyResolver at(String location) throws IOException {
    if (!location.startsWith("https://")) {
      return inFile(Path.of(location));
    }
    Get get = new Get();
    get.setResponseBodySizeLimit(MAX_BYTES);
    get.setRetries(0);
    get.setConnectTimeout(DOWNLOAD_TIMEOUT_MS);
    get.setReadTimeout(DOWNLOAD_TIMEOUT_MS);
    return new HttpsJwksVerificationKeyResolver(download(location, get, MAX_AGE_SECONDS));
  }

  /**
   * Reads the file for each token, which costs less than the check of the signature. While the file
   * is missing or damaged no token is accepted: it may have been removed to revoke its keys.
   */
  private static VerificationKeyResolver inFile(Path file) throws IOException {
    read(file);
    return (token, nesting) -> {
      try {
        return new JwksVerificationKeyResolver(read(file)).resolveKey(token, nesting);
      } catch (IOException e) {
        throw new UnresolvableKeyException("no keys", e);
      }
    };
  }

  private static List<JsonWebKey> read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      String json = new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
      return new JsonWebKeySet(json).getJsonWebKeys();
    } catch (IOException | JoseException | ClassCastException e) {
      throw new IOException("cannot read oauth.keys " + file + ": " + e, e);
    }
  }

  /**
   * Keeps the last good keys while the server of the keys is down. Unknown keys cause at most one
   * download a minute.
   *
   * @param maxAgeSeconds after which the keys are downloaded again, whatever their server permits
   */
  static HttpsJwks download(String url, SimpleGet get, long maxAgeSeconds) {
    AtomicLong nextAttempt = new AtomicLong(System.nanoTime());
    HttpsJwks keys = new HttpsJwks(url);
    keys.setSimpleHttpGet(
        location -> {
          long now = System.nanoTime();
          if (now - nextAttempt.get() < 0) {
            throw new IOException("the last download of keys failed");
          }
          nextAttempt.set(now + PAUSE_NS);
          SimpleResponse response = get.get(location);
          nextAttempt.set(now);
          // without its headers: servers let keys be cached for days
          return new Response(
              response.getStatusCode(), response.getStatusMessage(), Map.of(), response.getBody());
        });
    keys.setDefaultCacheDuration(maxAgeSeconds);
    keys.setRefreshReprieveThreshold(TimeUnit.SECONDS.toMillis(maxAgeSeconds));
    keys.setRetainCacheOnErrorDuration(maxAgeSeconds); // until the next attempt
    return keys;
  }
}
