package io.quorate.node.config.rabbitmq;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What RabbitMQ's keys for logins and proxies mean here. */
final class RabbitMqLogins {

  static final String METRICS_LOGIN = "prometheus.authentication.enabled";

  private static final String EXTERNAL = "EXTERNAL";
  private static final String ANONYMOUS = "ANONYMOUS";

  private RabbitMqLogins() {}

  /** Runs after the listeners are translated. */
  static void translate(Translation to) {
    RabbitMqBackends backends = RabbitMqBackends.translate(to);
    boolean hasExternal = translateMechanisms(to);
    RabbitMqTls.translate(to, hasExternal && backends.hasOwnUsers());
    if (hasExternal && backends.hasOtherUsers()) {
      to.takeAll("auth_backends").stream()
          .findFirst()
          .ifPresent(
              one ->
                  to.warn(
                      one,
                      "and the other backends are not asked about a login by certificate: it needs a user of the cluster and the backend internal"));
    }
    translateProxies(to);
    if (backends.needsToken()) {
      to.take("management.disable_basic_auth");
    } else {
      refuseUnlessFalse(to, "management.disable_basic_auth");
    }
    refuseUnlessFalse(to, METRICS_LOGIN);
    to.take(METRICS_LOGIN)
        .filter(one -> one.is("false"))
        .ifPresent(one -> to.set("metrics.anonymous", "names", one));
    refuseUnlessFalse(to, "management.restrictions.operator_policy_changes.disabled");
    to.take("mqtt.ssl_cert_client_id_from")
        .ifPresent(one -> to.refuse(one, "a client could take the client id of another"));
  }

  /** Returns whether a client of some protocol can log in by its certificate. */
  private static boolean translateMechanisms(Translation to) {
    List<Entry> given = to.takeAll("auth_mechanisms");
    List<String> amqp = new ArrayList<>();
    for (Entry mechanism : given) {
      if (mechanism.value().matches("PLAIN|AMQPLAIN|ANONYMOUS|EXTERNAL")) {
        amqp.add(mechanism.value());
      } else {
        to.warn(mechanism, "has no effect here: Quorate has no such mechanism");
      }
    }
    boolean hasMqtt = to.has("mqtt.port") || to.has("mqtt.tls-port");
    Optional<Entry> certified =
        hasMqtt ? to.take("mqtt.ssl_cert_login").filter(one -> one.is("true")) : Optional.empty();
    Optional<Entry> named = to.take("mqtt.allow_anonymous").filter(one -> one.is("false"));
    // here an anonymous client is guest, who may have more rights than the user of this key
    Optional<Entry> noGuest = to.take("anonymous_login_user").filter(one -> !one.is("guest"));
    noGuest
        .filter(one -> !one.is("none"))
        .ifPresent(one -> to.warn(one, "has no effect here: anonymous clients are refused"));
    if (given.isEmpty()) {
      amqp.addAll(List.of("PLAIN", "AMQPLAIN", ANONYMOUS));
    }
    to.take("stomp.ssl_cert_login")
        .filter(one -> one.is("true") && !amqp.contains(EXTERNAL))
        .ifPresent(one -> to.warn(one, "has no effect here: add EXTERNAL to auth_mechanisms"));
    to.take("stomp.ssl_cert_login")
        .filter(one -> one.is("false") && amqp.contains(EXTERNAL))
        .ifPresent(
            one ->
                to.warn(
                    one, "has no effect here: EXTERNAL in auth_mechanisms counts for STOMP too"));
    // the ports of AMQP serve MQTT too, which must not be a way around the list
    List<String> mqtt = new ArrayList<>(hasMqtt ? List.of("PLAIN", ANONYMOUS) : amqp);
    certified.ifPresent(one -> mqtt.add(EXTERNAL));
    noGuest.ifPresent(one -> amqp.remove(ANONYMOUS));
    named.or(() -> noGuest).ifPresent(one -> mqtt.remove(ANONYMOUS));
    Optional<Entry> cause = given.stream().findFirst().or(() -> noGuest).or(() -> certified);
    cause.ifPresent(from -> to.set("amqp.mechanisms", String.join(",", amqp), from));
    named.or(() -> cause).ifPresent(one -> to.set("mqtt.mechanisms", String.join(",", mqtt), one));
    return amqp.contains(EXTERNAL) || certified.isPresent();
  }

  /** RabbitMQ expects a header from every address. */
  private static void translateProxies(Translation to) {
    List<String> ports = new ArrayList<>();
    for (String plugin : List.of("", "mqtt", "web_mqtt", "stomp", "web_stomp")) {
      String port =
          plugin.isEmpty()
              ? "amqp"
              : plugin.replace("web_", "") + (plugin.startsWith("web_") ? "-websocket" : "-tcp");
      to.take((plugin.isEmpty() ? "" : plugin + ".") + "proxy_protocol")
          .filter(one -> !one.is("false") && !one.is("off"))
          .ifPresent(
              one -> {
                ports.add(port);
                to.set("amqp.proxies", "0.0.0.0/0,::/0", one);
                to.set("amqp.proxy-ports", String.join(",", ports), one);
              });
    }
  }

  /** No wait for a backend is longer than a minute. */
  static void translateTimeout(Translation to, String key, String setting) {
    to.take(key)
        .ifPresent(
            time -> {
              boolean isLonger =
                  time.is("infinity")
                      || (time.value().matches("[0-9]{1,18}")
                          && Long.parseLong(time.value()) > 60_000);
              if (isLonger) {
                to.warn(time, "is one minute here, the most that " + setting + " permits");
              }
              to.set(setting, isLonger ? "1m" : time.value() + "ms", time);
            });
  }

  static void refuseUnlessFalse(Translation to, String key) {
    to.take(key)
        .filter(entry -> !entry.is("false"))
        .ifPresent(entry -> to.refuse(entry, "the node would let in clients that it keeps out"));
  }
}
