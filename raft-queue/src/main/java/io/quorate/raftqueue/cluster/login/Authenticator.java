package io.quorate.raftqueue.cluster.login;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.login.CheckCache;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.LoginBackends;
import io.quorate.raftqueue.api.login.LoginRequest;
import io.quorate.raftqueue.api.login.Turns;
import io.quorate.raftqueue.api.rights.PasswordHash;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks passwords. Correct ones are remembered, as salted digests in memory: a thousand
 * connections of one user cost one slow check, and wait for none. Slow checks take {@link Turns}.
 * Thread-safe.
 */
public final class Authenticator {

  /** Of each refusal: it tells neither whether the user exists nor how long the check took. */
  private static final long REFUSAL_MS = 1_000;

  /** Checked for users that do not exist. */
  private static final PasswordHash NO_USER = PasswordHash.ofNoPassword();

  private final LoginBackends backends;
  private volatile Consumer<CompletableFuture<?>> onSlowCheck = check -> {};
  private final Turns turns = new Turns("password-check", Turns.PROCESSORS);
  private final CheckCache<Boolean> checks = new CheckCache<>(Long.MAX_VALUE, isRight -> isRight);

  public Authenticator(LoginBackends backends) {
    this.backends = backends;
  }

  /** Tells of each slow check of a password. Unlike a whole login, it waits for no other server. */
  public void onSlowCheck(Consumer<CompletableFuture<?>> listener) {
    onSlowCheck = listener;
  }

  /** See {@link io.quorate.raftqueue.api.Broker#authenticate}. */
  public CompletableFuture<Login> login(LoginRequest request, Catalog catalog) {
    long earliestRefusalNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(REFUSAL_MS);
    return backends
        .login(request, catalog, () -> check(catalog, request))
        .thenCompose(
            login ->
                login.user() != null
                    ? completedFuture(login)
                    : new CompletableFuture<Login>()
                        .completeOnTimeout(
                            login, earliestRefusalNs - System.nanoTime(), TimeUnit.NANOSECONDS));
  }

  private CompletableFuture<Login> check(Catalog catalog, LoginRequest request) {
    String name = request.user();
    UserDefinition user = catalog.user(name);
    PasswordHash own = user == null ? null : user.password();
    PasswordHash hash = own == null ? NO_USER : own;
    List<String> subject =
        List.of(
            request.user(),
            request.password(),
            hash.algorithm() + " " + hash.iterations(),
            hash.salt().toString(StandardCharsets.ISO_8859_1),
            hash.hash().toString(StandardCharsets.ISO_8859_1));
    return checks
        .find(
            subject,
            () -> {
              CompletableFuture<Boolean> slow =
                  turns.submit(
                      request.network(), () -> matches(hash, request.password()) && own != null);
              onSlowCheck.accept(slow);
              return slow;
            },
            () -> hasPassword(catalog.user(name), hash))
        .thenApply(isRight -> isRight ? new Login(user, Login.NEVER) : Login.REFUSED);
  }

  private static boolean matches(PasswordHash hash, String password) {
    boolean isRight = hash.matches(password);
    if (!isRight && hash.algorithm() != PasswordHash.Algorithm.PBKDF2) {
      NO_USER.matches(password); // the time must not tell the algorithm
    }
    return isRight;
  }

  private static boolean hasPassword(@Nullable UserDefinition user, PasswordHash hash) {
    return user != null && hash.equals(user.password());
  }
}
