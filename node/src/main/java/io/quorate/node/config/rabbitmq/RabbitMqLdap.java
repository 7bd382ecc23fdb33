package io.quorate.node.config.rabbitmq;

import io.quorate.logins.LdapSettings;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the keys of RabbitMQ's plugin for LDAP mean here. */
final class RabbitMqLdap {

  private static final String GROUP = "auth_ldap.";
  private static final String PLAIN = "${username}";

  /** They change neither who may log in, nor with which rights. They get the usual warning. */
  private static final String HARMLESS =
      "auth_ldap\\.(log|(connection_)?pool_size|idle_timeout|group_lookup_base|anon_auth"
          + "|queries\\.((vhost|resource|topic)_access|tags)|" // advanced.config has replaced it
          + RabbitMqTls.HARMLESS_FOR_CLIENTS
          + ")";

  private RabbitMqLdap() {}

  /**
   * @param backend the key that turns the plugin on
   * @param givesRights whether RabbitMQ takes rights from the directory, not from its own users
   * @param isOrdered whether auth.backends is set, without which no query runs
   */
  static void translate(Translation to, Entry backend, boolean givesRights, boolean isOrdered) {
    List<Entry> servers = to.takeAll(GROUP + "servers");
    if (servers.isEmpty() && !to.isSet("ldap.servers")) {
      to.refuse(backend, "it needs auth_ldap.servers");
      return;
    }
    translateServers(to, servers);
    RabbitMqTls.translateClient(to, GROUP + "ssl_options.", "ldap.");
    boolean runsQueries = isOrdered && !to.isSet("ldap.roles");
    translateUsers(to, backend, runsQueries);
    RabbitMqLogins.translateTimeout(to, GROUP + "timeout", "ldap.timeout");
    translateQueries(to, backend, givesRights, runsQueries);
    to.refuseOthers(GROUP, HARMLESS);
  }

  private static void translateServers(Translation to, List<Entry> servers) {
    boolean isLdaps = to.take(GROUP + "use_ssl").filter(one -> one.is("true")).isPresent();
    boolean hasStartTls = to.take(GROUP + "use_starttls").filter(one -> one.is("true")).isPresent();
    String port = to.take(GROUP + "port").map(Entry::value).orElse("389");
    if (servers.isEmpty()) {
      return;
    }
    String urls =
        servers.stream()
            .map(one -> one.value().contains(":") ? "[" + one.value() + "]" : one.value())
            .map(host -> (isLdaps ? "ldaps://" : "ldap://") + host + ":" + port)
            .collect(Collectors.joining(","));
    to.set("ldap.servers", urls, servers.get(0));
    if (isLdaps || hasStartTls) {
      return;
    }
    if (servers.stream().allMatch(one -> LdapSettings.isLoopback(one.value()))) {
      to.set("ldap.start-tls", "false", servers.get(0));
    } else {
      to.warn(servers.get(0), "must offer StartTLS: no password leaves this machine unencrypted");
    }
  }

