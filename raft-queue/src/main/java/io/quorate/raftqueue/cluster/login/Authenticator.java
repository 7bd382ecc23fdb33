package io.quorate.raftqueue.cluster.login;

import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.Login;
import io.quorate.raftqueue.api.PasswordHash;
import io.quorate.raftqueue.api.UserDefinition;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks passwords. Correct ones are remembered, as salted digests in memory: a thousand
 * connections of one user cost one slow check, and wait for none. Slow checks take {@link Turns}.
 * Thread-safe.
 */
public final class Authenticator {

  /** At most a quarter of the processors: a client that guesses must not slow down the others. */
  private static final int MAX_RUNNING =
      Math.max(1, Math.min(2, Runtime.getRuntime().availableProcessors() / 4));

  /** The least recently used password is forgotten first. */
  private static final int MAX_REMEMBERED = 10_000;

  /** Of each refusal: it tells neither whether the user exists nor how long the check took. */
  private static final long REFUSAL_MS = 1_000;

  /** Checked for users that do not exist. */
  private static final PasswordHash NO_USER = PasswordHash.ofNoPassword();

  private final @Nullable Tokens tokens;
  private final @Nullable Directory directory;

  private final Turns turns = new Turns("password-check", MAX_RUNNING);

  /** Apart, since a key server can keep them waiting. */
  private final ThreadPoolExecutor tokenThreads = threads("token-check");

  private final Map<PasswordHash, byte[]> remembered =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<PasswordHash, byte[]> eldest) {
          return size() > MAX_REMEMBERED;
        }
      };

  /**
   * @param tokens null if clients cannot log in with them
   * @param directory null without one
   */
  public Authenticator(@Nullable Tokens tokens, @Nullable Directory directory) {
    this.tokens = tokens;
    this.directory = directory;
  }

  /** They end when no check waits. */
  private static ThreadPoolExecutor threads(String name) {
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            MAX_RUNNING,
            MAX_RUNNING,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(Turns.MAX_WAITING),
            DaemonThreads.named(name));
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  /** See {@link io.quorate.raftqueue.api.Broker#authenticate}. */
  public CompletableFuture<Login> login(
      String user, String password, String address, Catalog catalog) {
    Tokens issuer = tokens;
    if (issuer != null && Login.isToken(password)) {
      try {
        return delayRefusal(
            CompletableFuture.supplyAsync(() -> issuer.login(password, catalog), tokenThreads));
      } catch (RejectedExecutionException e) {
        return CompletableFuture.failedFuture(Turns.busy());
      }
    }
    boolean needsToken = issuer != null && issuer.isRequired();
    UserDefinition named = catalog.user(user);
    if (!needsToken && directory != null && directory.isAskedFor(named)) {
      return delayRefusal(directory.login(user, password, address, catalog));
    }
    UserDefinition known =
        needsToken || (directory != null && directory.isRequired()) ? null : named;
    return check(known == null ? null : known.password(), password, address)
        .thenApply(isRight -> isRight ? new Login(known, Login.NEVER) : Login.REFUSED);
  }

  private static CompletableFuture<Login> delayRefusal(CompletableFuture<Login> checked) {
    CompletableFuture<Void> earliestRefusal = earliestRefusal();
    return checked.thenCompose(
        login ->
            login.user() == null
                ? earliestRefusal.thenApply(passed -> login)
                : CompletableFuture.completedFuture(login));
  }

  private static CompletableFuture<Void> earliestRefusal() {
    return CompletableFuture.runAsync(
        () -> {},
        CompletableFuture.delayedExecutor(REFUSAL_MS, TimeUnit.MILLISECONDS, Runnable::run));
  }

  /**
   * Checks a password.
   *
   * @param hash null if the user does not exist, or has no password
   */
  CompletableFuture<Boolean> check(@Nullable PasswordHash hash, String password, String address) {
    if (hash != null && isRemembered(hash, password)) {
      return CompletableFuture.completedFuture(true);
    }
    CompletableFuture<Void> earliestRefusal = earliestRefusal();
    CompletableFuture<Boolean> result =
        turns.submit(address, () -> matches(hash == null ? NO_USER : hash, password));
    return result.thenCompose(
        isRight ->
            isRight && hash != null
                ? CompletableFuture.completedFuture(true)
                : earliestRefusal.thenApply(passed -> false));
  }

  private boolean isRemembered(PasswordHash hash, String password) {
    byte[] digest = digest(hash, password);
    synchronized (remembered) {
      byte[] known = remembered.get(hash);
      return known != null && MessageDigest.isEqual(known, digest);
    }
  }

  private boolean matches(PasswordHash hash, String password) {
    boolean isRight = isRemembered(hash, password) || hash.matches(password);
    if (!isRight && hash.algorithm() != PasswordHash.Algorithm.PBKDF2) {
      NO_USER.matches(password); // the time must not tell the algorithm
    }
    if (isRight) {
      synchronized (remembered) {
        remembered.put(hash, digest(hash, password));
      }
    }
    return isRight;
  }

  private static byte[] digest(PasswordHash hash, String password) {
    try {
      MessageDigest sha = MessageDigest.getInstance("SHA-256");
      sha.update(hash.salt().asReadOnlyByteBuffer());
      return sha.digest(password.getBytes(StandardCharsets.UTF_8));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java has no SHA-256", e);
    }
  }
}
