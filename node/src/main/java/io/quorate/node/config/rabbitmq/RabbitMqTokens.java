package io.quorate.node.config.rabbitmq;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** What the keys of RabbitMQ's plugin for OAuth 2 mean here. */
final class RabbitMqTokens {

  private static final String GROUP = "auth_oauth2.";

  private RabbitMqTokens() {}

  /**
   * @param backend the key that turns the plugin on
   */
  static void translate(Translation to, Entry backend) {
    // RabbitMQ trusts every token with a valid signature, and needs the issuer only to find keys
    to.set("oauth.verify-issuer", "false", backend);
    to.copy("oauth.issuer", GROUP + "issuer");
    to.copy("oauth.keys", GROUP + "jwks_uri", GROUP + "jwks_url");
    to.copy("oauth.ca", GROUP + "https.cacertfile");
    to.copy("oauth.audience", GROUP + "resource_server_id");
    to.copy("oauth.verify-audience", GROUP + "verify_aud");
    to.copy("oauth.scope-prefix", GROUP + "scope_prefix");
    join(to, "oauth.algorithms", "algorithms", Entry::value);
    join(to, "oauth.signing-keys", "signing_keys", one -> nameOf(one) + "=" + one.value());
    translateClaims(to, backend);
    translateAliases(to);
    translateDiscovery(to);
    RabbitMqSignOn.translate(to);
    to.take(GROUP + "https.peer_verification", GROUP + "https.verify")
        .filter(one -> one.is("verify_none"))
        .ifPresent(
            one ->
                to.warn(
                    one,
                    "has no effect here: keys come only from a server with a trusted certificate."
                        + " Set auth_oauth2.https.cacertfile"));
    RabbitMqLogins.refuseUnlessFalse(to, GROUP + "https.crl_check");
    to.takeAll(GROUP + "key_config").stream()
        .findFirst()
        .ifPresent(
            one ->
                to.refuse(
                    one, "use auth_oauth2.signing_keys or auth_oauth2.jwks_uri in rabbitmq.conf"));
    for (String key : List.of("resource_servers", "oauth_providers", "resource_server_type")) {
      to.takeAll(GROUP + key).stream()
          .findFirst()
          .ifPresent(
              one ->
                  to.refuse(
                      one,
                      "a node has one issuer and one audience, and takes rights from scopes."
                          + " Use auth_oauth2.issuer and auth_oauth2.resource_server_id"));
    }
  }

  private static void join(Translation to, String setting, String key, Function<Entry, String> of) {
    List<Entry> all = to.takeAll(GROUP + key);
    if (!all.isEmpty()) {
      to.set(setting, all.stream().map(of).collect(Collectors.joining(",")), all.get(0));
    }
  }

  /** The third part of the key; it can have dots. */
  private static String nameOf(Entry entry) {
    String rest = entry.key().substring(GROUP.length());
    return rest.substring(rest.indexOf('.') + 1);
  }

  private static void translateClaims(Translation to, Entry backend) {
    Optional<Entry> further =
        to.take(GROUP + "additional_scopes_key", GROUP + "extra_scopes_source");
    to.set(
        "oauth.scope-claim",
        "scope,authorization.permissions.scopes"
            + further.map(one -> "," + one.value().replaceAll("\\s+", ",")).orElse(""),
        further.orElse(backend));
    List<Entry> names = to.takeAll(GROUP + "preferred_username_claims");
    if (!names.isEmpty()) {
      String preferred =
          names.stream()
              .sorted(Comparator.comparing(Entry::name))
              .map(Entry::value)
              .collect(Collectors.joining(","));
      to.set("oauth.user-claim", preferred + ",sub,client_id", names.get(0));
    }
  }

  /** An alias is the end of a key, or the value of N.alias beside N.scope. */
  private static void translateAliases(Translation to) {
    List<Entry> all = to.takeAll(GROUP + "scope_aliases");
    Map<String, String> aliases = new LinkedHashMap<>();
    for (Entry entry : all) {
      String name = nameOf(entry);
      if (name.endsWith(".alias")) {
        to.take(entry.key().replaceFirst("alias$", "scope"))
            .ifPresent(scopes -> aliases.put(entry.value(), scopes.value()));
      } else if (entry.source().endsWith(".config")) { // a list has a numbered key for each scope
        aliases.merge(name.replaceFirst("\\.[0-9]+$", ""), entry.value(), (a, b) -> a + " " + b);
      } else if (!name.endsWith(".scope")) {
        aliases.put(name, entry.value());
      }
    }
    if (!all.isEmpty()) {
      String text =
          aliases.entrySet().stream()
              .map(alias -> alias.getKey() + " -> " + alias.getValue())
              .collect(Collectors.joining("; "));
      to.set("oauth.scope-aliases", text, all.get(0));
    }
  }

  private static void translateDiscovery(Translation to) {
    Optional<Entry> path = to.take(GROUP + "discovery_endpoint_path");
    List<Entry> parameters = to.takeAll(GROUP + "discovery_endpoint_params");
    String query = RabbitMqSignOn.toQuery(parameters);
    String text =
        path.map(Entry::value).orElse(".well-known/openid-configuration")
            + (query.isEmpty() ? "" : "?" + query);
    path.or(() -> parameters.stream().findFirst())
        .ifPresent(from -> to.set("oauth.discovery-path", text, from));
  }
}
