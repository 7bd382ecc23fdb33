package io.quorate.admin.definitions;

import static io.quorate.admin.definitions.LargeImportTest.section;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.StringReader;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An import names the policies between which only their names decide. */
class TieWarningsTest {

  private static final String QUEUES =
      "'queues': [{'vhost': '/', 'name': 'orders'}, {'vhost': '/', 'name': 'orders.eu'}]";

  private final CatalogBroker cluster = new CatalogBroker();

  private List<String> warnings(String... sections) {
    String file = "{" + String.join(",", sections).replace('\'', '"') + "}";
    ImportReport report =
        new Definitions(cluster.broker, AcceptingBridges.INSTANCE, Runnable::run)
            .importFrom(new StringReader(file), new Definitions.Options(null, false, false))
            .join();
    assertThat(report.isApplied()).isTrue();
    return report.warnings();
  }

  private static String policies(String... items) {
    return "'policies': [" + String.join(",", items) + "]";
  }

  private static String policy(String name, String pattern, int priority, String target) {
    return ("{'vhost': '/', 'name': '%s', 'pattern': '%s', 'priority': %d, 'apply-to': '%s',"
            + " 'definition': {'max-length': 1}}")
        .formatted(name, pattern, priority, target);
  }

  private static String operatorPolicy(String name) {
    return ("{'vhost': '/', 'component': 'operator_policy', 'name': '%s',"
            + " 'value': {'pattern': '', 'apply-to': 'queues', 'definition': {'max-length': 1}}}")
        .formatted(name);
  }

  @Test
  void aPairIsNamedOnceWithItsRemedy() {
    String tied = policies(policy("ttl", "^orders", 1, "all"), policy("ha", ".*", 1, "queues"));
    String warning =
        "policies 'ha' and 'ttl' both match queue 'orders' in vhost '/' with priority 1: Quorate"
            + " applies 'ha', the first by name, and RabbitMQ may apply the other; give them"
            + " different priorities";

    assertThat(warnings(QUEUES, tied)).containsExactly(warning);
    assertThat(warnings(QUEUES)).as("all exist already").containsExactly(warning);
  }

  @Test
  void exchangesAndOperatorPoliciesTieToo() {
    assertThat(
            warnings(
                QUEUES,
                "'exchanges': [{'vhost': '/', 'name': 'in', 'type': 'direct'}]",
                policies(policy("a", "^in", 0, "all"), policy("b", "", 0, "exchanges")),
                "'parameters': [" + operatorPolicy("x") + "," + operatorPolicy("y") + "]"))
        .satisfiesExactly(
            text -> assertThat(text).startsWith("policies 'a' and 'b' both match exchange 'in'"),
            text -> assertThat(text).startsWith("operator policies 'x' and 'y' both match queue"));
  }

  @Test
  void policiesThatDoNotCompeteAreNoTie() {
    assertThat(
            warnings(
                QUEUES,
                policies(
                    policy("winner", "^orders", 0, "queues"),
                    policy("other-name", "^invoices", 0, "queues"),
                    policy("other-type", "", 0, "quorum_queues"),
                    policy("low-a", "", -1, "queues"),
                    policy("low-b", "", -1, "queues")),
                "'parameters': [" + operatorPolicy("x") + "]"))
        .isEmpty();
  }

  @Test
  void theWarningsAreBounded() {
    warnings(policies(policy("all", "", 0, "queues")));

    assertThat(
            warnings(
                section("queues", 50, "'vhost': '/', 'name': 'q#'"),
                section(
                    "policies",
                    50,
                    "'vhost': '/', 'name': 'p#', 'pattern': '^q#$', 'definition': {'max-length': 1}")))
        .hasSize(TieWarnings.MAX_PAIRS + 1)
        .endsWith("30 more pairs of policies match with the same priority");
  }
}
