package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.admin.service.AdminSettings;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.node.config.Configuration;
import io.quorate.node.config.ConfigurationException;
import io.quorate.node.config.NodeSettings;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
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
  void theCheckReadsTheKeysAsAStartDoes() throws Exception {
    Path key = Files.writeString(directory.resolve("key.pem"), ClusterKey.create(), UTF_16);
    String missing = directory.resolve("missing.pem").toString();

    assertThatThrownBy(() -> check("--cluster-key", key.toString()))
        .hasMessageContainingAll("cluster.key", "UTF-8");
    assertThatThrownBy(() -> check("--tls-certificate", missing, "--tls-key", missing))
        .hasMessageContaining(missing);
    Files.writeString(key, ClusterKey.create());
    assertThat(check("--cluster-key", key.toString())).contains("cluster.key");
  }

  private String check(String... flags) throws ConfigurationException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Stream<String> first = Stream.of("--check-config", "--data-dir", directory.toString());
    String[] arguments = Stream.concat(first, Stream.of(flags)).toArray(String[]::new);
    QuorateNode.configure(arguments, Map.of(), new PrintStream(out, true, UTF_8));
    return out.toString(UTF_8);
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
