package io.quorate.logins;

import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the user name and the scopes in the claims of a token, wherever its issuer puts them. */
final class TokenClaims {

  private static final int MAX_SCOPES = 2_048;

  private final String audience;
  private final String prefix;
  private final List<String> userClaims;
  private final List<String> scopeClaims;
  private final Map<String, List<String>> aliases;

  TokenClaims(SettingValues settings) {
    this.audience = settings.get(TokenSettings.AUDIENCE);
    this.prefix = prefixOf(settings);
    this.userClaims = split(settings.get(TokenSettings.USER_CLAIM));
    this.scopeClaims = split(settings.get(TokenSettings.SCOPE_CLAIM));
    this.aliases = settings.get(TokenSettings.SCOPE_ALIASES);
  }

  /** What the scopes for this broker begin with. */
  static String prefixOf(SettingValues settings) {
    return settings
        .get(TokenSettings.SCOPE_PREFIX)
        .replace("{audience}", settings.get(TokenSettings.AUDIENCE));
  }

  private static List<String> split(String names) {
    return Stream.of(names.split(",", -1)).map(String::strip).toList();
  }

  /** Null if the token has none of the claims. */
  @Nullable String findName(Map<String, Object> claims) {
    return userClaims.stream()
        .flatMap(path -> find(claims, path))
        .map(value -> value instanceof String name ? name : "")
        .filter(name -> !name.isEmpty())
        .findFirst()
        .orElse(null);
  }

  /** Those with the prefix, without it. */
  List<String> findScopes(Map<String, Object> claims) {
    return scopeClaims.stream()
        .flatMap(path -> find(claims, path))
        .flatMap(this::toScopes)
        .flatMap(
            scope ->
                Stream.concat(Stream.of(scope), aliases.getOrDefault(scope, List.of()).stream()))
        .filter(scope -> scope.startsWith(prefix))
        .map(scope -> scope.substring(prefix.length()))
        .distinct()
        .limit(MAX_SCOPES)
        .toList();
  }

  /** An object has the scopes of each audience under its name. */
  private Stream<String> toScopes(Object value) {
    return value instanceof Map<?, ?> byAudience
        ? toWords(byAudience.get(audience)).map(scope -> audience + "." + scope)
        : toWords(value);
  }

  /** Elements of a list stay whole: names of groups have spaces. */
  static Stream<String> toWords(@Nullable Object value) {
    if (value instanceof List<?> list) {
      return list.stream().filter(String.class::isInstance).map(String.class::cast);
    }
    return value instanceof String text ? Stream.of(text.split(" ", -1)) : Stream.empty();
  }

  /**
   * The values at a path, which passes through lists. Names can have dots themselves, as Auth0's
   * URLs do.
   */
  private static Stream<Object> find(@Nullable Object in, String path) {
    if (in instanceof List<?> list) {
      return list.stream().flatMap(element -> find(element, path));
    }
    if (!(in instanceof Map<?, ?> object)) {
      return Stream.empty();
    }
    Object value = object.get(path);
    return value != null
        ? Stream.of(value)
        : object.entrySet().stream()
            .filter(field -> path.startsWith(field.getKey() + "."))
            .flatMap(
                field -> find(field.getValue(), path.substring((field.getKey() + ".").length())));
  }
}
