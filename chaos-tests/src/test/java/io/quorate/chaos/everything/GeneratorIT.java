package io.quorate.chaos.everything;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.everything.Itinerary.Stage;
import io.quorate.chaos.everything.Itinerary.Visit;
import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Verb;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The generator draws all that the product has. The lists come from the product's classes and from
 * the descriptions of its APIs, so a new argument, key or command fails here.
 */
@Tag("chaos")
class GeneratorIT {
  /** Somewhat more than one run has. */
  private static final List<Scenario> SCENARIOS =
      LongStream.range(0, 1_000).mapToObj(seed -> Generator.draw(seed, true)).toList();

  /** The calls of gRPC and the routes of HTTP that can remove, move or misroute a message. */
  private static final Map<Verb, String> COMMANDS =
      Map.ofEntries(
          Map.entry(Verb.DELETE_VHOST, "DeleteVhost|delete /vhosts/_"),
          Map.entry(Verb.QUOTA, "PutVhost|\\w+ /vhost-limits/_/_"),
          Map.entry(Verb.PERMIT, "(Set|Delete)Permissions|\\w+ /permissions/_/_"),
          Map.entry(Verb.DECLARE, "DeclareQueue|put /(queues|stream/super-streams)/_/_"),
          Map.entry(Verb.DELETE, "DeleteQueue|delete /(queues|stream/super-streams)/_/_"),
          Map.entry(Verb.DECLARE_EXCHANGE, "DeclareExchange|put /exchanges/_/_"),
          Map.entry(Verb.DELETE_EXCHANGE, "DeleteExchange|delete /exchanges/_/_"),
          Map.entry(Verb.BIND, "AddBinding|post /bindings/_/e/_/_/_"),
          Map.entry(Verb.UNBIND, "RemoveBinding|delete /bindings/_/e/_/_/_/_"),
          Map.entry(Verb.SET_POLICY, "SetPolicy|put /(operator-)?policies/_/_"),
          Map.entry(Verb.DELETE_POLICY, "DeletePolicy|delete /(operator-)?policies/_/_"),
          Map.entry(Verb.PUBLISH, "PublishMessage|post /exchanges/_/_/publish"),
          Map.entry(Verb.TAKE, "GetMessages|post /queues/_/_/get"),
          Map.entry(Verb.PURGE, "PurgeQueue|delete /queues/_/_/contents"),
          Map.entry(Verb.RESTORE, "RestoreTrashEntry|post /trash/_/restore"),
          Map.entry(Verb.DROP_TRASH, "DropTrashEntries|delete /trash/_"),
          Map.entry(Verb.PAUSE, "PauseQueue|put /queues/_/_/pause"),
          Map.entry(Verb.RESUME, "put /queues/_/_/resume"),
          Map.entry(Verb.CANCEL_DELAYED, "CancelDelayedMessages|post /queues/_/_/cancel-delayed"),
          Map.entry(Verb.REPAIR_DELETE, "RepairMessages|post /queues/_/_/messages/delete"),
          Map.entry(Verb.REPAIR_MOVE, "post /queues/_/_/messages/move"),
          Map.entry(Verb.REPAIR_RETRY, "post /queues/_/_/messages/retry"),
          Map.entry(Verb.MOVE_MESSAGES, "MoveMessages|post /queues/_/_/move"),
          Map.entry(Verb.MOVE_TO_SHARD, "MoveQueue|\\w+ /queues/_/_/shard-move"),
          Map.entry(Verb.SHOVEL, "SetParameter|put /parameters/_/_/_"),
          Map.entry(
              Verb.RESTART_SHOVEL,
              "ControlBridge|delete /.*/restart|put /shovels/_/_/(pause|resume)"),
          Map.entry(Verb.DELETE_SHOVEL, "DeleteParameter|delete /(parameters/_|shovels/vhost)/_/_"),
          Map.entry(Verb.TRIM, "TrimStream"));

