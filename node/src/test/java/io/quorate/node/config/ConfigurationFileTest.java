package io.quorate.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.quorate.frontend.core.AmqpSettings;
import io.quorate.raftqueue.settings.Setting;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Files as people type and save them. */
class ConfigurationFileTest {

  @TempDir Path directory;

  @Test
  void skipsAByteOrderMarkAndTakesAllLineEnds() throws Exception {
    Path file = directory.resolve("quorate.conf");
    String text = "\uFEFFcluster.name = shop\r\ndefault.user = Jürgen\ramqp.port = 1\n";
    Files.writeString(file, text);
    Configuration configuration = Configuration.load(file, Map.of(), Map.of());
    assertThat(configuration.get(NodeSettings.CLUSTER_NAME)).isEqualTo("shop");
    assertThat(configuration.get(NodeSettings.DEFAULT_USER)).isEqualTo("Jürgen");
    assertThat(configuration.get(AmqpSettings.PORT)).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "data.dir = /var/lib/quorate # on the fast disk|/var/lib/quorate",
        "data.dir = \"/var/lib/quorate\"|/var/lib/quorate",
        "data.dir = '/disk #2' # the second|/disk #2",
        "data.dir = /disk#2|/disk#2",
        "amqp.loopback-users = guest # only from this machine|[guest]",
        "amqp.loopback-users = # nobody|[]",
        "amqp.port=5673\t#not the default|5673",
        "amqp.port\u00A0=\u00A05673\u00A0|5673",
        "default.user = \"admin\"|admin",
        "default.user = “admin”|admin",
        "default.user = o'brien|o'brien",
        "default.password = a#b=c|a#b=c",
        "default.password = #1|#1",
        "default.password = apple #1|apple #1",
        "default.password = \"apple|\"apple",
        "default.password = apple tree # change it|apple tree",
        "default.password = \"a # $1\" # change it|a # $1",
      })
  void readsTheValueThatTheAuthorMeans(String line, String expected) throws Exception {
    Object value = load(line).get(Settings.named(line.replaceAll("[^a-z.-].*", "")));
    assertThat(value).hasToString(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "ldap.vhost-query|{in_group, \"cn=${vhost},dc=example\"}",
        "ldap.resource-query|{'not', {constant, false}}",
        "ldap.tag-queries|[{administrator, {in_group, \"cn=ops,dc=example\"}}]",
        "ldap.roles|cn=ops,dc=example -> operators ; * -> readers",
        "oauth.scope-aliases|ops -> tag:administrator ; shop -> tag:management",
      })
  void aValueKeepsItsOwnBracketsQuotesAndSemicolons(String name, String text) throws Exception {
    Setting<?> setting = Settings.named(name);
    Object value = load(name + " = " + text + " # a comment").get(setting);
    assertThat(value).isEqualTo(setting.type().parse(text));
  }

  @Test
  void refusesToLeaveADirectoryThatHasTheCommentInItsName() throws Exception {
    Path data = Files.createDirectory(directory.resolve("data # fast"));
    assertThat(
            catchThrowableOfType(ConfigurationException.class, () -> load("data.dir = " + data))
                .problems())
        .singleElement()
        .asString()
        .contains("line 1: data.dir is ambiguous, since " + data + " exists");
    assertThat(load("data.dir = '" + data + "'").get(NodeSettings.DATA_DIR))
        .hasToString(data.toString());
  }

  @Test
  void everyDefaultCanBeWrittenInTheFile() throws Exception {
    Configuration configuration =
        load(
            Settings.all().stream()
                .map(setting -> setting.name() + " = " + setting.defaultText())
                .collect(Collectors.joining("\n")));
    assertThat(Settings.all()).allMatch(configuration::isSet);
  }

  @Test
  void warnsOfAPasswordThatCanBeReadInTwoWays() throws Exception {
    assertThat(load("default.password = apple #tree").warnings())
        .singleElement()
        .asString()
        .contains("line 1: the '#' and the text after it are a part of default.password")
        .doesNotContain("apple", "tree");
    assertThat(load("default.password = 'apple #tree'").warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "listeners.tcp.default = 5672|is a key of RabbitMQ: expected amqp.port,",
        "loopback_users.guest = false|is a key of RabbitMQ: expected amqp.loopback-users,",
        "load_definitions = /etc/definitions.json|is a key of RabbitMQ: expected definitions.file,",
        "heartbeat = 30|is a key of RabbitMQ: expected amqp.heartbeat,",
        "ssl_options.keyfile = key.pem|is a key of RabbitMQ: expected tls.key,",
        "consumer_timeout = 600000|is a key of RabbitMQ: expected shard.consumer-timeout,",
        "collect_statistics_interval = 5000|Quorate has no setting for it",
        "QUORATE_AMQP_PORT=5672|Did you mean 'amqp.port'?",
        "data.dir = \"/var/lib/quorate|data.dir: expected a closing quote",
        "amqp.loopback-users = guest ; local|expected '#' before a comment",
        "amqp.loopback-users = [guest]|without brackets or inner quotes",
        "amqp.loopback-users = guest, \"ops\"|without brackets or inner quotes",
        "; amqp.port = 1|or a comment that begins with '#', got '; …'",
        "default.password: hunter=2|got 'default.password:…'",
      })
  void namesTheLineAndTheCause(String line, String expected) {
    assertThat(catchThrowableOfType(ConfigurationException.class, () -> load(line)).problems())
        .singleElement()
        .asString()
        .contains("quorate.conf line 1: ", expected);
  }

  private Configuration load(String line) throws Exception {
    Path file = Files.write(directory.resolve("quorate.conf"), List.of(line));
    return Configuration.load(file, Map.of(), Map.of());
  }
}
