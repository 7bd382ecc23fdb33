package io.quorate.logins;

import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.ValueType;
import io.quorate.raftqueue.settings.ValueTypes;
import java.time.Duration;
import java.util.List;

/** Settings of the order of backends, and of the HTTP backend. */
public final class BackendSettings {

  /** One backend, or that for the password and that for the rights with a plus between them. */
  public static final String STEP = "oauth2|(internal|ldap|http)(\\+(internal|ldap|http))?";

  private static final SettingGroup GROUP = new SettingGroup();
  private static final ValueType<String> FILE = ValueTypes.optionalPath();
  private static final ValueType<String> LOCATION =
      ValueTypes.text("an http or https URL, or nothing", "|https?://[^\\s#]+");
  private static final ValueType<List<String>> STEPS =
      ValueTypes.list(
          "backends with commas between them",
          ValueTypes.text("internal, ldap, http, oauth2, or a pair such as http+internal", STEP)
              ::parse);

  static final Setting<List<String>> BACKENDS =
      GROUP.declare(
          "auth.backends",
          STEPS,
          "",
          "Who checks a login, in this order: internal, ldap, http or oauth2. In a pair such as http+internal, the second one gives the rights. If it is empty, the settings for tokens and LDAP decide.");
  static final Setting<List<String>> ADMIN_BACKENDS =
      GROUP.declare(
          "auth.admin-backends",
          STEPS,
          "",
          "Takes the place of auth.backends for the HTTP API, the console and the command line.");
  static final Setting<String> USER_URL = declareUrl("user", "a password is right");
  static final Setting<String> VHOST_URL = declareUrl("vhost", "a user may use a virtual host");
  static final Setting<String> RESOURCE_URL =
      declareUrl("resource", "a user may use a queue or an exchange");
  static final Setting<String> TOPIC_URL = declareUrl("topic", "a user may use a routing key");
  static final Setting<String> METHOD =
      GROUP.declare(
          "auth-http.method",
          ValueTypes.oneOf("post", "get"),
          "post",
          "Method of the requests. With get, passwords are a part of the URL.");
  static final Setting<String> CA =
      GROUP.declare(
          "auth-http.ca",
          FILE,
          "",
          "File with the authority of the service, in place of those that Java trusts.");
  static final Setting<String> CERTIFICATE =
      GROUP.declare(
          "auth-http.certificate",
          FILE,
          "",
          "File with a certificate for a service that demands one.");
  static final Setting<String> KEY =
      GROUP.declare(
          "auth-http.key",
          FILE,
          "",
          "File with the key of auth-http.certificate, unless that file has it.");
  static final Setting<Duration> TIMEOUT =
      GROUP.declare(
          "auth-http.timeout",
          ValueTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(1)),
          "5s",
          "Time after which a login or an operation that waits for the service fails.");
  static final Setting<Duration> REMEMBER =
      GROUP.declare(
          "auth-http.remember",
          ValueTypes.duration(Duration.ZERO, Duration.ofDays(1)),
          "0s",
          "Time for which a node does not repeat a request that the service has allowed.");

  private BackendSettings() {}

  /** Secret, because a URL can have a password. */
  private static Setting<String> declareUrl(String subject, String question) {
    return GROUP.declare(
        new Setting<>(
            "auth-http." + subject + "-url",
            LOCATION,
            "",
            "Where the HTTP backend is asked whether " + question + ".",
            true));
  }

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
