package io.quorate.node.config.rabbitmq;

import java.util.List;

/** What the keys of RabbitMQ's HTTP backend mean here. */
final class RabbitMqHttp {

  private static final String GROUP = "auth_http.";

  private RabbitMqHttp() {}

  /**
   * @param backend the key that turns the plugin on
   */
  static void translate(Translation to, Entry backend) {
    for (String subject : List.of("user", "vhost", "resource", "topic")) {
      to.set("auth-http." + subject + "-url", "http://localhost:8000/auth/" + subject, backend);
      to.copy("auth-http." + subject + "-url", GROUP + subject + "_path");
    }
    to.set("auth-http.method", "get", backend);
    to.copy("auth-http.method", GROUP + "http_method");
    to.set("auth-http.timeout", "15s", backend);
    RabbitMqLogins.translateTimeout(to, GROUP + "request_timeout", "auth-http.timeout");
    RabbitMqTls.translateClient(to, GROUP + "ssl_options.", "auth-http.");
    to.refuseOthers(
        GROUP,
        "auth_http\\.(connection_timeout|authorization_failure_disclosure|"
            + RabbitMqTls.HARMLESS_FOR_CLIENTS
            + ")");
  }
}
