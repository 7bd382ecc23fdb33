package io.quorate.node.config.rabbitmq;

import io.quorate.raftqueue.cluster.login.LdapSettings;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** What the keys of RabbitMQ's plugin for LDAP mean here. */
final class RabbitMqLdap {

  private static final String GROUP = "auth_ldap.";
  private static final String TLS = GROUP + "ssl_options.";

  /** They change neither who may log in, nor with which rights. They get the usual warning. */
  private static final String HARMLESS =
      "auth_ldap\\.(log|(connection_)?pool_size|idle_timeout|group_lookup_base|anon_auth"
          + "|ssl_hostname_verification|ssl_options(\\.(hostname_verification|sni|dh|dhfile"
          + "|server_name_indication|fail_if_no_peer_cert|honor_.*|log_alert|reuse_sessions"
          + "|client_renegotiation|secure_renegotiate|versions\\..*|depth))?)";

  private RabbitMqLdap() {}

  /**
   * @param backend the key that turns the plugin on
   * @param givesRights whether RabbitMQ takes rights from the directory, not from its own users
   */
  static void translate(Translation to, Entry backend, boolean givesRights) {
    List<Entry> servers = to.takeAll(GROUP + "servers");
    if (servers.isEmpty() && !to.isSet("ldap.servers")) {
      to.refuse(backend, "it needs auth_ldap.servers");
      return;
    }
    translateServers(to, servers);
    translateTls(to);
    translateUsers(to, backend);
    to.take(GROUP + "timeout")
        .filter(time -> time.value().matches("[0-9]{1,9}"))
        .ifPresent(
            time ->
                to.set(
                    "ldap.timeout", Math.min(60_000, Integer.parseInt(time.value())) + "ms", time));
    refuseQueries(to, givesRights);
    if (givesRights && !to.isSet("ldap.roles")) {
      to.refuse(
          backend,
          "the directory's users get their rights from ldap.roles here. Set it, as in"
              + " QUORATE_LDAP_ROLES='cn=ops,dc=example -> USER'");
    }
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

  private static void translateTls(Translation to) {
    to.copy("ldap.ca", TLS + "cacertfile");
    to.copy("ldap.certificate", TLS + "certfile");
    to.copy("ldap.key", TLS + "keyfile");
    to.take(TLS + "verify")
        .filter(one -> one.is("verify_none"))
        .ifPresent(
            one ->
                to.warn(
                    one,
                    "has no effect here: passwords go only to a server with a trusted certificate."
                        + " Set auth_ldap.ssl_options.cacertfile"));
    RabbitMqLogins.refuseUnlessFalse(to, TLS + "crl_check");
  }

  private static void translateUsers(Translation to, Entry backend) {
    Optional<Entry> attribute = takeUnlessNone(to, "dn_lookup_attribute");
    Optional<Entry> base = takeUnlessNone(to, "dn_lookup_base");
    Optional<Entry> dn = takeUnlessNone(to, "user_dn_pattern");
    Optional<Entry> pattern = takeUnlessNone(to, "user_bind_pattern").or(() -> dn);
    attribute.ifPresent(
        one -> {
          to.set("ldap.user-attribute", one.value(), one);
          base.ifPresentOrElse(
              below -> to.set("ldap.user-base", below.value(), below),
              () -> to.refuse(one, "it needs auth_ldap.dn_lookup_base"));
        });
    translateAccount(to, "other_bind");
    translateAccount(to, "dn_lookup_bind"); // one account does both, and the search needs this one
    boolean isAnonymous =
        to.take(GROUP + "dn_lookup_bind").filter(one -> one.is("anon")).isPresent();
    if (attribute.isPresent() && (isAnonymous || to.has("ldap.bind-dn"))) {
      return;
    }
    String text = pattern.map(Entry::value).orElse("${username}");
    if (text.replace("${username}", "").contains("${")) {
      to.refuse(pattern.orElse(backend), "${username} is the only variable here");
    } else {
      to.set("ldap.user-dn", text, pattern.orElse(backend));
    }
  }

  private static Optional<Entry> takeUnlessNone(Translation to, String key) {
    return to.take(GROUP + key).filter(one -> !one.is("none"));
  }

  /** In advanced.config an account is a pair, which has become NAME:PASSWORD. */
  private static void translateAccount(Translation to, String key) {
    to.copy("ldap.bind-dn", GROUP + key + ".user_dn");
    to.copy("ldap.bind-password", GROUP + key + ".password");
    to.take(GROUP + key)
        .filter(one -> one.value().contains(":"))
        .ifPresent(
            pair -> {
              String[] parts = pair.value().split(":", 2);
              to.set("ldap.bind-dn", parts[0], pair);
              to.set("ldap.bind-password", parts[1], pair);
            });
  }

  private static void refuseQueries(Translation to, boolean givesRights) {
    for (String name : List.of("vhost_access", "resource_access", "topic_access", "tags")) {
      for (String key :
          List.of("queries." + name, name.equals("tags") ? "tag_queries" : name + "_query")) {
        // a term has many keys
        Optional<Entry> query =
            to.takeAll(GROUP + key).stream()
                .findFirst()
                .map(first -> new Entry(GROUP + key, "", first.source()));
        if (givesRights) {
          query.ifPresent(
              one -> to.refuse(one, "Quorate runs no queries. Replace it with ldap.roles"));
        } else {
          query.ifPresent(one -> to.warn(one, "has no effect here"));
        }
      }
    }
  }
}
