package io.quorate.bridge.shovel;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.TransitNames;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutParameter;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A restore keeps the parameters of a cluster, and gives it another id. */
class RestoredShovelTest {

  private static final ParameterDefinition SHOVEL =
      new ParameterDefinition(
          "/",
          "shovel",
          "east",
          Map.of(
              "src-uri", "amqp://h", "src-exchange", "x", "dest-uri", "amqp://", "dest-queue", "q"),
          "",
          false,
          1);

  private final Map<String, ParameterDefinition> byComponent =
      new HashMap<>(Map.of("shovel", SHOVEL));

  @Test
  void theQueuesStayThroughRestoresAndRenamings() {
    List<String> queues = start("quorate", "first");
    assertThat(start("quorate", "second")).isEqualTo(queues);
    assertThat(start("paris", "second")).isEqualTo(queues);
    assertThat(start("paris", "third")).isEqualTo(queues);
  }

  @Test
  void aCopyUnderAnotherNameHasQueuesOfItsOwn() {
    List<String> queues = start("quorate", "first");
    assertThat(start("trial", "second")).doesNotContainAnyElementsOf(queues);
  }

  /** Returns the queues that the shovel has at its source. */
  private List<String> start(String clusterName, String clusterId) {
    InvocationHandler cluster =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "catalog" -> proxy;
              case "clusterName" -> clusterName;
              case "membership" -> Membership.NONE.withClusterId(clusterId);
              case "parameters" -> List.copyOf(byComponent.values());
              case "parameter" -> byComponent.get((String) arguments[1]);
              case "changeCatalog" -> {
                ParameterDefinition note = ((PutParameter) arguments[0]).parameter();
                byComponent.put(note.component(), note);
                yield CompletableFuture.completedFuture(null);
              }
              default -> null;
            };
    Broker broker =
        (Broker)
            Proxy.newProxyInstance(
                Broker.class.getClassLoader(),
                new Class<?>[] {Broker.class, Catalog.class},
                cluster);
    BridgeSpec spec = new Shovels().plan(broker).get(0);
    Shovels.noteSource(broker, spec).join();
    return List.of(spec.source().queue(), TransitNames.name(broker, spec));
  }
}