  private static final List<String> NOT_DRAWN =
      List.of(
          // They read or copy.
          "get .*|List\\w+|Get(Status|Queue|Migration|TransformedMessage|TrashEntry)|PeekMessages",
          "Get(Report|Map)|FindMessages",
          // They change the settings of a node, which the workload leaves at their defaults.
          "SetSetting|ReloadSettings|\\w+ /settings/.*",
          "ExportDefinitions|Backup|Restore(Queue|Messages)|ReplayStream|SetOffset|post /transform",
          "RecordBackup|RestoreVhost",
          // The run makes this call itself, in each cluster that it restores from a backup.
          "ReleaseRestore",
          // They concern users, names and figures.
          "(Put|Delete)User|\\w+ /(users|user-limits|topic-permissions|session|sign-on)(/.*)?",
          "\\w+ /(cluster-name|feature-flags|reset|global-parameters)(/.*)?",
          "put /vhosts/_|\\w+ /vhosts/_/(deletion/protection|start/_)",
          // They concern nodes and connections, as the faults do.
          "SetNodeState|Found|Recover|Upgrade|TransferLeader|CloseConnections|post /rebalance/queues",
          "put /nodes/_/state|put /groups/_/leader|delete (/stream)?/connections/.*",
          // An import is a list of drawn commands.
          "(Import|Diff|Apply)Definitions|post /(definitions(/\\w+)?|all-configuration)",
          // The judge takes a name's arguments for constant. Queues follow it as they do a policy.
          "ChangeQueue|post /queues/_/_/change",
          // It keeps all messages, and is refused unless a defect has stopped the shard.
          "QuarantineQueue",
          // A migration needs a RabbitMQ, and has its own tests.
          "(Start|End)Migration|\\w+ /migration(/finish|/abort)?");

  private static Stream<Action> drawn(Verb verb) {
    return SCENARIOS.stream().flatMap(scenario -> scenario.all(verb));
  }

  private static Set<Object> drawnKeys(boolean ofOperator) {
    return drawn(Verb.SET_POLICY)
        .filter(policy -> policy.target().startsWith(Action.OPERATOR) == ofOperator)
        .flatMap(policy -> policy.table("definition").keySet().stream())
        .collect(Collectors.toSet());
  }

  @Test
  void aSeedGivesOneScenario() {
    assertThat(Generator.draw(7, true)).isEqualTo(SCENARIOS.get(7));
    assertThat(SCENARIOS).map(Scenario::actions).doesNotHaveDuplicates();
  }

  @Test
  void aClusterWithoutATrashGetsNoRestores() {
    assertThat(LongStream.range(0, 100).mapToObj(seed -> Generator.draw(seed, false)))
        .allMatch(scenario -> scenario.all(Verb.RESTORE, Verb.DROP_TRASH).findAny().isEmpty());
  }

  @Test
  void aShortRunMakesEachMistake() {
    Map<String, Long> counts =
        SCENARIOS.stream()
            .limit(300)
            .flatMap(scenario -> scenario.all(Verb.DECLARE))
            .map(queue -> queue.target().replaceFirst("-\\d+$", ""))
            .collect(Collectors.groupingBy(name -> name, Collectors.counting()));

    assertThat(Mistake.values())
        .allSatisfy(mistake -> assertThat(counts.get(mistake.label())).isGreaterThan(5));
  }

