package io.quorate.raftqueue.api.login;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The provider at which users of the console log in (OpenID Connect, with an authorization code).
 * Results fail with ACCESS_REFUSED if it refuses, and with UNAVAILABLE if it does not answer.
 * Thread-safe.
 */
public interface SignOn {

  /**
   * What the provider has given. Nothing of it is checked: {@code Broker.authenticate} does that.
   *
   * @param refreshToken null if the login ends with its access token
   * @param logoutUrl where the browser ends its session at the provider; null if there is none
   */
  record Grant(String accessToken, @Nullable String refreshToken, @Nullable String logoutUrl) {

    @Override
    public String toString() {
      return "Grant[hidden]";
    }
  }

  /** Whether the console also asks for a user and a password. */
  boolean hasPasswordForm();

  /**
   * Where a browser logs in.
   *
   * @param console the URL to which it returns, with a code and the state
   * @param challenge the digest of the verifier (RFC 7636, S256)
   * @param asksAgain whether the provider asks who the user is even if it knows
   */
  CompletableFuture<String> findLoginUrl(
      String console, String state, String challenge, boolean asksAgain);

  /** Exchanges a code for tokens. */
  CompletableFuture<Grant> redeem(String console, String code, String verifier);

  /** Exchanges the refresh token of a grant for new tokens. */
  CompletableFuture<Grant> refresh(Grant old);
}
