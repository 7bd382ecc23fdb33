package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.admin.service.AdminSettings;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.node.config.Configuration;
import io.quorate.node.config.ConfigurationException;
import io.quorate.node.config.NodeSettings;
import io.quorate.node.lifecycle.ExitCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommandLineOptionsTest {

  @TempDir Path directory;

  @Test
  void settingsAreFlagsAndSetOptions() throws Exception {
    Configuration configuration =
        configuration(
            "--amqp-port", "1", "--http-port=2", "--set", "admin.port=3", "--set=node.id=1");
    assertThat(configuration.get(AmqpSettings.PORT)).isEqualTo(1);
    assertThat(configuration.get(NodeSettings.HTTP_PORT)).isEqualTo(2);
    assertThat(configuration.get(AdminSettings.PORT)).isEqualTo(3);
  }

  @Test
  void secretsAreNoFlags() {
    refused("QUORATE_DEFAULT_PASSWORD", "--default-password", "secret");
    refused("QUORATE_DEFAULT_PASSWORD", "--set", "default.password=secret");
  }

  @Test
  void aValueThatBeginsWithAnAtSignNamesNoFile() throws Exception {
    assertThat(configuration("--default-user", "@@ops").get(NodeSettings.DEFAULT_USER))
        .isEqualTo("@@ops");
  }

  @Test
  void lastFlagWins() throws Exception {
    assertThat(configuration("--amqp-port", "1", "--amqp-port", "2").get(AmqpSettings.PORT))
        .isEqualTo(2);
  }

  @Test
  void fileComesFromFlagOrEnvironment() throws Exception {
    Path one = Files.writeString(directory.resolve("one"), "amqp.port=1");
    Path two = Files.writeString(directory.resolve("two"), "amqp.port=2");
    Map<String, String> environment = Map.of("QUORATE_CONFIG", two.toString());
    assertThat(
            CommandLineOptions.parse(new String[0])
                .configuration(environment)
                .get(AmqpSettings.PORT))
        .isEqualTo(2);
    assertThat(
            CommandLineOptions.parse(new String[] {"--config", one.toString()})
                .configuration(environment)
                .get(AmqpSettings.PORT))
        .isEqualTo(1);
  }

  @Test
  void errorsSuggestTheNearestName() {
    refused("unknown flag --amqp-prot. Did you mean '--amqp-port'?", "--amqp-prot", "1");
    refused("unknown flag --amqp-prot. Did you mean '--amqp-port'?", "--amqp-prot=1");
    refused("unknown argument 'start'", "start");
    refused("--amqp-port", "--amqp-port");
    refused("unknown setting 'amqp.prot'. Did you mean 'amqp.port'?", "--set", "amqp.prot=1");
  }

  @Test
  void usageListsTheExitCodes() throws Exception {
    String usage = CommandLineOptions.parse(new String[0]).usage();
    for (ExitCode code : ExitCode.values()) {
      assertThat(usage).contains(code.number() + "  " + code.description());
    }
    assertThat(ExitCode.values()).extracting(ExitCode::number).doesNotHaveDuplicates();
  }

  private static Configuration configuration(String... arguments) throws ConfigurationException {
    return CommandLineOptions.parse(arguments).configuration(Map.of());
  }

  private static void refused(String expected, String... arguments) {
    assertThatThrownBy(() -> configuration(arguments))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining(expected);
  }
}
