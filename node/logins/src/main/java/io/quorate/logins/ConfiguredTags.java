package io.quorate.logins;

import io.quorate.raftqueue.settings.ErlangReader;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the tags that settings give to the users of a directory or of tokens. */
public final class ConfiguredTags {

  private ConfiguredTags() {}

  /** The tags by the setting that names them. */
  public static Map<Setting<?>, Set<String>> of(SettingValues settings) {
    return Map.of(
        LdapSettings.TAG_QUERIES, ofQueries(settings),
        TokenSettings.SCOPE_ALIASES, ofAliases(settings));
  }

  private static Set<String> ofQueries(SettingValues settings) {
    try {
      return LdapQuery.parseTags(ErlangReader.read(settings.get(LdapSettings.TAG_QUERIES)))
          .keySet();
    } catch (IllegalArgumentException e) {
      return Set.of(); // LdapQueries refuses the setting, and says why
    }
  }

  private static Set<String> ofAliases(SettingValues settings) {
    String prefix = TokenClaims.prefixOf(settings) + TokenScopes.TAG;
    return settings.get(TokenSettings.SCOPE_ALIASES).values().stream()
        .flatMap(List::stream)
        .filter(scope -> scope.startsWith(prefix))
        .map(scope -> scope.substring(prefix.length()))
        .collect(Collectors.toSet());
  }
}
