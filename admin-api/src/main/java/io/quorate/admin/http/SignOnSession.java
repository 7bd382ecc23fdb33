package io.quorate.admin.http;

import io.quorate.admin.service.LoginRefusedException;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.SignOn;
import io.quorate.raftqueue.api.login.SignOn.Grant;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The tokens of a login at the provider. A call renews them when the access token is about to
 * expire. There is one renewal at a time: providers revoke a refresh token that is used twice.
 * Thread-safe.
 */
final class SignOnSession {

  /** A call waits for the renewal if its token could expire before the call is checked. */
  private static final long MARGIN_MS = 5_000;

  /** Between attempts while the provider is down. */
  private static final long PAUSE_MS = 2_000;

  private final SignOn provider;
  private final Broker broker;
  private Grant grant;
  private long expiresMs;
  private long renewAtMs;

  /** The last one. It has failed if the provider was not available. */
  private CompletableFuture<?> renewal = CompletableFuture.completedFuture(null);

  SignOnSession(SignOn provider, Broker broker, Grant grant) {
    this.provider = provider;
    this.broker = broker;
    this.grant = grant;
  }

  /** Checks the first access token. Fails with ACCESS_REFUSED. */
  synchronized CompletableFuture<UserDefinition> open() {
    return accept(grant);
  }

  private CompletableFuture<UserDefinition> accept(Grant given) {
    return broker
        .authenticate("", given.accessToken(), "")
        .thenApply(login -> onChecked(given, login));
  }

  private synchronized UserDefinition onChecked(Grant given, Login login) {
    UserDefinition user = login.user();
    if (user == null) {
      throw new RefusedException(
          RefusedException.Reason.ACCESS_REFUSED,
          "the provider's token was refused: the log of the node has the cause");
    }
    long now = System.currentTimeMillis();
    grant = given;
    expiresMs = login.expiresMs();
    renewAtMs = now + (expiresMs - now) / 2;
    return user;
  }

  /** The header {@code authorization}, which may have expired. */
  synchronized String credentials() {
    return "Bearer " + grant.accessToken();
  }

  synchronized @Nullable String logoutUrl() {
    return grant.logoutUrl();
  }

  /**
   * The header {@code authorization} for a call. Fails with {@link LoginRefusedException} if the
   * login has ended, and with UNAVAILABLE if the provider may still renew it.
   */
  synchronized CompletableFuture<String> findCredentials() {
    long now = System.currentTimeMillis();
    if (now >= renewAtMs && renewal.isDone() && grant.refreshToken() != null) {
      renewal = provider.refresh(grant).thenCompose(this::keep).whenComplete(this::onRenewed);
    }
    return now < expiresMs - MARGIN_MS
        ? CompletableFuture.completedFuture(credentials())
        : renewal.handle((user, failure) -> requireUnexpired(failure));
  }

  /** The old refresh token is used up, even if the new access token cannot be checked now. */
  private synchronized CompletableFuture<UserDefinition> keep(Grant renewed) {
    grant = new Grant(grant.accessToken(), renewed.refreshToken(), grant.logoutUrl());
    return accept(renewed);
  }

  private synchronized void onRenewed(@Nullable UserDefinition user, @Nullable Throwable failure) {
    if (failure != null && RefusedException.is(failure, RefusedException.Reason.ACCESS_REFUSED)) {
      grant = new Grant(grant.accessToken(), null, grant.logoutUrl());
    } else if (user == null) {
      renewAtMs = System.currentTimeMillis() + PAUSE_MS;
    }
  }

  private synchronized String requireUnexpired(@Nullable Throwable failure) {
    if (System.currentTimeMillis() < expiresMs) {
      return credentials();
    } else if (failure != null && grant.refreshToken() != null) {
      throw new RefusedException(
          RefusedException.Reason.UNAVAILABLE,
          "the provider of logins has not renewed the token; try again");
    }
    throw new LoginRefusedException("the login has expired");
  }
}
