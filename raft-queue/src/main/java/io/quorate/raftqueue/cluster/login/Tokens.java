package io.quorate.raftqueue.cluster.login;

import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.Login;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.jose4j.jwa.AlgorithmConstraints.ConstraintType;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.MalformedClaimException;
import org.jose4j.jwt.consumer.ErrorCodes;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumer;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jose4j.keys.resolvers.VerificationKeyResolver;
import org.jose4j.lang.InvalidAlgorithmException;
import org.jose4j.lang.UnresolvableKeyException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks tokens (JWT) and turns them into users. Thread-safe. */
public final class Tokens {

  private static final Logger LOG = LoggerFactory.getLogger(Tokens.class);

  private static final int MAX_SCOPES = 2_048;
  private static final int CLOCK_SKEW_SECONDS = 30;

  private final JwtConsumer consumer;
  private final String issuer;
  private final String audience;
  private final String userClaim;
  private final String scopeClaim;

  private Tokens(SettingValues settings, VerificationKeyResolver keys) {
    this.issuer = settings.get(TokenSettings.ISSUER);
    this.audience = settings.get(TokenSettings.AUDIENCE);
    this.userClaim = settings.get(TokenSettings.USER_CLAIM);
    this.scopeClaim = settings.get(TokenSettings.SCOPE_CLAIM);
    this.consumer =
        new JwtConsumerBuilder()
            .setRequireExpirationTime()
            .setAllowedClockSkewInSeconds(CLOCK_SKEW_SECONDS)
            .setExpectedIssuer(issuer)
            .setExpectedAudience(audience)
            .setJwsAlgorithmConstraints(
                ConstraintType.PERMIT,
                AlgorithmIdentifiers.RSA_USING_SHA256,
                AlgorithmIdentifiers.RSA_USING_SHA384,
                AlgorithmIdentifiers.RSA_USING_SHA512,
                AlgorithmIdentifiers.RSA_PSS_USING_SHA256,
                AlgorithmIdentifiers.ECDSA_USING_P256_CURVE_AND_SHA256,
                AlgorithmIdentifiers.ECDSA_USING_P384_CURVE_AND_SHA384)
            .setVerificationKeyResolver(keys)
            .build();
  }

  /**
   * Null without an issuer.
   *
   * @throws IOException if the file of its keys cannot be read
   */
  public static @Nullable Tokens of(SettingValues settings) throws IOException {
    return settings.get(TokenSettings.ISSUER).isEmpty()
        ? null
        : new Tokens(settings, TokenKeys.at(settings.get(TokenSettings.KEYS)));
  }

  /** Checks a token. Slow: it may download keys. */
  Login login(String token, Catalog catalog) {
    try {
      JwtClaims claims = consumer.processToClaims(token);
      String name = claims.getStringClaimValue(userClaim);
      if (name == null || name.isEmpty()) {
        return refuse("it has no claim " + userClaim);
      }
      return new Login(
          TokenScopes.user(name, scopes(claims), claims.getClaimsMap(), catalog),
          claims.getExpirationTime().getValueInMillis());
    } catch (InvalidJwtException e) {
      return refuse(reasons(e));
    } catch (MalformedClaimException e) {
      return refuse("its claim " + userClaim + " is no string");
    }
  }

  private static Login refuse(String reason) {
    LOG.warn("a token was refused: {}", reason);
    return Login.REFUSED;
  }

  /**
   * The library's own messages cannot be logged: some have the token, which may be valid elsewhere.
   */
  private String reasons(InvalidJwtException refusal) {
    for (Throwable cause = refusal; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnresolvableKeyException) {
        return cause.getCause() == null
            ? "its key is not among those of oauth.keys"
            : "the keys are not available: " + cause.getCause().getMessage();
      } else if (cause instanceof InvalidAlgorithmException) {
        return "the algorithm of its signature is not accepted";
      }
    }
    return refusal.getErrorDetails().stream()
        .map(error -> reason(error.getErrorCode()))
        .distinct()
        .collect(Collectors.joining("; "));
  }

  private String reason(int errorCode) {
    return switch (errorCode) {
      case ErrorCodes.EXPIRED -> "it has expired";
      case ErrorCodes.EXPIRATION_MISSING -> "it has no claim exp";
      case ErrorCodes.NOT_YET_VALID -> "it is not valid yet";
      case ErrorCodes.AUDIENCE_MISSING, ErrorCodes.AUDIENCE_INVALID ->
          "its audience is not '" + audience + "' (oauth.audience)";
      case ErrorCodes.ISSUER_MISSING, ErrorCodes.ISSUER_INVALID ->
          "its issuer is not '" + issuer + "' (oauth.issuer)";
      case ErrorCodes.SIGNATURE_INVALID, ErrorCodes.SIGNATURE_MISSING -> "its signature is wrong";
      case ErrorCodes.MALFORMED_CLAIM -> "one of its claims has the wrong type";
      default -> "it is no well-formed signed JWT";
    };
  }

  /** Those for this audience, without it. */
  private List<String> scopes(JwtClaims claims) throws MalformedClaimException {
    Object value = claims.getClaimValue(scopeClaim);
    List<?> all =
        value instanceof List<?> list ? list : List.of(String.valueOf(value).split(" ", -1));
    return all.stream()
        .limit(MAX_SCOPES)
        .map(String::valueOf)
        .filter(scope -> scope.startsWith(audience + "."))
        .map(scope -> scope.substring(audience.length() + 1))
        .toList();
  }
}
