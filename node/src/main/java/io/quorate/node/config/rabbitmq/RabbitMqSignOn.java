package io.quorate.node.config.rabbitmq;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** What RabbitMQ's keys for single sign-on in its console mean here. */
final class RabbitMqSignOn {

  private static final String GROUP = "management.oauth_";

  private RabbitMqSignOn() {}

  static void translate(Translation to) {
    Optional<Entry> enabled = to.take(GROUP + "enabled").filter(one -> one.is("true"));
    if (enabled.isEmpty()) {
      return;
    }
    List<Entry> servers = to.takeAll(GROUP + "resource_servers");
    if (!servers.isEmpty()) {
      to.refuse(servers.get(0), "the console has one client. Use management.oauth_client_id");
      return;
    }
    require(to, "initiated_logon_type", "sp_initiated", "only the console begins a login here");
    require(to, "response_type", "code", "the console asks only for an authorization code");
    to.copy("oauth.client-id", GROUP + "client_id");
    to.copy("oauth.client-secret", GROUP + "client_secret");
    to.copy("oauth.scopes", GROUP + "scopes");
    to.take(GROUP + "provider_url")
        .ifPresent(
            url ->
                to.set(
                    "oauth.metadata-url",
                    url.value().replaceFirst("/*$", "/.well-known/openid-configuration"),
                    url));
    to.copy("oauth.metadata-url", GROUP + "metadata_url");
    Optional<Entry> form = to.take(GROUP + "disable_basic_auth").filter(one -> one.is("false"));
    to.set("oauth.password-form", Boolean.toString(form.isPresent()), form.orElse(enabled.get()));
    translateParameters(to, "oauth.login-parameters", "authorization_endpoint_params");
    translateParameters(to, "oauth.token-parameters", "token_endpoint_params");
    if (!to.has("oauth.client-id")) {
      to.refuse(enabled.get(), "it needs management.oauth_client_id");
    }
    to.refuseOthers(GROUP, "");
  }

  private static void require(Translation to, String key, String value, String reason) {
    to.take(GROUP + key).filter(one -> !one.is(value)).ifPresent(one -> to.refuse(one, reason));
  }

  private static void translateParameters(Translation to, String setting, String key) {
    List<Entry> all = to.takeAll(GROUP + key);
    if (!all.isEmpty()) {
      to.set(setting, toQuery(all), all.get(0));
    }
  }

  static String toQuery(List<Entry> parameters) {
    return parameters.stream()
        .map(one -> one.name() + "=" + URLEncoder.encode(one.value(), StandardCharsets.UTF_8))
        .collect(Collectors.joining("&"));
  }
}
