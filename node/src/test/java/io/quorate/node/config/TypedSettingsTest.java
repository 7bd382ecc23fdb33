package io.quorate.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.frontend.core.AmqpSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A node understands the files and variables that people write, or says that it does not. */
class TypedSettingsTest {

  @TempDir Path directory;

  private final Map<String, String> environment = new HashMap<>();

  private Configuration load() throws ConfigurationException {
    return Configuration.load(null, environment, Map.of("rabbitmq.dir", directory.toString()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "default_user =\u00a0shop",
        "default_user\u00a0= shop",
        "\u00a0default_user = shop\u202f",
        "default_user = shop\u00a0# ours",
        "default_user =\u00a0'shop'"
      })
  void aNoBreakSpaceIsASpace(String line) throws Exception {
    Files.writeString(directory.resolve("rabbitmq.conf"), line);

    assertThat(load().get(NodeSettings.DEFAULT_USER)).isEqualTo("shop");
  }

  @Test
  void doubleQuotesThatStayInAPasswordGetAWarning() throws Exception {
    Files.writeString(directory.resolve("rabbitmq.conf"), "default_pass = \"a\"");

    assertThat(load().get(NodeSettings.DEFAULT_PASSWORD)).isEqualTo("\"a\"");
    assertThat(load().warnings()).singleElement().asString().contains("its double quotes");
  }

  @Test
  void aKeywordInAnotherCaseHasItsEffectAndAMisspelledOneIsRefused() throws Exception {
    String text =
        """
        listeners.ssl.default = 5671
        ssl_options.certfile = /certificate
        ssl_options.keyfile = /key
        ssl_options.cacertfile = /authority
        ssl_options.verify = %s
        ssl_options.fail_if_no_peer_cert = %s
        """;
    Files.writeString(directory.resolve("rabbitmq.conf"), text.formatted("VERIFY_PEER", "True"));
    assertThat(load().get(NodeSettings.TLS_CLIENT_CA)).isEqualTo("/authority");
    assertThat(load().get(NodeSettings.TLS_REQUIRE_CLIENT_CERTIFICATE)).isEqualTo("true");

    Files.writeString(directory.resolve("rabbitmq.conf"), text.formatted("verify-peer", "false"));
    assertThatThrownBy(this::load).hasMessageContaining("expected verify_peer or verify_none");
  }

  @Test
  void thePresentNamesOfTheLimitsHaveTheirEffect() throws Exception {
    Files.writeString(
        directory.resolve("rabbitmq.conf"),
        "max_connections = 70\nmax_channels_per_connection = 9");

    Configuration configuration = load();

    assertThat(configuration.get(AmqpSettings.MAX_CONNECTIONS)).isEqualTo(70);
    assertThat(configuration.get(AmqpSettings.CHANNEL_MAX)).isEqualTo(9);
    assertThat(configuration.warnings()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "RABBITMQ_CONF_ENV_FILE",
        "RABBITMQ_CONFIG_FILE",
        "RABBITMQ_CONFIG_FILES",
        "RABBITMQ_ADVANCED_CONFIG_FILE",
        "RABBITMQ_ENABLED_PLUGINS_FILE",
        "QUORATE_RABBITMQ_DIR",
        "QUORATE_DEFINITIONS_FILE"
      })
  void aVariableThatNamesNoFileGetsAWarning(String variable) throws Exception {
    environment.put(variable, directory.resolve("missing").toString());

    assertThat(load().warnings())
        .singleElement()
        .asString()
        .contains(variable + ": ", directory.resolve("missing").toString());
  }

  @ParameterizedTest
  @CsvSource({
    "rabbitmq.CONF,rabbitmq.CONF",
    "rabbitmq.CONF,rabbitmq.conf",
    "rabbitmq.txt,rabbitmq.txt",
    "'rabbitmq.conf ',rabbitmq.conf"
  })
  void aVariableThatNearlyNamesAFileIsRefused(String named, String existing) throws Exception {
    Files.writeString(directory.resolve(existing), "heartbeat = 5");
    environment.put("RABBITMQ_CONFIG_FILE", directory.resolve(named).toString());

    assertThatThrownBy(this::load)
        .hasMessageContainingAll("RABBITMQ_CONFIG_FILE", "but " + directory.resolve(existing));
  }

  @Test
  void anIncludeOfNoFileGetsAWarning() throws Exception {
    Files.writeString(directory.resolve("rabbitmq.conf"), "include tls.conf\ninclude more/*.conf");

    assertThat(load().warnings())
        .singleElement()
        .asString()
        .endsWith("line 1: there is no file tls.conf to include");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "QUORATE_LDAP_TAG_QUERIES|[{%s, {constant, true}}]",
        "QUORATE_OAUTH_SCOPE_ALIASES|ops -> quorate.tag:%s"
      })
  void aNearMissOfATagIsRefusedAndAnotherTagGetsAWarning(String variable, String form)
      throws Exception {
    environment.put(variable, form.formatted("monitoring"));
    assertThat(load().warnings()).isEmpty();

    environment.put(variable, form.formatted("billing"));
    assertThat(load().warnings()).singleElement().asString().contains("'billing' gives no right");

    environment.put(variable, form.formatted("managment"));
    assertThatThrownBy(this::load).hasMessageContainingAll(variable, "did you mean 'management'?");
  }
}
