package io.quorate.node.config.rabbitmq;

import java.util.List;
import java.util.Optional;

/** What RabbitMQ's keys for TLS mean here. All ports of a node share one certificate. */
final class RabbitMqTls {

  /**
   * The keys of a backend's connections that change neither who may log in, nor with which rights.
   */
  static final String HARMLESS_FOR_CLIENTS =
      "ssl_hostname_verification|ssl_options(\\.(hostname_verification|sni|dh|dhfile"
          + "|server_name_indication|fail_if_no_peer_cert|honor_.*|log_alert|reuse_sessions"
          + "|client_renegotiation|secure_renegotiate|versions\\..*|depth))?";

  private RabbitMqTls() {}

  /** For the connections to a backend, whose keys and settings have these beginnings. */
  static void translateClient(Translation to, String keys, String settings) {
    to.copy(settings + "ca", keys + "cacertfile");
    to.copy(settings + "certificate", keys + "certfile");
    to.copy(settings + "key", keys + "keyfile");
    to.take(keys + "verify")
        .filter(one -> one.is("verify_none"))
        .ifPresent(
            one ->
                to.warn(
                    one,
                    "has no effect here: passwords go only to a server with a trusted certificate. Set "
                        + keys
                        + "cacertfile"));
    RabbitMqLogins.refuseUnlessFalse(to, keys + "crl_check");
  }

  /**
   * Runs after the listeners are translated.
   *
   * @param isLogin whether a certificate can replace the password
   */
  static void translate(Translation to, boolean isLogin) {
    List.of("management.ssl.", "management.listener.ssl_opts.", "prometheus.ssl.")
        .forEach(group -> refuseRequiredCertificates(to, group));
    Optional<Entry> old = to.take("management.listener.ssl").filter(one -> !one.is("false"));
    Optional<Entry> encryptedApi = to.take("management.ssl.port").or(() -> old);
    boolean hasEncryptedApi = encryptedApi.isPresent();
    if (!to.has("amqp.tls-port")
        && !to.has("mqtt.tls-port")
        && !to.has("stream.tls-port")
        && !to.has("stomp.tls-port")
        && !hasEncryptedApi) {
      return;
    }
    Optional<Entry> certificate =
        to.take(
            "ssl_options.certfile",
            "management.ssl.certfile",
            "management.listener.ssl_opts.certfile");
    String group = certificate.map(one -> one.key().replace("certfile", "")).orElse("ssl_options.");
    if (certificate.isEmpty() && !to.isSet("tls.certificate")) {
      encryptedApi.ifPresent(
          one -> to.refuse(one, "without a certfile, the HTTP API would be unencrypted"));
    }
    certificate.ifPresent(
        entry -> {
          // RabbitMQ looks for the key in the file of the certificate if it has no other
          to.set("tls.certificate", entry.value(), entry);
          if (!to.has("tls.key")) {
            to.set("tls.key", entry.value(), entry);
          }
          if (!hasEncryptedApi) {
            to.warn(entry, "also encrypts the HTTP API and the console: use https for api.port");
          }
        });
    to.copy("tls.key", group + "keyfile");
    to.copy("tls.key-password", group + "password");
    to.copy("tls.issuers", group + "cacertfile");
    // RabbitMQ's operator repeats these files for the HTTP API, where they do have their effect
    for (String file : List.of("keyfile", "cacertfile")) {
      to.take(group + file).ifPresent(one -> to.take(one.key(), "management.ssl." + file));
    }
    translateVersions(to, to.takeAll(group + "versions"));
    translateClients(to, isLogin);
    RabbitMqLogins.refuseUnlessFalse(to, "ssl_options.crl_check");
    to.takeAll("ssl_options.verify_fun").stream()
        .findFirst()
        .ifPresent(one -> to.refuse(one, "the node would let in clients that it keeps out"));
    for (String key : List.of("ssl_options.cert", "ssl_options.key")) {
      for (Entry inline : to.takeAll(key)) {
        to.refuse(inline, "keys and certificates are read from files: use certfile and keyfile");
      }
    }
  }

  /** The ports for HTTP cannot demand a certificate. */
  private static void refuseRequiredCertificates(Translation to, String group) {
    Optional<Entry> verify = takeVerifyPeer(to, group + "verify");
    to.take(group + "fail_if_no_peer_cert")
        .or(() -> verify)
        .filter(one -> !one.is("false"))
        .ifPresent(one -> to.refuse(one, "the node would let in clients without a certificate"));
  }

  /** The key if it asks for certificates. A misspelled value must not turn their check off. */
  private static Optional<Entry> takeVerifyPeer(Translation to, String key) {
    Optional<Entry> verify = to.take(key);
    verify
        .filter(one -> !one.is("verify_peer") && !one.is("verify_none"))
        .ifPresent(one -> to.refuse(one, "expected verify_peer or verify_none"));
    return verify.filter(one -> one.is("verify_peer"));
  }

  private static void translateVersions(Translation to, List<Entry> versions) {
    List<String> known =
        versions.stream().map(Entry::value).filter(one -> one.matches("tlsv1\\.[23]")).toList();
    if (!known.isEmpty()) {
      to.set("tls.versions", String.join(",", known), versions.get(0));
    }
    versions.stream()
        .filter(one -> !known.contains(one.value()))
        .forEach(one -> to.warn(one, "has no effect here: only TLS 1.2 and 1.3 are offered"));
  }

  /** Without verify_peer, RabbitMQ asks for no certificates, whatever the authority. */
  private static void translateClients(Translation to, boolean isLogin) {
    Optional<Entry> verify = takeVerifyPeer(to, "ssl_options.verify");
    Optional<Entry> required = to.take("ssl_options.fail_if_no_peer_cert");
    if (verify.isEmpty()) {
      required
          .filter(one -> !one.is("false"))
          .ifPresent(one -> to.refuse(one, "it needs ssl_options.verify = verify_peer"));
      return;
    }
    to.copy("tls.client-ca", "ssl_options.cacertfile");
    if (!to.isSet("tls.client-ca")) {
      // RabbitMQ's HTTP API wants a password, whatever the mechanisms
      to.set("admin.certificate-login", "false", verify.get());
    }
    to.copy("tls.client-depth", "ssl_options.depth");
    // since version 26, Erlang requires a certificate unless it is told otherwise
    to.set(
        "tls.require-client-certificate",
        required.map(Entry::value).orElse("true"),
        required.orElse(verify.get()));
    to.set("tls.login-from", isLogin ? "distinguished_name" : "", verify.get());
    if (isLogin) {
      to.take("ssl_cert_login_from")
          .ifPresent(
              one -> to.set("tls.login-from", one.value().replace("_alt_", "_alternative_"), one));
      to.copy("tls.login-san-type", "ssl_cert_login_san_type");
      to.copy("tls.login-san-index", "ssl_cert_login_san_index");
    }
  }
}
