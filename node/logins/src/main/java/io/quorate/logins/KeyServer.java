package io.quorate.logins;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.Progress;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jose4j.json.JsonUtil;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys that the issuer publishes: at the URL {@code oauth.keys}, or at the one that its
 * discovery document has. Keeps the last good keys while the server is down. Thread-safe.
 */
final class KeyServer {

  private static final Logger LOG = LoggerFactory.getLogger(KeyServer.class);

  /** Whatever the server permits: servers let keys be cached for days. */
  private static final long MAX_AGE_NS = TimeUnit.MINUTES.toNanos(1);

  /** Anyone can send tokens with unknown keys, and must not flood the server in that way. */
  private static final long PAUSE_NS = TimeUnit.SECONDS.toNanos(2);

  private static final long PAUSE_AFTER_FAILURE_NS = TimeUnit.SECONDS.toNanos(10);

  /** How long a token with a known key waits to learn that the key was withdrawn. */
  private static final long PATIENCE_MS = 500;

  private final URI url;
  private final boolean isDiscovery;
  private final IssuerHttps https;
  private final LongSupplier clock;
  private final ServerProgress progress = new ServerProgress();

  private @Nullable List<JsonWebKey> keys;
  private @Nullable IOException failure;
  private CompletableFuture<Boolean> download = completedFuture(true);

  /** The download, or the end of the patience with it. */
  private CompletableFuture<Boolean> briefly = download;

  private long staleAtNs;
  private long nextAttemptNs;
  private volatile @Nullable String issuer;

  /**
   * Downloads nothing yet: a node must start while the issuer is down.
   *
   * @throws IOException if a setting cannot be used
   */
  KeyServer(SettingValues settings, LongSupplier clock) throws IOException {
    String given = settings.get(TokenSettings.KEYS);
    this.isDiscovery = given.isEmpty();
    this.url =
        isDiscovery
            ? IssuerHttps.findDiscoveryUrl(
                settings, "oauth.keys is not set, so the keys are found through oauth.issuer")
            : IssuerHttps.parseUrl(given, "oauth.keys");
    this.https = new IssuerHttps(settings);
    this.clock = clock;
    this.nextAttemptNs = clock.getAsLong();
  }

  /** What the discovery document calls the issuer; null without one. */
  @Nullable String issuer() {
    return issuer;
  }

  /**
   * Completes when {@link #keys} are fit for a token. A download has a thread of its own.
   *
   * @param id of the key that is needed; null if the token does not tell
   */
  synchronized CompletableFuture<Boolean> prepare(@Nullable String id) {
    long now = clock.getAsLong();
    boolean isKnown =
        keys != null && (id == null || keys.stream().anyMatch(key -> id.equals(key.getKeyId())));
    if (isKnown && now - staleAtNs < 0) {
      return completedFuture(true);
    }
    if (download.isDone() && now - nextAttemptNs >= 0) {
      progress.onAsked();
      download =
          CompletableFuture.runAsync(
                  this::refresh, task -> DaemonThreads.of(task, "token-keys").start())
              .thenApply(done -> true)
              .completeOnTimeout(true, 4L * IssuerHttps.TIMEOUT_MS, TimeUnit.MILLISECONDS);
      briefly = download.copy().completeOnTimeout(true, PATIENCE_MS, TimeUnit.MILLISECONDS);
    }
    return isKnown ? briefly : download;
  }

  /** The keys of the last download that has succeeded. */
  synchronized List<JsonWebKey> keys() throws IOException {
    if (keys == null) {
      throw new IOException(
          failure == null ? "their download has not ended" : failure.getMessage(), failure);
    }
    return keys;
  }

  private void refresh() {
    boolean isAnswered = false;
    try {
      onDownloaded(download(isDiscovery ? discover() : url));
      isAnswered = true;
    } catch (IOException e) {
      onFailed(e);
    } finally {
      progress.onEnded(isAnswered);
    }
  }

  private synchronized void onDownloaded(List<JsonWebKey> current) {
    keys = current;
    staleAtNs = clock.getAsLong() + MAX_AGE_NS;
    nextAttemptNs = clock.getAsLong() + PAUSE_NS;
  }

  private synchronized void onFailed(IOException cause) {
    failure = cause;
    staleAtNs = clock.getAsLong() + MAX_AGE_NS;
    nextAttemptNs = clock.getAsLong() + PAUSE_AFTER_FAILURE_NS;
    if (keys != null) {
      LOG.warn("keeping the old keys of tokens: {}", cause.getMessage());
    }
  }

  private URI discover() throws IOException {
    String problem = url + ": expected a discovery document in JSON, with a jwks_uri";
    Map<String, Object> document;
    try {
      document = JsonUtil.parseJson(https.get(url));
    } catch (JoseException | ClassCastException e) {
      throw new IOException(problem, e);
    }
    if (!(document.get("jwks_uri") instanceof String location)) {
      throw new IOException(problem);
    }
    issuer = document.get("issuer") instanceof String name ? name : null;
    return IssuerHttps.parseUrl(location, "the jwks_uri of " + url);
  }

  private List<JsonWebKey> download(URI location) throws IOException {
    try {
      // a secret key that anyone can download proves nothing
      return new JsonWebKeySet(https.get(location))
          .getJsonWebKeys().stream().filter(PublicJsonWebKey.class::isInstance).toList();
    } catch (JoseException | ClassCastException e) {
      throw new IOException(location + ": expected a JSON Web Key Set, with a list \"keys\"", e);
    }
  }

  Progress progress() {
    return progress;
  }
}