  private static void translateUsers(Translation to, Entry backend, boolean runsQueries) {
    Optional<Entry> attribute = takeUnlessNone(to, "dn_lookup_attribute");
    Optional<Entry> base = takeUnlessNone(to, "dn_lookup_base");
    Optional<Entry> dn = takeUnlessNone(to, "user_dn_pattern");
    Optional<Entry> forBind = takeUnlessNone(to, "user_bind_pattern");
    attribute.ifPresent(
        one -> {
          to.set("ldap.user-attribute", one.value(), one);
          base.ifPresentOrElse(
              below -> to.set("ldap.user-base", below.value(), below),
              () -> to.refuse(one, "it needs auth_ldap.dn_lookup_base"));
        });
    Stream.concat(dn.stream(), forBind.stream())
        .filter(
            one -> one.value().replaceAll("\\$\\{(username|ad_user|ad_domain)}", "").contains("${"))
        .forEach(
            one ->
                to.refuse(
                    one, "expected only the variables ${username}, ${ad_user} and ${ad_domain}"));
    dn.filter(one -> !one.is(PLAIN)).ifPresent(one -> to.set("ldap.user-value", one.value(), one));
    if (dn.filter(one -> !one.is(PLAIN)).isEmpty() && attribute.isEmpty()) {
      forBind.ifPresent(one -> to.set("ldap.user-value", PLAIN, one));
    }
    translateAccounts(to, backend, attribute.isPresent(), runsQueries);
    boolean isAnonymous =
        to.take(GROUP + "dn_lookup_bind").filter(one -> one.is("anon")).isPresent();
    if (attribute.isEmpty() || (!isAnonymous && !to.has("ldap.bind-dn"))) {
      Optional<Entry> pattern = forBind.or(() -> dn);
      to.set("ldap.user-dn", pattern.map(Entry::value).orElse(PLAIN), pattern.orElse(backend));
    }
  }

  private static Optional<Entry> takeUnlessNone(Translation to, String key) {
    return to.take(GROUP + key).filter(one -> !one.is("none"));
  }

  /** RabbitMQ has one account for the search of a user, and another for all else. */
  private static void translateAccounts(
      Translation to, Entry backend, boolean isSearched, boolean runsQueries) {
    translateAccount(to, "dn_lookup_bind", "ldap.bind-");
    if (runsQueries) {
      to.set("ldap.group-bind-dn", "as_user", backend);
      to.take(GROUP + "other_bind")
          .filter(one -> one.is("anon"))
          .ifPresent(one -> to.set("ldap.group-bind-dn", "anon", one));
    } else if (to.has(
        "ldap.bind-dn")) { // another account might see more groups, and so give another role
      to.takeAll(GROUP + "other_bind")
          .forEach(one -> to.warn(one, "has no effect here: ldap.bind-dn looks up groups too"));
      return;
    }
    translateAccount(
        to, "other_bind", runsQueries || isSearched ? "ldap.group-bind-" : "ldap.bind-");
  }

  /** In advanced.config an account is a pair, which has become NAME:PASSWORD. */
  private static void translateAccount(Translation to, String key, String settings) {
    to.copy(settings + "dn", GROUP + key + ".user_dn");
    to.copy(settings + "password", GROUP + key + ".password");
    to.take(GROUP + key)
        .filter(one -> one.value().contains(":"))
        .ifPresent(
            pair -> {
              String[] parts = pair.value().split(":", 2);
              to.set(settings + "dn", parts[0], pair);
              to.set(settings + "password", parts[1], pair);
            });
  }

  private static void translateQueries(
      Translation to, Entry backend, boolean givesRights, boolean runsQueries) {
    if (runsQueries) {
      takeUnlessNone(to, "group_lookup_base")
          .or(() -> takeUnlessNone(to, "dn_lookup_base"))
          .ifPresent(base -> to.set("ldap.group-base", base.value(), base));
    }
    if (runsQueries && givesRights) {
      to.set("ldap.vhost-query", "{constant, true}", backend);
    }
    for (String subject : List.of("vhost", "resource", "topic", "tags")) {
      boolean isOfTags = subject.equals("tags");
      String inTerms = GROUP + (isOfTags ? "tag_queries" : subject + "_access_query");
      Optional<Entry> query =
          to.take(inTerms, GROUP + "queries." + (isOfTags ? subject : subject + "_access"));
      if (runsQueries && (givesRights || isOfTags)) {
        query.ifPresent(
            one ->
                to.set(
                    isOfTags ? "ldap.tag-queries" : "ldap." + subject + "-query",
                    one.value(),
                    one));
      } else if (givesRights) {
        query.ifPresent(
            one ->
                to.refuse(one, "rights come from ldap.roles. Remove that setting, or the queries"));
      } else {
        query.ifPresent(one -> to.warn(one, "has no effect here"));
      }
    }
  }
}
