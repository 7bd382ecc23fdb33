package io.quorate.logins;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.LoginRequest;
import io.quorate.raftqueue.api.login.Turns;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.thread.Progress;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jose4j.jwa.AlgorithmConstraints.ConstraintType;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.MalformedClaimException;
import org.jose4j.jwt.consumer.ErrorCodes;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumer;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jose4j.lang.InvalidAlgorithmException;
import org.jose4j.lang.InvalidKeyException;
import org.jose4j.lang.UnresolvableKeyException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks tokens (JWT) and turns them into users. Thread-safe. */
final class Tokens {

  private static final Logger LOG = LoggerFactory.getLogger(Tokens.class);

  /** For the start of a token's validity; the issuer's clock may be ahead. */
  private static final int CLOCK_SKEW_SECONDS = 30;

  private static final int PARTS_IF_ENCRYPTED = 5;

  private final SettingValues settings;
  private final TokenKeys keys;
  private final TokenClaims reader;
  private final JwtConsumer consumer;
  private final Turns turns = new Turns("token-check", Turns.PROCESSORS);

  Tokens(SettingValues settings, LongSupplier clock) throws IOException {
    this.settings = settings;
    this.keys = new TokenKeys(settings, clock);
    this.reader = new TokenClaims(settings);
    this.consumer =
        new JwtConsumerBuilder()
            .setRequireExpirationTime()
            .setAllowedClockSkewInSeconds(CLOCK_SKEW_SECONDS)
            .setSkipDefaultAudienceValidation()
            .setJwsAlgorithmConstraints(
                ConstraintType.PERMIT,
                settings.get(TokenSettings.ALGORITHMS).toArray(String[]::new))
            .setVerificationKeyResolver(keys)
            .build();
  }

  /**
   * Null if tokens are not accepted.
   *
   * @throws IOException if a setting cannot be used; the message names it
   */
  static @Nullable Tokens of(SettingValues settings) throws IOException {
    if (areAccepted(settings)) {
      return new Tokens(settings, System::nanoTime);
    }
    if (settings.get(TokenSettings.REQUIRED).equals("true")) {
      throw new IOException("oauth.required needs oauth.issuer: expected the issuer of tokens");
    }
    return null;
  }

  static boolean areAccepted(SettingValues settings) {
    return !settings.get(TokenSettings.ISSUER).isEmpty()
        || settings.get(TokenSettings.VERIFY_ISSUER).equals("false");
  }

  /** Whether passwords are refused. */
  boolean isRequired() {
    return settings.get(TokenSettings.REQUIRED).equals("true");
  }

  /** Checks a token. No thread waits while its key is downloaded. */
  CompletableFuture<Login> login(LoginRequest request, Catalog catalog) {
    return turns
        .submit(request.network(), () -> keys.prepare(request.password()))
        .thenCompose(prepared -> prepared)
        .thenCompose(
            prepared -> turns.submit(request.network(), () -> login(request.password(), catalog)));
  }

  /** Checks a token with the keys that are there. */
  Login login(String token, Catalog catalog) {
    if (token.split("\\.", -1).length == PARTS_IF_ENCRYPTED) {
      return refuse("it is encrypted; ask its issuer for an access token with an audience");
    }
    try {
      // one that was read from a file ends with a line break
      JwtClaims checked = consumer.processToClaims(token.strip());
      Map<String, Object> claims = checked.getClaimsMap();
      long expiresMs = checked.getExpirationTime().getValueInMillis();
      String problem =
          expiresMs <= System.currentTimeMillis()
              ? reason(ErrorCodes.EXPIRED)
              : findMismatch(claims);
      if (problem != null) {
        return refuse(problem);
      }
      String name = reader.findName(claims);
      if (name == null) {
        return refuse(
            "it has no claim %s (oauth.user-claim)"
                .formatted(settings.get(TokenSettings.USER_CLAIM).replace(",", " or ")));
      }
      List<String> scopes = reader.findScopes(claims);
      if (scopes.isEmpty()) {
        LOG.warn(
            "the token of '{}' grants nothing: see oauth.scope-claim and oauth.scope-prefix", name);
      }
      return new Login(TokenScopes.user(name, scopes, claims, catalog), expiresMs);
    } catch (InvalidJwtException e) {
      return refuse(reasons(e));
    } catch (MalformedClaimException e) {
      return refuse(reason(ErrorCodes.MALFORMED_CLAIM));
    }
  }

  /** Null if the token is from our issuer, and for us. */
  private @Nullable String findMismatch(Map<String, Object> claims) {
    String issuer = settings.get(TokenSettings.ISSUER);
    boolean isOurs =
        claims.get("iss") instanceof String name
            && (withoutSlash(name).equals(withoutSlash(issuer))
                || name.equals(keys.discoveredIssuer()));
    if (!isOurs && settings.get(TokenSettings.VERIFY_ISSUER).equals("true")) {
      return "its issuer is not '%s' (oauth.issuer), but %s"
          .formatted(issuer, claims.getOrDefault("iss", "missing"));
    }
    String audience = settings.get(TokenSettings.AUDIENCE);
    Object given = claims.get("aud");
    boolean isForUs =
        audience.equals(given) || TokenClaims.toWords(given).anyMatch(audience::equals);
    if (!isForUs && settings.get(TokenSettings.VERIFY_AUDIENCE).equals("true")) {
      return "its audience is not '%s' (oauth.audience), but %s"
          .formatted(audience, claims.getOrDefault("aud", "missing"));
    }
    return null;
  }

  /** Auth0 and Entra ID end their names with a slash, which people leave out. */
  private static String withoutSlash(String url) {
    return url.replaceFirst("/$", "");
  }

  private static Login refuse(String reason) {
    LOG.warn("a token was refused: {}", reason);
    return Login.REFUSED;
  }

  /**
   * The library's own messages cannot be logged: some have the token, which may be valid elsewhere.
   */
  private static String reasons(InvalidJwtException refusal) {
    for (Throwable cause = refusal; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnresolvableKeyException && cause.getCause() == null) {
        return "its key is not among those of oauth.keys";
      } else if (cause instanceof UnresolvableKeyException
          && cause.getCause() instanceof IOException failure) {
        return "the keys are not available: " + failure.getMessage();
      } else if (cause instanceof InvalidAlgorithmException) {
        return "the algorithm of its signature is not among oauth.algorithms";
      } else if (cause instanceof InvalidKeyException) {
        return "its key is too short, or does not fit the algorithm of its signature";
      }
    }
    return refusal.getErrorDetails().stream()
        .map(error -> reason(error.getErrorCode()))
        .distinct()
        .collect(Collectors.joining("; "));
  }

  private static String reason(int errorCode) {
    return switch (errorCode) {
      case ErrorCodes.EXPIRED -> "it has expired";
      case ErrorCodes.EXPIRATION_MISSING -> "it has no claim exp";
      case ErrorCodes.NOT_YET_VALID -> "it is not valid yet";
      case ErrorCodes.SIGNATURE_INVALID, ErrorCodes.SIGNATURE_MISSING -> "its signature is wrong";
      case ErrorCodes.MALFORMED_CLAIM -> "one of its claims has the wrong type";
      default -> "it is no well-formed signed JWT";
    };
  }

  Map<String, Progress> questions() {
    return keys.questions();
  }

  Progress checks() {
    return turns.progress();
  }
}
