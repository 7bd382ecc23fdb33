package io.quorate.admin.definitions;

import static io.quorate.admin.definitions.AppliedCluster.ALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.v1.DefinitionsDiff;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.MigrationParameter;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an apply must neither remove nor bring back, although a file seems to ask for it. */
class PruningTest {

  private static final String ORDERS = "'queues': [{$, 'name': 'shop.orders'}]";
  private static final String DEAD = "'exchanges': [{$, 'name': 'shop.dead', 'type': 'topic'}]";
  private static final String SHOP = "^shop\\.";

  private final AppliedCluster target = new AppliedCluster();

  /** Each $ stands for the field with the virtual host "/". */
  private static String file(String... sections) {
    return "{" + String.join(", ", sections).replace("$", "'vhost': '/'") + "}";
  }

  private static String binding(String source, String queue) {
    return "'bindings': [{$, 'source': '%s', 'destination': '%s'}]".formatted(source, queue);
  }

  private void assertRefused(String file, String prune, String reason) {
    assertThat(target.diff(file, prune).getRefusedList())
        .singleElement()
        .asString()
        .contains(reason);
  }

  @Test
  void aMistakeInAFileThatBeganAsAnExportIsRefused() {
    String export = target.load(file(ORDERS, binding("amq.topic", "shop.orders"))).export();
    String typo =
        export.replace("\"destination\": \"shop.orders\"", "\"destination\": \"shop.ordres\"");
    String slip =
        file(
            "'rabbit_version': '4.2.0'",
            "'queues': [{$, 'name': 'shop.new', 'arguments': {'x-max-lenght': 5}}]");

    assertRefused(typo, ALL, "no queue 'shop.ordres'");
    assertRefused(export.replace("amq.topic", "amq.topc"), ALL, "no exchange 'amq.topc'");
    assertRefused(slip, "^none", "did you mean 'x-max-length'?");
    assertRefused(slip.replace("shop.new", "shop.orders"), "^none", "did you mean 'x-max-length'?");
    assertThat(target.load(typo).load(slip).cluster.catalog.queue("/", "shop.new")).isNotNull();
  }

