package io.quorate.bridge.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExportTest {

  private static Export adapted(String json) throws IOException {
    Export export = new Export(Management.JSON.readTree(json.replace('\'', '"')), Map.of());
    export.adapt();
    return export;
  }

  @ParameterizedTest
  @CsvSource({
    "all, max-length, all",
    "all, ha-mode, classic_queues",
    "queues, delivery-limit, quorum_queues",
    "quorum_queues, queue-mode, streams",
    "exchanges, ha-mode, exchanges"
  })
  void aPolicyKeepsTheQueuesThatItHasInRabbitMq(String target, String key, String expected)
      throws IOException {
    Export export =
        adapted(
            ("{'policies':[{'apply-to':'%1$s','definition':{'%2$s':1}}],'parameters':[{'component':"
                    + "'operator_policy','value':[['apply-to','%1$s'],['definition',[['%2$s',1]]]]}]}")
                .formatted(target, key));
    assertThat(export.file().findValuesAsText("apply-to")).containsExactly(expected, expected);
  }

  @Test
  void anAddedLimitKeepsThoseOfRabbitMqOrElseThoseOfThisCluster() throws IOException {
    Export export =
        adapted(
            "{'parameters':[{'vhost':'a','component':'vhost-limits','value':[['max-queues',1]]}]}");

    for (String name : List.of("a", "b")) {
      export.addLimit(
          name, new VhostDefinition(name, Map.of("max-bytes", 2L)), "max-message-bytes", 3);
    }

    assertThat(export.file().findValues("value"))
        .map(Object::toString)
        .containsExactly(
            "{\"max-queues\":1,\"max-message-bytes\":3}",
            "{\"max-bytes\":2,\"max-message-bytes\":3}");
  }

  @Test
  void theLimitsOfRabbitMqDoNotRemoveOneThatAnEarlierStartHasSet() throws IOException {
    Export export =
        adapted(
            "{'parameters':[{'vhost':'a','component':'vhost-limits','value':{'max-queues':1}}]}");

    export.keepLimit(
        new VhostDefinition("a", Map.of("max-message-bytes", 3L)), "max-message-bytes");
    export.keepLimit(new VhostDefinition("b", Map.of()), "max-message-bytes");

    assertThat(export.file().findValues("value"))
        .map(Object::toString)
        .containsExactly("{\"max-queues\":1,\"max-message-bytes\":3}");
  }

  @Test
  void aNarrowedPolicyKeepsItsExchanges() throws IOException {
    Export export =
        adapted(
            "{'policies':[{'name':'p','definition':{'ha-mode':'all','alternate-exchange':'x'}}]}");
    assertThat(export.file().findValuesAsText("apply-to"))
        .containsExactly("classic_queues", "exchanges");
  }

  @ParameterizedTest
  @CsvSource({
    "amqp://, ack-mode, false",
    "amqp://, dest-queue, true",
    "amqp://far, ack-mode, true"
  })
  void onlyALocalShovelThatKeepsExchangesRunsAtOnce(String source, String key, String isPaused)
      throws IOException {
    Export export =
        adapted(
            "{'parameters':[{'component':'shovel','value':{'src-uri':'%s','src-queue':'q','%s':'x'}}]}"
                .formatted(source, key));
    assertThat(export.file().findValuesAsText("paused")).containsExactly(isPaused);
  }

  @Test
  void theTypesThatAnExportLacksComeFromTheLists() throws IOException {
    Topology topology = new Topology();
    topology.queues().put("old", new Topology.Queue("old", true, false, false, Map.of(), false));
    Export export =
        new Export(
            Management.JSON.readTree(
                ("{'vhosts':[{'name':'a'},{'name':'b'},{'name':'c'}],"
                        + "'queues':[{'vhost':'a','name':'old','arguments':{}}]}")
                    .replace('\'', '"')),
            Map.of("a", topology));

    export.addTypes(
        Management.JSON.readTree(
            ("[{'name':'a','default_queue_type':'quorum'},{'name':'b','default_queue_type':'classic'},"
                    + "{'name':'c','default_queue_type':'undefined'}]")
                .replace('\'', '"')),
        "quorum");

    assertThat(export.section("vhosts"))
        .extracting(vhost -> vhost.path("default_queue_type").asText())
        .containsExactly("quorum", "", "quorum");
    assertThat(export.file().findValuesAsText("x-queue-type")).containsExactly("classic");
  }

  @Test
  void eachVirtualHostCanGetTheRetryRuleOfRelease43() throws Exception {
    Export export =
        new Export(
            Management.JSON.readTree("{\"vhosts\":[{\"name\":\"a\"},{\"name\":\"/\"}]}"), Map.of());

    assertThat(export.countOnlyFailures()).containsExactly("vhost 'a'", "vhost '/'");
    assertThat(export.file().findValuesAsText("retry_counts"))
        .containsExactly("failures", "failures");
  }

  @Test
  void internalExchangesThatTheFileLacksAreAdded() throws IOException {
    Topology listed = new Topology();
    for (String name : List.of("dead", "exported", "amq.rabbitmq.trace")) {
      Map<String, Object> arguments = Map.of("alternate-exchange", "rest");
      listed
          .exchanges()
          .put(name, new ExchangeDefinition("/", name, "topic", true, false, true, arguments));
    }
    String json = "{'exchanges':[{'vhost':'/','name':'exported','type':'topic'}]}";
    Export export =
        new Export(Management.JSON.readTree(json.replace('\'', '"')), Map.of("/", listed));
    export.adapt();
    assertThat(export.file().findValuesAsText("name")).containsExactly("exported", "dead");
    assertThat(export.section("exchanges").get(1).toString().replace('"', '\''))
        .isEqualTo(
            "{'vhost':'/','name':'dead','type':'topic','durable':true,'auto_delete':false,"
                + "'internal':true,'arguments':{'alternate-exchange':'rest'}}");
  }
}