  @Test
  void clientsOfAMigrationMoveInEveryOrderAndEndOnQuorate() {
    Set<List<Boolean>> places = new HashSet<>();
    for (long seed = 0; seed < 200; seed++) {
      Itinerary itinerary = new Itinerary(seed, RabbitMqSource.LATEST);
      List<Visit> moving = itinerary.visits(Stage.MOVING);
      assertThat(moving).isEqualTo(new Itinerary(seed, RabbitMqSource.LATEST).visits(Stage.MOVING));
      assertThat(itinerary.visits(Stage.BEFORE))
          .noneMatch(Visit::hasMoved)
          .anyMatch(visit -> visit.action().verb() == Verb.PUBLISH);
      assertThat(itinerary.visits(Stage.FINISHING)).isNotEmpty().allMatch(Visit::hasMoved);
      for (int i = 1; i < moving.size(); i++) {
        if (moving.get(i - 1).action().verb() == Verb.PUBLISH
            && moving.get(i).action().verb() == Verb.TAKE) {
          places.add(List.of(moving.get(i - 1).hasMoved(), moving.get(i).hasMoved()));
        }
      }
    }
    assertThat(places).as("the brokers of a publisher and of the next consumer").hasSize(4);
  }

  @Test
  void everyArgumentAndPolicyKeyIsDrawn() throws Exception {
    Set<Object> arguments = new HashSet<>();
    Set<Object> keys = new HashSet<>(Set.of("alternate-exchange"));
    Set<Object> operatorKeys = new HashSet<>();
    URL[] classes = {
      Repository.root().resolve("raft-queue/api/target/classes").toUri().toURL(),
      Repository.root().resolve("raft-queue/common/target/classes").toUri().toURL()
    };
    try (URLClassLoader product = new URLClassLoader(classes)) {
      Class<?> table = product.loadClass("io.quorate.raftqueue.api.catalog.QueueArgument");
      for (Object row : table.getEnumConstants()) {
        arguments.add(table.getMethod("label").invoke(row));
        for (boolean ofOperator : List.of(false, true)) {
          if ((Boolean) table.getMethod("isPolicyKey", boolean.class).invoke(row, ofOperator)) {
            (ofOperator ? operatorKeys : keys).add(table.getMethod("policyKey").invoke(row));
          }
        }
      }
      for (Field field :
          product.loadClass("io.quorate.raftqueue.api.catalog.PolicyDefinition").getFields()) {
        if (field.get(null) instanceof String key) {
          keys.add(key);
        } else if (field.get(null) instanceof Collection<?> some
            && !field.getName().equals("TARGETS")) {
          keys.addAll(some); // The targets are the values of apply-to, and no keys.
        }
      }
    }

    assertThat(keys).contains("max-length", "history-stream");
    assertThat(
            drawn(Verb.DECLARE)
                .<Object>flatMap(queue -> queue.details().keySet().stream())
                .distinct())
        .containsAll(arguments);
    assertThat(drawnKeys(false)).containsAll(keys);
    assertThat(drawnKeys(true)).containsAll(operatorKeys);
  }

  @Test
  void everyCommandThatCanRemoveAMessageIsDrawn() throws IOException {
    List<String> commands = commandsOfTheProduct();
    List<String> known = Stream.concat(COMMANDS.values().stream(), NOT_DRAWN.stream()).toList();

    assertThat(commands.stream().filter(command -> known.stream().noneMatch(command::matches)))
        .as("commands that the generator lacks")
        .isEmpty();
    assertThat(known)
        .allMatch(pattern -> commands.stream().anyMatch(command -> command.matches(pattern)));
    assertThat(COMMANDS.keySet()).allMatch(verb -> drawn(verb).findAny().isPresent());
  }

  private static List<String> commandsOfTheProduct() throws IOException {
    List<String> commands = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Repository.root().resolve("admin-api/src/main/proto"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Pattern.compile("\\brpc (\\w+)")
            .matcher(Files.readString(file))
            .results()
            .forEach(call -> commands.add(call.group(1)));
      }
    }
    JsonObject paths =
        JsonParser.parseString(Files.readString(Repository.root().resolve("docs/openapi.json")))
            .getAsJsonObject()
            .getAsJsonObject("paths");
    for (String path : paths.keySet()) {
      for (String method : paths.getAsJsonObject(path).keySet()) {
        commands.add(method + " " + path.replace("/quorate/v1", "").replaceAll("\\{\\w+}", "_"));
      }
    }
    return commands;
  }
}