  @Test
  void anotherOriginAndAnUnknownDeadLetterExchangeAreWarnedOf() {
    String file =
        file(
            "'original_vhost_name': 'shop'",
            "'queues': [{'name': 'q', 'arguments': {'x-dead-letter-exchange': 'daed'}}]");

    assertThat(target.plan(file, "/", null).describe(0).getWarningsList())
        .containsExactly(
            "the file was exported from vhost 'shop', not from vhost '/'",
            "the file lacks exchange 'daed', which is the x-dead-letter-exchange of queue 'q' in vhost '/'; the cluster lacks it too");
    assertThat(target.plan(file.replace("shop", "/"), "/", null).describe(0).getWarningsList())
        .hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "'vhosts': [{'name': '/'}]",
        "'queues': [{'vhost': 'other', 'name': 'q'}]",
        "'queues': [{$, 'name': 'mqtt-subscription-device'}]",
        "'parameters': [{$, 'component': 'vhost-limits', 'name': 'limits', 'value': {'max-queues': 9}}]",
        "'parameters': [{$, 'component': 'shovel', 'name': 's', 'value': {'src-queue': 'q'}}]",
        "'parameters': [{$, 'component': 'operator_policy', 'name': 'cap', 'value': {'pattern': '', 'definition': {'max-length': 1}}}]"
      })
  void aFileWithNothingInAVirtualHostCannotPruneIt(String section) {
    assertThat(target.plan(file(section), "/", ALL).isRefused()).as("nothing to lose").isFalse();
    target.load(file(ORDERS, DEAD));

    DefinitionsDiff diff = target.plan(file(section), "/", ALL).describe(0).build();

    assertThat(diff.getRefusedList())
        .singleElement()
        .asString()
        .startsWith("vhost '/': it cannot be pruned by a file that has nothing in it");
    assertThat(diff.getRemoved()).isZero();
    assertThat(target.diff(file(section), ALL).getRemoved()).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'shovel: s -> local'",
        "'federation: e -> c'",
        "'quorate.migration.q'",
        "'subscription/client/link'",
        "'stomp-subscription-abc'",
        "'mqtt-subscription-deviceqos1'",
        "'q.transit-0123456789ab.end'",
        "'q', 'auto_delete': true",
        "'q', 'arguments': {'x-internal-purpose': 'federation'}"
      })
  void theQueueOfAClientOrABridgeIsExportedButNeitherPrunedNorDeclared(String nameAndFields) {
    String name = nameAndFields.split("'")[1];
    target.load(file("'queues': [{$, 'name': " + nameAndFields + "}]", binding("amq.topic", name)));

    assertOnlyImportsDeclare(name);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'federation: e -> c B'",
        "'quorate.migration.q'",
        "'e', 'arguments': {'x-internal-purpose': 'federation'}"
      })
  void theExchangeOfABridgeIsExportedButNeitherPrunedNorDeclared(String nameAndFields) {
    String name = nameAndFields.split("'")[1];
    target.load(
        file(
            "'exchanges': [{$, 'type': 'fanout', 'name': " + nameAndFields + "}]",
            "'bindings': [{$, 'source': 'amq.topic', 'destination_type': 'exchange', 'destination': '%s'}]"
                .formatted(name)));

    assertOnlyImportsDeclare(name);
  }

  private void assertOnlyImportsDeclare(String name) {
    target.load(file(ORDERS)).assertEqualTo(file(ORDERS), ALL);
    String export = target.export();
    AppliedCluster afterItsEnd = new AppliedCluster().load(file(ORDERS));

    assertThat(export).contains("\"name\": \"" + name, "\"destination\": \"" + name);
    afterItsEnd.assertEqualTo(export, ALL);
    assertThat(afterItsEnd.diff(export, null).getWarningsList())
        .singleElement()
        .asString()
        .endsWith("'" + name + "' in vhost '/', and 1 more");
    assertThat(afterItsEnd.load(export).export()).isEqualTo(export);
  }

  @Test
  void aVirtualHostIsNotPrunedDuringItsMigration() {
    target.load(file(ORDERS, DEAD));

    setMigration("BRIDGED");
    assertRefused(file(ORDERS), ALL, "vhost '/': it cannot be pruned while it is being migrated");
    setMigration("FINISHED");
    assertThat(target.apply(file(ORDERS), ALL).cluster.catalog.exchange("/", "shop.dead")).isNull();
  }

  private void setMigration(String phase) {
    String name = MigrationParameter.NAME;
    Map<String, Object> value =
        Map.of(MigrationParameter.PHASE, phase, MigrationParameter.VHOSTS, List.of("/"));
    target
        .cluster
        .change(
            new CatalogChange.PutParameter(
                new ParameterDefinition("", name, name, value, "", false, ParameterDefinition.ANY)))
        .join();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'queues': [{$, 'name': 'other', 'arguments': {'x-dead-letter-exchange': 'shop.dead'}}]",
        "'exchanges': [{$, 'name': 'other', 'type': 'topic', 'arguments': {'alternate-exchange': 'shop.dead'}}]",
        "'policies': [{$, 'name': 'other', 'pattern': 'x', 'definition': {'dead-letter-exchange': 'shop.dead'}}]",
        "'policies': [{$, 'name': 'other', 'pattern': 'x', 'apply-to': 'queues', 'definition': {'history-stream': 'shop.log'}}]",
        "'queues': [{$, 'name': 'other'}], 'bindings': [{$, 'source': 'shop.dead', 'destination': 'other'}]"
      })
  void whatADefinitionOutsideThePatternNeedsGoesOnlyTogetherWithIt(String sections) {
    target.load(file(DEAD, "'queues': [{$, 'name': 'shop.log', 'type': 'stream'}]"));
    target.load(file(sections));

    assertThat(target.diff(file(ORDERS), SHOP).getRefusedList())
        .singleElement()
        .asString()
        .matches(".* 'shop\\..*: the file lacks it, but the .* 'other' .* needs it");
    assertThat(target.apply(file(ORDERS), ALL).export())
        .doesNotContain("other", "shop.dead", "shop.log");
  }

  @Test
  void anExchangeThatFeedsAnExclusiveQueueStays() {
    target.load(file(DEAD));
    target
        .cluster
        .change(new CatalogChange.DeclareQueue("/", "live", true, true, false, "c", -2, Map.of()))
        .join();
    target
        .cluster
        .change(new BindingDefinition("/", "shop.dead", true, "live", "", Map.of()).toBind())
        .join();

    assertRefused(file(ORDERS), ALL, "but the binding of queue 'live'");
  }

  @Test
  void anExchangeTakesItsBindingsToTheQueuesOfTheFile() {
    target.load(file(ORDERS, DEAD, binding("shop.dead", "shop.orders")));

    assertThat(target.apply(file(ORDERS), "dead").export()).doesNotContain("shop.dead");
  }

  @Test
  void anAutoDeleteExchangeThatIsNeededKeepsItsLastBinding() {
    target.load(
        file(
            "'queues': [{$, 'name': 'shop.orders'}, {$, 'name': 'other', 'arguments': {'x-dead-letter-exchange': 'e'}}]",
            "'exchanges': [{$, 'name': 'e', 'type': 'topic', 'auto_delete': true}]",
            binding("e", "shop.orders")));

    assertRefused(file(ORDERS), SHOP, "would go with its last binding, but the queue 'other'");
  }
}
