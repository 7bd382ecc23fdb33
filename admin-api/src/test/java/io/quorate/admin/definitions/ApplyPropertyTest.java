package io.quorate.admin.definitions;

import static io.quorate.admin.definitions.AppliedCluster.ALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** For generated pairs of files, an apply leads from the one to the other, however it is cut. */
class ApplyPropertyTest {

  private static final List<String> VHOSTS = List.of("/", "shop");
  private static final String SOME = "[024]$";

  static LongStream seeds() {
    return LongStream.range(0, 40);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aDiffAfterAnApplyIsEmptyAlsoAfterAnInterruptionAtAnyStep(long seed) {
    Random random = new Random(seed);
    String first = generate(random, random);
    String second = generate(random, random);
    String drawn = new String[] {ALL, ALL, SOME, null}[random.nextInt(4)];
    AppliedCluster whole = new AppliedCluster().apply(first, null);
    // A pattern can choose an exchange that feeds a queue which it spares.
    String prune = whole.plan(second, drawn).isRefused() && SOME.equals(drawn) ? ALL : drawn;
    int steps = whole.plan(second, prune).changes().size();
    whole.apply(second, prune).assertEqualTo(second, prune);
    String expected = whole.export();

    for (int i = 1; i <= steps; i++) {
      int step = i;
      // Either all requests from the step on are lost, or others in flight with it arrive.
      IntPredicate isLost = random.nextBoolean() ? sent -> sent >= step : sent -> sent == step;
      AppliedCluster cut = new AppliedCluster().apply(first, null);
      cut.cluster.requests = 0;
      cut.cluster.isLost = isLost;
      assertThatThrownBy(() -> cut.apply(second, prune)).hasMessageContaining("apply stopped");
      cut.cluster.isLost = sent -> false;
      cut.apply(second, prune).assertEqualTo(second, prune);
      if (!SOME.equals(prune)) {
        assertThat(cut.export()).as("cut at step %d", step).isEqualTo(expected);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aPatternIsRefusedOrLeavesTheRoutesOfTheQueuesThatItSpares(long seed) {
    Random random = new Random(seed);
    AppliedCluster used = new AppliedCluster().apply(generate(random, random), null);
    String file = generate(random, random);
    AppliedCluster fresh = new AppliedCluster().apply(file, null);
    List<BindingDefinition> spared =
        VHOSTS.stream()
            .flatMap(vhost -> used.cluster.catalog.bindings(vhost).stream())
            .filter(one -> one.destination().matches("q[13]"))
            .filter(one -> fresh.cluster.catalog.queue(one.vhost(), one.destination()) == null)
            .toList();

    List<String> refused = used.diff(file, SOME).getRefusedList();

    assertThat(refused).allMatch(text -> text.matches(".*but the binding of .* needs it"));
    if (refused.isEmpty()) {
      assertThat(spared).allMatch(used.apply(file, SOME).cluster.catalog::isBound);
    }
  }

  /** The diff could be blind to a field, so this check does not ask it. */
  @ParameterizedTest
  @MethodSource("seeds")
  void aPrunedClusterIsLikeANewOneWithTheSameFile(long seed) {
    Random random = new Random(seed);
    AppliedCluster used = new AppliedCluster();
    for (int round = 0; round < 5; round++) {
      String file = generate(random, random);
      JsonObject pruned = JsonParser.parseString(used.apply(file, ALL).export()).getAsJsonObject();
      String fresh = new AppliedCluster().apply(file, null).export();

      assertThat(pruned).isEqualTo(JsonParser.parseString(fresh));
      used.assertEqualTo(fresh, ALL);
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void anExportDoesNotDependOnTheOrderOfDeclarations(long seed) {
    String file = generate(new Random(seed), new Random(1));
    String shuffled = generate(new Random(seed), new Random(2));

    assertThat(shuffled).isNotEqualTo(file);
    assertThat(new AppliedCluster().apply(shuffled, null).export())
        .isEqualTo(new AppliedCluster().apply(file, null).export());
  }

  /** What cannot change follows from the name, and what is never pruned is in each file. */
  private static String generate(Random random, Random order) {
    Generator file = new Generator(random, order);
    VHOSTS.forEach(file::addVhost);
    return file.text();
  }

  private static final class Generator {
    private final Random random;
    private final Random order;
    private final List<String> vhosts = new ArrayList<>();
    private final List<String> permissions = new ArrayList<>();
    private final List<String> topics = new ArrayList<>();
    private final List<String> parameters = new ArrayList<>();
    private final List<String> policies = new ArrayList<>();
    private final List<String> queues = new ArrayList<>();
    private final List<String> exchanges = new ArrayList<>();
    private final Set<String> bindings = new LinkedHashSet<>();

    Generator(Random random, Random order) {
      this.random = random;
      this.order = order;
    }

    private String any(String... choices) {
      return choices[random.nextInt(choices.length)];
    }

    /** Each of the fields is there or not, and # in it is 1 or 2. */
    private String table(String... fields) {
      List<String> chosen = new ArrayList<>();
      for (String field : fields) {
        if (!field.isEmpty() && (field.startsWith("!") || random.nextBoolean())) {
          chosen.add(field.replace("!", "").replace("#", any("1", "2")));
        }
      }
      Collections.shuffle(chosen, order);
      return "{" + String.join(", ", chosen) + "}";
    }

    void addVhost(String name) {
      String in = "!'vhost': '" + name + "'";
      vhosts.add(
          table(
              "!'name': '" + name + "'",
              "!'description': 'd#'",
              "!'tags': ['t#']",
              "!'limits': " + table("'max-queues': #00", "'max-connections': #")));
      permissions.add(
          table(in, "!'user': 'app'", "!'configure': 'c#'", "!'write': 'w#'", "!'read': 'r#'"));
      topics.add(table(in, "!'user': 'app'", "!'exchange': 'e'", "!'write': '#'", "!'read': '#'"));
      parameters.add(
          table(
              in,
              "!'component': 'shovel'",
              "!'name': 's'",
              "!'paused': " + any("true", "false"),
              "!'value': " + table("!'src-queue': 'q#'", "'dest-uri': 'amqp://u:#@h'")));
      List<String> sources = new ArrayList<>(List.of("amq.topic"));
      List<String> destinations = new ArrayList<>();
      for (int i = 0; i < 5; i++) {
        if (random.nextBoolean()) {
          addExchange(in, i);
          sources.add("e" + i);
          destinations.add("!'destination': 'e" + i + "', 'destination_type': 'exchange'");
        }
        if (random.nextBoolean()) {
          addQueue(in, i);
          destinations.add("!'destination': 'q" + i + "'");
        }
        if (random.nextInt(3) == 0) {
          addPolicy(in, i);
        }
      }
      for (int i = destinations.isEmpty() ? 0 : random.nextInt(8); i > 0; i--) {
        bindings.add(
            table(
                in,
                "!'source': '" + any(sources.toArray(String[]::new)) + "'",
                any(destinations.toArray(String[]::new)),
                "'routing_key': 'k#'",
                "'arguments': " + table("'a': #", "'b': " + table("'c': 0.#", "'d': null"))));
      }
    }

    private void addExchange(String in, int number) {
      exchanges.add(
          table(
              in,
              "!'name': 'e" + number + "'",
              "!'type': '" + (number % 2 == 0 ? "topic" : "fanout") + "'",
              "!'auto_delete': " + (number > 1)));
      if (number > 1) { // a prune is refused that would leave it without a binding
        bindings.add(
            table(
                in,
                "!'source': 'e" + number + "'",
                "!'destination': 'amq.direct', 'destination_type': 'exchange'",
                "'routing_key': 'k#'"));
      }
    }

    private void addQueue(String in, int number) {
      String arguments =
          number == 4
              ? table("!'x-queue-type': 'stream'", "'x-max-age': '#D'")
              : table(
                  number % 2 == 0 ? "!'x-queue-type': 'quorum'" : "",
                  "'x-max-length': #",
                  "'x-message-ttl': #000",
                  "'x-delayed-retry-jitter': 0.#",
                  "'x-dead-letter-exchange': 'amq.fanout'");
      queues.add(table(in, "!'name': 'q" + number + "'", "!'arguments': " + arguments));
    }

    private void addPolicy(String in, int number) {
      policies.add(
          table(
              in,
              "!'name': 'p" + number + "'",
              "!'pattern': '^q#'",
              "'priority': #",
              "'apply-to': 'queues'",
              "!'definition': " + table("!'max-length': #", "'expires': #0000")));
    }

    String text() {
      String user =
          table(
              "!'name': 'app'",
              "!'tags': '" + any("management", "monitoring") + "'",
              "!'limits': " + table("'max-channels': #"),
              "'password_hash': '" + "A".repeat(47) + "#'");
      return "{%s}"
          .formatted(
              String.join(
                  ", ",
                  section("vhosts", vhosts),
                  section("users", List.of(user)),
                  section("permissions", permissions),
                  section("topic_permissions", topics),
                  section("parameters", parameters),
                  section("policies", policies),
                  section("queues", queues),
                  section("exchanges", exchanges),
                  section("bindings", List.copyOf(bindings))));
    }

    private String section(String name, List<String> items) {
      List<String> shuffled = new ArrayList<>(items);
      Collections.shuffle(shuffled, order);
      return "'%s': [%s]".formatted(name, String.join(", ", shuffled));
    }
  }
}
