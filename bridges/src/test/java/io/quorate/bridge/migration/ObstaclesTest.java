package io.quorate.bridge.migration;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.raftqueue.api.admin.Migrations.Force;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.MigrationParameter.Phase;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ObstaclesTest {
  private static final List<BridgeUri> OLD = List.of(BridgeUri.parse("amqp://old.example"));

  private final Topology topology = new Topology();
  private final Map<QueueName, Integer> consumers = new HashMap<>();
  private final Map<QueueName, RabbitSide.Use> uses = new HashMap<>();

  private final List<RabbitSide.Client> connections = new ArrayList<>();
  private boolean hasStatistics = true;

  private static JsonNode json(String text) throws IOException {
    return Management.JSON.readTree(text.replace('\'', '"'));
  }

  private Obstacles find(String file, boolean readsMqtt) throws IOException {
    Migration.Terms terms = new Migration.Terms(false, "", true, readsMqtt ? OLD : List.of());
    Rabbit rabbit = new Rabbit(List.of(), OLD, "guest", "guest", true);
    return new Obstacles(
        new Migration(rabbit, List.of("/"), List.of(), Phase.RUNNING, Force.NONE, 0, 0, terms),
        true,
        new Export(json(file), Map.of("/", topology)),
        new RabbitClients(connections, consumers, uses),
        json(
            "{'disable_stats':%s,'listeners':[{'protocol':'mqtt'},{'protocol':'amqp','port':5672},{'port':5680}]}"
                .formatted(!hasStatistics)));
  }

  private void bind(String queue, String key) {
    topology.bindings().add(new BindingDefinition("/", "amq.topic", true, queue, key, Map.of()));
  }

  @ParameterizedTest
  @CsvSource({"true, 1, 1", "true, 0, 1", "false, 2, 1", "false, 1, 0"})
  void aTemporaryQueueIsRefusedOnlyWithoutBindings(boolean isExclusive, int clients, int harms)
      throws IOException {
    topology.queues().put("q", new Topology.Queue("q", false, isExclusive, true, Map.of(), false));
    consumers.put(new QueueName("/", "q"), clients);
    assertThat(find("{}", false).harms()).hasSize(harms).allMatch(text -> text.contains("'q'"));

    bind("q", "key");
    assertThat(find("{}", false).harms()).isEmpty();
    assertThat(find("{}", false).warnings())
        .filteredOn(text -> text.contains("deletes its backlog"))
        .hasSize(isExclusive ? 0 : 1);
  }

  @ParameterizedTest
  @CsvSource({"a.b, false, 1", "a.b, true, 0", "a.*, true, 1", "a.#, true, 1"})
  void aSessionIsRefusedIfItsRetainedMessagesCannotBeRead(String key, boolean readsMqtt, int harms)
      throws IOException {
    bind("mqtt-subscription-deviceqos1", key);
    assertThat(find("{}", readsMqtt).harms()).hasSize(harms);
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 0"})
  void aDeliveryLimitMustAllowOneReturn(int limit, int harms) throws IOException {
    String file = "{'policies':[{'name':'p','definition':{'delivery-limit':%d}}]}".formatted(limit);
    assertThat(find(file, false).harms()).hasSize(harms);
  }

  @ParameterizedTest
  @CsvSource({"localhost:5680, 1", "[::1]:5672, 1", "localhost:5673, 0", "127.0.0.1:5673, 0"})
  void aLoopbackAddressIsRabbitMqOnlyWithOneOfItsPorts(String address, int harms)
      throws IOException {
    Obstacles found =
        find(
            "{'parameters':[{'component':'shovel','value':{'dest-uri':'amqp://%s'}}]}"
                .formatted(address),
            false);
    assertThat(found.harms()).hasSize(harms);
    assertThat(found.warnings())
        .filteredOn(text -> text.contains("another broker by a loopback"))
        .hasSize(1 - harms);
  }

  @ParameterizedTest
  @CsvSource({"undefined, 1", "defined, 0"})
  void aBindingIsNamedIfItsArgumentMayBeVoid(String value, int warnings) throws IOException {
    String listed = "{'destination':'q','destination_type':'queue','arguments':{'k':'%s'}}";
    topology.bindings().add(RabbitSide.binding(json(listed.formatted(value))));
    assertThat(find("{}", false).warnings())
        .filteredOn(text -> text.contains("queue 'q'") && text.contains("void"))
        .hasSize(warnings);
  }

  @Test
  void aShovelThatEndsOrNamesRabbitMqIsRefused() throws IOException {
    Obstacles found =
        find(
            "{'parameters':[{'component':'shovel','name':'s','value':{'src-uri':'amqp://',"
                + "'src-queue':'q','src-delete-after':5,'dest-uri':'amqp://old.example:5672/v'}}]}",
            false);
    assertThat(found.harms())
        .hasSize(2)
        .first()
        .asString()
        .contains("'s'", "as many messages again");
    assertThat(found.harms()).anyMatch(text -> text.contains("names RabbitMQ by a host"));
  }

  @ParameterizedTest
  @CsvSource({"old.example, 1", "127.0.0.1, 1", "localhost, 1", "far.example, 0", "'', 0"})
  void anUpstreamIsRefusedIfAnyOfItsUrisNamesRabbitMq(String host, int harms) throws IOException {
    String file =
        "{'policies':[{'apply-to':'queues','definition':{'federation-upstream':'u'}}],"
            + "'parameters':[{'component':'federation-upstream','name':'u','value':{'uri':"
            + "['amqp://far.example','amqp://%s/v']}}]}".formatted(host);
    assertThat(find(file, false).harms()).hasSize(harms);
  }

  @ParameterizedTest
  @CsvSource({
    "100, 1, x-other, 1",
    "99, 1, x-other, 0",
    "100, 0, x-other, 0",
    "100, 1, x-expires, 0"
  })
  void theBacklogOfAnAutoDeleteQueueIsRefused(int ready, int clients, String argument, int harms)
      throws IOException {
    topology
        .queues()
        .put("q", new Topology.Queue("q", false, false, true, Map.of(argument, 60_000L), false));
    uses.put(new QueueName("/", "q"), new RabbitSide.Use(clients, 0, ready, 0));
    assertThat(find("{}", false).harms()).hasSize(harms);
  }

  @ParameterizedTest
  @CsvSource({"AMQP 1.0, 1", "AMQP 1-0, 1", "AMQP 0-9-1, 0", "STOMP 1.0, 0"})
  void aClientOfAmqp10IsRefusedUnderTheNameOfEachRelease(String protocol, int harms)
      throws IOException {
    connections.add(new RabbitSide.Client("app@host", "app", protocol));
    assertThat(find("{}", true).harms()).hasSize(harms);
  }

  @ParameterizedTest
  @CsvSource({"guest, 1", "app, 0"})
  void withoutStatisticsNoClientMayShareTheUserOfTheMigration(String user, int harms)
      throws IOException {
    hasStatistics = false;
    connections.add(new RabbitSide.Client(user + "@host", user, ""));

    Obstacles found = find("{}", true);

    assertThat(found.harms()).hasSize(harms).allMatch(text -> text.contains("guest@host"));
    assertThat(found.warnings()).anyMatch(text -> text.contains("cannot see clients of AMQP 1.0"));
  }
}
