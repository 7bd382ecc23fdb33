package io.quorate.logins;

import io.quorate.raftqueue.settings.ErlangReader;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** The queries of the settings. */
record LdapQueries(
    LdapQuery vhost, LdapQuery resource, LdapQuery topic, Map<String, LdapQuery> tags) {

  /**
   * @throws IOException if a setting cannot be used; the message names it
   */
  static LdapQueries of(SettingValues settings) throws IOException {
    LdapQueries all =
        new LdapQueries(
            settings.get(LdapSettings.VHOST_QUERY).isEmpty()
                ? new LdapQuery(ErlangReader.read("{constant, false}"))
                : read(settings, LdapSettings.VHOST_QUERY, LdapQuery::new),
            read(settings, LdapSettings.RESOURCE_QUERY, LdapQuery::new),
            read(settings, LdapSettings.TOPIC_QUERY, LdapQuery::new),
            read(settings, LdapSettings.TAG_QUERIES, LdapQuery::parseTags));
    if (settings.get(LdapSettings.GROUP_BASE).isEmpty()
        && Stream.concat(Stream.of(all.vhost, all.resource, all.topic), all.tags.values().stream())
            .anyMatch(LdapQuery::needsGroupBase)) {
      throw new IOException("a query has in_group_nested: expected ldap.group-base too");
    }
    for (Setting<String> query :
        List.of(
            LdapSettings.VHOST_QUERY,
            LdapSettings.RESOURCE_QUERY,
            LdapSettings.TOPIC_QUERY,
            LdapSettings.TAG_QUERIES)) {
      if (!settings.get(LdapSettings.ROLES).isEmpty()
          && !settings.get(query).equals(query.defaultText())) {
        throw new IOException(
            "rights come from roles or from queries: expected only one of ldap.roles and "
                + query.name());
      }
    }
    return all;
  }

  private static <T> T read(
      SettingValues settings, Setting<String> setting, Function<Object, T> parser)
      throws IOException {
    try {
      return parser.apply(ErlangReader.read(settings.get(setting)));
    } catch (IllegalArgumentException e) {
      throw new IOException(setting.name() + ": " + e.getMessage(), e);
    }
  }
}
