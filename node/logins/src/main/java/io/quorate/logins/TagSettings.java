package io.quorate.logins;

import io.quorate.raftqueue.api.problems.Slip;
import io.quorate.raftqueue.settings.ErlangReader;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** The settings that give tags to the users of a directory or of tokens. */
public final class TagSettings {

  private TagSettings() {}

  /** Reports each tag that gives no right, with the setting that names it. */
  public static void check(
      SettingValues settings,
      BiConsumer<Setting<?>, String> refuse,
      BiConsumer<Setting<?>, String> warn) {
    BiConsumer<Setting<?>, Set<String>> check =
        (setting, tags) ->
            Slip.ofTags(tags)
                .forEach(slip -> (slip.isRefused() ? refuse : warn).accept(setting, slip.text()));
    check.accept(LdapSettings.TAG_QUERIES, ofQueries(settings));
    check.accept(TokenSettings.SCOPE_ALIASES, ofAliases(settings));
  }

  private static Set<String> ofQueries(SettingValues settings) {
    String queries = settings.get(LdapSettings.TAG_QUERIES);
    if (queries.equals(SettingValues.DEFAULTS.get(LdapSettings.TAG_QUERIES))) {
      return Set.of(); // a node without a directory loads no class of the LDAP library
    }
    try {
      return LdapQuery.parseTags(ErlangReader.read(queries)).keySet();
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
