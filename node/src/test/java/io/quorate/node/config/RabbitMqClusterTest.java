package io.quorate.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes with the file of a RabbitMQ cluster never become several clusters. */
class RabbitMqClusterTest {

  private static final String BACKEND = "cluster_formation.peer_discovery_backend = ";
  private static final String SIZE = "cluster_formation.target_cluster_size_hint = ";
  private static final String NODES = "cluster_formation.classic_config.nodes.";

  @TempDir Path directory;

  private final Map<String, String> environment = new HashMap<>();

  @Test
  void thePrintedLinesMakeOneClusterOfAllPods() throws Exception {
    write(BACKEND + "k8s", SIZE + 3, "cluster_formation.k8s.hostname_suffix = .nodes.shop");
    runAsPod("mq-0");
    follow(refusal());
    for (int pod = 0; pod < 3; pod++) {
      runAsPod("mq-" + pod);
      assertThat(load().thisNode().id()).isEqualTo(pod + 1);
      assertThat(load().clusterNodes())
          .hasToString("[1@mq-0.nodes.shop:6671, 2@mq-1.nodes.shop:6671, 3@mq-2.nodes.shop:6671]");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", SIZE + 1})
  void onlyTheFirstPodStartsAlone(String size) throws Exception {
    write(BACKEND + "rabbit_peer_discovery_k8s", size);
    runAsPod("mq-0");
    assertAlone();
    environment.put("RABBITMQ_NODENAME", "rabbit@mq-1.nodes");
    assertThat(refusal()).contains(NODES + "1 = rabbit@mq-0.nodes\n");
  }

  @Test
  void podsThatAreNamedByTheirAddressesKeepTheirOrder() throws Exception {
    environment.put("RABBITMQ_NODENAME", "rabbit@10.1.2.3");
    write(BACKEND + "k8s");
    runAsPod("mq-0");
    assertAlone();
    write(BACKEND + "k8s", SIZE + 1);
    runAsPod("mq-1");
    follow(refusal());
    assertThat(load().thisNode().id()).isEqualTo(2);
  }

  @Test
  void aServerFindsItsEntryByItsShortNameOrInItsFileOfVariables() throws Exception {
    write(NODES + "1 = rabbit@a", NODES + "2 = rabbit@b");
    environment.putAll(Map.of("QUORATE_CLUSTER_KEY", "cluster.pem", "HOSTNAME", "b.example"));
    assertThat(load().thisNode()).hasToString("2@b:6671");
    Files.writeString(directory.resolve("rabbitmq-env.conf"), "NODENAME=rabbit@a\n");
    assertThat(load().thisNode()).hasToString("1@a:6671");
  }

  @Test
  void thePodsOfADeploymentHaveNoFirstOne() throws Exception {
    write(BACKEND + "k8s");
    runAsPod("mq-5d8f7c-24567");
    assertThat(refusal()).contains("each node would be alone");
  }

  @Test
  void aFileForKubernetesStartsOneNodeElsewhere() throws Exception {
    write(BACKEND + "k8s", SIZE + 3);
    assertAlone();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        BACKEND + "dns",
        BACKEND + "rabbit_peer_discovery_consul",
        NODES + "1 = rabbit@a\n" + NODES + "2 = rabbit@b"
      })
  void aNodeThatCannotKnowMustBeToldThatItIsAlone(String lines) throws Exception {
    write(lines);
    assertThat(refusal()).endsWith(SIZE + 1);
    write(lines, SIZE + 1);
    assertAlone();
  }

  @Test
  void aCookieDoesNotReplaceTheClusterKey() throws Exception {
    environment.putAll(Map.of("RABBITMQ_ERLANG_COOKIE", "secret", "HOSTNAME", "b"));
    assertThat(load().clusterNodes()).hasSize(1);
    write(BACKEND + "classic", NODES + "1 = rabbit@a", NODES + "2 = rabbit@b");
    assertThat(refusal())
        .contains("quorate cluster key cluster.pem", "QUORATE_CLUSTER_KEY=", "cookie");
    environment.put("QUORATE_CLUSTER_KEY", "cluster.pem");
    assertThat(load().thisNode()).hasToString("2@b:6671");
  }

  private void assertAlone() throws Exception {
    assertThat(load().clusterNodes()).hasSize(1);
    assertThat(load().warnings()).anyMatch(line -> line.contains("looks for no others"));
  }

  private void runAsPod(String name) {
    environment.putAll(Map.of("KUBERNETES_SERVICE_HOST", "kubernetes", "HOSTNAME", name));
  }

  private void follow(String advice) throws Exception {
    List<String> lines = advice.lines().map(String::strip).toList();
    write(lines.stream().filter(line -> line.startsWith("cluster_")).toArray(String[]::new));
    lines.stream()
        .filter(line -> line.startsWith("QUORATE_"))
        .map(line -> line.split("=", 2))
        .forEach(variable -> environment.put(variable[0], variable[1]));
  }

  private void write(String... lines) throws Exception {
    Files.write(directory.resolve("rabbitmq.conf"), List.of(lines));
  }

  private String refusal() {
    return String.join(
        "\n", catchThrowableOfType(ConfigurationException.class, this::load).problems());
  }

  private Configuration load() throws ConfigurationException {
    return Configuration.load(
        null, environment, Map.of("rabbitmq.dir", directory.toString(), "bind.host", "0.0.0.0"));
  }
}
