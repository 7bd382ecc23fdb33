package io.quorate.admin.definitions;

import static io.quorate.admin.definitions.AppliedCluster.ALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.quorate.admin.Structs;
import io.quorate.admin.v1.DefinitionDifference;
import io.quorate.admin.v1.DefinitionsDiff;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.lang.management.ManagementFactory;
import java.math.BigDecimal;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class PlannerTest {

  private static final String ROOT = file("'exchanges': [{$, 'name': 'root', 'type': 'topic'}]");

  private final AppliedCluster target = new AppliedCluster();

  /** Each $ stands for the field with the virtual host "/". */
  private static String file(String... sections) {
    return "{" + String.join(", ", sections).replace("$", "'vhost': '/'") + "}";
  }

  private static String queue(String fields) {
    return file("'queues': [{$, 'name': 'q', " + fields + "}]");
  }

  private static List<String> steps(DefinitionsDiff diff) {
    return diff.getDifferencesList().stream()
        .map(one -> one.getAction() + " " + one.getKind() + " " + one.getName())
        .toList();
  }

  private static List<String> values(DefinitionDifference difference) {
    return difference.getFieldsList().stream()
        .map(
            one ->
                "%s %s %s"
                    .formatted(
                        one.getName(),
                        Structs.toObject(one.getOldValue()),
                        Structs.toObject(one.getNewValue())))
        .toList();
  }

  private void declare(String name, boolean isExclusive, Map<String, Object> arguments) {
    String owner = isExclusive ? "connection" : null;
    target
        .cluster
        .change(
            new CatalogChange.DeclareQueue(
                "/", name, true, isExclusive, false, owner, isExclusive ? -2 : 0, arguments))
        .join();
    target
        .cluster
        .change(new BindingDefinition("/", "amq.topic", true, name, "k", arguments).toBind())
        .join();
  }

  @Test
  void aQueueGetsTheArgumentsThatCountAndKeepsTheOthers() {
    Map<String, Object> kept = Map.of("note", "n", "x-queue-leader-locator", "balanced");
    target.apply(
        queue(
            "'arguments': {'x-max-length': 5, 'x-expires': 9, 'note': 'n', 'x-queue-leader-locator': 'balanced'}"),
        null);
    String next = queue("'arguments': {'x-max-length': 7}");

    assertThat(values(target.diff(next, null).getDifferences(0)))
        .containsExactly("arguments.x-expires 9 null", "arguments.x-max-length 5 7");
    assertThat(target.apply(next, null).cluster.catalog.queue("/", "q").arguments())
        .hasSize(3)
        .containsAllEntriesOf(kept)
        .containsEntry("x-max-length", 7L);
  }

  /** The catalog accepts a declaration with the previous arguments, and changes nothing. */
  @Test
  void theFormerFileRollsAChangeBack() {
    String former = queue("'arguments': {'x-max-length': 5}");
    target.apply(former, null).apply(queue("'arguments': {'x-max-length': 7}"), null);

    assertThat(steps(target.diff(former, null))).containsExactly("change queue q");
    assertThat(target.apply(former, null).cluster.catalog.queue("/", "q").arguments())
        .isEqualTo(Map.of("x-max-length", 5L));
  }

  @Test
  void whatCannotChangeIsRefusedByName() {
    String exchange = "'exchanges': [{$, 'name': 'e', 'type': '%s'}]";
    target.apply(queue("'durable': true"), null).apply(file(exchange.formatted("topic")), null);

    Map.of(
            queue("'auto_delete': true"), "'auto_delete' is false, but the file has true",
            queue("'type': 'quorum'"), "x-queue-type",
            queue("'arguments': {'x-max-priority': 3}"), "x-max-priority cannot change",
            queue("'arguments': {'x-max-length': -1}"), "invalid arg 'x-max-length'",
            file(exchange.formatted("direct")), "an exchange cannot change",
            file("'queues': [{$, 'name': 'n'}, {$, 'name': 'n', 'durable': false}]"), "twice")
        .forEach(
            (file, reason) -> {
              assertThat(target.plan(file, null).isRefused()).isTrue();
              assertThat(target.diff(file, null).getRefusedList())
                  .singleElement()
                  .asString()
                  .contains(reason);
            });
  }

  @Test
  void aQueueWithoutATypeFitsTheDefaultTypeOfItsVirtualHost() {
    String file =
        file(
            "'vhosts': [{'name': '/', 'default_queue_type': 'quorum'}]",
            "'queues': [{$, 'name': 'q'}]");

    target.apply(file, null).assertEqualTo(file, ALL);
    assertThat(target.cluster.catalog.queue("/", "q").type()).isEqualTo("quorum");
  }

  @Test
  void additionsPrecedeChangesOfQueuesAndThesePrecedeRemovals() {
    String policy =
        "{$, 'name': '%s', 'pattern': 'q', 'priority': %d, 'definition': {'expires': 9}}";
    target.apply(
        file(
            "'queues': [{$, 'name': 'q'}, {$, 'name': 'old'}]",
            "'exchanges': [{$, 'name': 'gone', 'type': 'topic'}]",
            "'policies': ["
                + policy.formatted("a-high", 2)
                + ","
                + policy.formatted("low", 1)
                + "]",
            "'bindings': [{$, 'source': 'amq.topic', 'destination': 'q', 'routing_key': 'a'}]"),
        null);
    String next =
        file(
            "'queues': [{$, 'name': 'q', 'arguments': {'x-message-ttl': 1}}, {$, 'name': 'new'}]",
            "'bindings': [{$, 'source': 'amq.topic', 'destination': 'q', 'routing_key': 'b'}]");

    assertThat(steps(target.diff(next, null)))
        .containsExactly("add queue new", "add binding q", "change queue q");
    assertThat(steps(target.diff(next, ALL)))
        .containsExactly(
            "add queue new",
            "add binding q",
            "change queue q",
            "remove binding q",
            "remove exchange gone",
            "remove queue old",
            "remove policy low",
            "remove policy a-high");
    assertThat(steps(target.diff(next, "^o"))).endsWith("change queue q", "remove queue old");
  }

  @Test
  void theRoutesOfAPolicyPrecedeItAndOtherBindingsFollowIt() {
    String next =
        file(
            "'policies': [{$, 'name': 'p', 'pattern': '^q', 'apply-to': 'queues', 'definition': {'message-ttl': 1, 'dead-letter-exchange': 'dead'}}]",
            "'exchanges': [{$, 'name': 'dead', 'type': 'fanout'}, {$, 'name': 'far', 'type': 'fanout'}]",
            "'queues': [{$, 'name': 'late'}, {$, 'name': 'q'}]",
            """
            'bindings': [{$, 'source': 'amq.topic', 'destination': 'q'},
              {$, 'source': 'dead', 'destination': 'far', 'destination_type': 'exchange'},
              {$, 'source': 'far', 'destination': 'late'}]""");

    assertThat(steps(target.diff(next, null)))
        .containsExactly(
            "add exchange dead",
            "add exchange far",
            "add queue late",
            "add queue q",
            "add binding far",
            "add binding late",
            "add policy p",
            "add binding q");
  }

  @Test
  void aNewTimeToLiveWaitsForTheRouteOfAQueueThatTheFileLacks() {
    declare("q", false, Map.of("x-dead-letter-exchange", "amq.fanout"));
    String next =
        file(
            "'policies': [{$, 'name': 'p', 'pattern': '^q', 'definition': {'message-ttl': 1}}]",
            "'queues': [{$, 'name': 'late'}]",
            "'bindings': [{$, 'source': 'amq.fanout', 'destination': 'late'}]");

    assertThat(steps(target.diff(next, null)))
        .containsExactly("add queue late", "add binding late", "add policy p");
  }

  @Test
  void aPolicyKeepsASettingUntilTheQueueHasItAsAnArgument() {
    String both =
        file(
            "'policies': [{$, 'name': 'p', 'pattern': '^q', 'definition': {%s}}]",
            "'queues': [{$, 'name': 'q', 'arguments': {%s}}]");
    String ttl = "'x-message-ttl': 1";
    target.apply(both.formatted("'max-length': 9, 'message-ttl': 1", ""), null);
    String moved = both.formatted("'max-length': 9", ttl);

    assertThat(steps(target.diff(both.formatted("'dead-letter-exchange': ''", ttl), null)))
        .as("the argument may need what the policy gets")
        .containsExactly("change policy p", "change queue q");
    assertThat(steps(target.diff(both.formatted("'message-ttl': 1", "'x-expires': 9"), null)))
        .as("the lost key does not move")
        .containsExactly("change policy p", "change queue q");
    assertThat(steps(target.diff(moved, null)))
        .containsExactly("change queue q", "change policy p");
    target.apply(moved, null).assertEqualTo(moved, null);
  }

  @Test
  void anAutoDeleteExchangeOfTheFileKeepsItsLastBinding() {
    String exchange = "'exchanges': [{$, 'name': 'e', 'type': 'topic', 'auto_delete': true}]";
    target.apply(
        file(
            exchange,
            "'queues': [{$, 'name': 'q'}]",
            "'bindings': [{$, 'source': 'e', 'destination': 'q'}]"),
        null);
    String bound =
        file(
            exchange,
            "'bindings': [{$, 'source': 'e', 'destination': 'amq.topic', 'destination_type': 'exchange'}]");

    assertThat(target.diff(file(exchange), ALL).getRefusedList())
        .singleElement()
        .asString()
        .startsWith("exchange 'e' in vhost '/': it is auto-delete and would go");
    target.apply(bound, ALL).assertEqualTo(bound, ALL);
  }

  @Test
  void onlyTheConfirmedRemovalsPass() {
    String kept = queue("'durable': true");
    String old = file("'queues': [{$, 'name': 'old'}]");
    String digest = target.apply(old, null).diff(kept, ALL).getRemovalsDigest();
    Predicate<String> isRefused =
        confirmed -> {
          Plan plan = target.plan(kept, ALL);
          plan.requireRemovals(confirmed);
          return plan.isRefused();
        };

    target.apply(kept, null);
    assertThat(isRefused).as("the additions do not count").rejects(digest);
    target.apply(kept, ALL).apply(old, null);
    assertThat(isRefused).as("another queue has that name").accepts(digest);
    String later = target.diff(kept, ALL).getRemovalsDigest();
    declare("new", false, Map.of());
    assertThat(isRefused).accepts(later);
  }

  @Test
  void aNumberCanBeASecret() {
    String file =
        file(
            "'users': [{'name': 'a', 'password': 4711}, {'name': 'b', 'password': ['4711']}, {'name': 'c', 'password_hash': 4711}, {'name': 'd', 'quorate_password_hash': '4711'}, [{'password': 4711}]]",
            "'global_parameters': [{'name': 'g', 'value': 4711}]",
            "'parameters': [{$, 'component': 'shovel', 'name': 's', 'value': {'reconnect-delay': 5, 'dest-headers': {'pin': 4711, 'expires': 4711, 'queue': '4711'}}}]");

    DefinitionsDiff diff = target.diff(file, null).toBuilder().clearRemovalsDigest().build();

    assertThat(diff.getRefusedList()).hasSize(5).anyMatch(text -> text.endsWith("got a number"));
    assertThat(diff.toString()).doesNotContain("4711");
    assertThat(values(diff.getDifferences(0))).contains("value.reconnect-delay null 5");
  }

  @Test
  void pruningSparesWhatBelongsToClientsOperatorsAndOtherVirtualHosts() {
    target.load(
        file(
            "'vhosts': [{'name': 'other'}]",
            "'users': [{'name': 'u'}]",
            "'queues': [{'vhost': 'other', 'name': 'q'}, {$, 'name': 'a', 'auto_delete': true}]",
            "'bindings': [{$, 'source': 'amq.topic', 'destination': 'a'}]",
            "'parameters': [{$, 'component': 'operator_policy', 'name': 'cap', 'value': {'pattern': '', 'definition': {'max-length': 1}}}]"));
    declare("exclusive", true, Map.of());
    declare("amq.gen-1", false, Map.of());
    declare("mqtt-subscription-device", false, Map.of());
    declare("plain", false, Map.of());

    assertThat(steps(target.diff(ROOT, ALL)))
        .containsExactly("add exchange root", "remove binding plain", "remove queue plain");
    assertThat(target.apply(ROOT, ALL).cluster.catalog.queues())
        .extracting(QueueDefinition::name)
        .hasSize(5)
        .doesNotContain("plain");
  }

  @Test
  void whatTheFileNeedsOrHasInAnInvalidFormIsNotPruned() {
    String dead = "'queues': [{$, 'name': 'q', 'arguments': {'x-dead-letter-exchange': 'dead'}}]";
    target.apply(file(dead, "'exchanges': [{$, 'name': 'dead', 'type': 'topic'}]"), null);

    assertThat(target.diff(file(dead), ALL).getRefusedList())
        .containsExactly(
            "exchange 'dead' in vhost '/': the file lacks it, but the queue 'q' in vhost '/' needs it");
    DefinitionsDiff invalid =
        target.diff(file("'queues': [{$, 'name': 'q', 'durable': 5}, {$, 'name': 'r'}]"), ALL);
    assertThat(invalid.getRefusedList()).hasSize(1);
    assertThat(invalid.getRemoved()).isZero();
    for (String pattern : List.of("", "(")) {
      assertThatThrownBy(() -> target.plan(ROOT, pattern)).hasMessageContaining("invalid pattern");
    }
  }

  @Test
  void aRepeatedFieldAndAnUnknownSectionAreRefused() {
    assertThatThrownBy(() -> target.plan(queue("'durable': true, 'durable': false"), null))
        .hasMessageContaining("'durable' is given twice");
    assertThatThrownBy(() -> target.plan(file("'of_the_shop': [{$, 'name': 'q'}]"), ALL))
        .hasMessageContaining("unknown field 'of_the_shop'");
  }

  @Test
  void anAutoDeleteExchangeThatLosesItsLastBindingIsShownAsRemoved() {
    target.apply(
        file(
            "'queues': [{$, 'name': 'q'}]",
            "'exchanges': [{$, 'name': 'e', 'type': 'topic', 'auto_delete': true}]",
            "'bindings': [{$, 'source': 'e', 'destination': 'q'}]"),
        null);

    assertThat(steps(target.diff(queue("'durable': true"), "^q")))
        .containsExactly("remove binding q", "remove exchange e");
  }

  @Test
  void aDiffAfterAnExportIsEmptyForEachTypeOfAmqp() {
    declare(
        "q",
        false,
        Map.of(
            "x-max-length",
            (short) 5,
            "x-delayed-retry-jitter",
            0.1f,
            "bytes",
            new byte[] {65, -1},
            "time",
            new Date(5_000),
            "decimal",
            new BigDecimal("1.50"),
            "nan",
            Double.NaN,
            "nested",
            List.of(Map.of("a", 1, "b", 2.0))));

    target.assertEqualTo(target.export(), ALL);
  }

  @Test
  void aDiffHasNoSecretAndTakesAMatchingPasswordAsEqual() {
    String file =
        file(
            "'users': [{'name': 'u', 'password': 'hunter#'}]",
            "'global_parameters': [{'name': 'g', 'value': 'hunter#'}]",
            "'parameters': [{$, 'component': 'shovel', 'name': 's', 'value': {'src-queue': 'q#', 'src-uri': ['amqp://u:hunter#@h'], 'dest-headers': {'token': 'hunter#'}}}]");
    assertThat(target.diff(file, null).toString()).doesNotContain("hunter");
    target.apply(file, null).assertEqualTo(file, null);

    DefinitionsDiff diff = target.diff(file.replace("#", "2"), null);

    assertThat(diff.getDifferencesList().stream().flatMap(one -> values(one).stream()))
        .containsExactly(
            "password (hidden) (hidden)",
            "value.dest-headers {token=(hidden)} {token=(hidden)}",
            "value.src-queue q# q2",
            "value.src-uri (hidden) (hidden)",
            "value (hidden) (hidden)");
  }

  @Test
  void additionsAreLeftOutFirstWhenTheRoomEnds() {
    target.apply(queue("'durable': true"), null);
    String many = file(LargeImportTest.section("queues", 100, "$, 'name': 'new#'"));

    DefinitionsDiff diff = target.plan(many, ALL).describe(1_000).build();

    assertThat(steps(diff)).hasSizeLessThan(20).endsWith("remove queue q");
    assertThat(diff.getAdded()).isEqualTo(100);
    assertThat(diff.getDifferencesCount() + diff.getOmittedDifferences()).isEqualTo(101);
  }

  /** The measure is the allocated memory, which does not depend on the speed of the machine. */
  @Test
  void tenTimesTheQueuesCostAtMostFifteenTimesAsMuch() {
    allocatedByDiff(10); // classes are loaded only once

    assertThat(allocatedByDiff(5_000)).isLessThan(15 * allocatedByDiff(500));
  }

  private static long allocatedByDiff(int count) {
    String binding = "$, 'source': 'amq.topic', 'destination': 'q#', 'routing_key': 'k#'";
    String queues = "$, 'name': 'q#', 'arguments': {'x-max-length': %d}";
    AppliedCluster large =
        new AppliedCluster()
            .apply(
                file(
                    LargeImportTest.section("queues", count, queues.formatted(1)),
                    LargeImportTest.section("bindings", count, binding)),
                null);
    String next = file(LargeImportTest.section("queues", count / 2, queues.formatted(2)));
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    DefinitionsDiff diff = large.diff(next, ALL);
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertThat(diff.getDifferencesCount()).isEqualTo(2 * count);
    return allocated;
  }
}
