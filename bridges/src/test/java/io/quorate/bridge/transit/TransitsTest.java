package io.quorate.bridge.transit;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.From;
import io.quorate.bridge.To;
import io.quorate.bridge.TransitNames;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.frontend.core.routing.Purpose;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.Catalog;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TransitsTest {

  private static String name(String cluster, String source) {
    Object withoutNotes =
        Proxy.newProxyInstance(
            Catalog.class.getClassLoader(),
            new Class<?>[] {Catalog.class},
            (proxy, method, arguments) -> null);
    Broker named =
        (Broker)
            Proxy.newProxyInstance(
                Broker.class.getClassLoader(),
                new Class<?>[] {Broker.class},
                (proxy, method, arguments) ->
                    method.getName().equals("catalog") ? withoutNotes : cluster);
    return TransitNames.name(
        named,
        new BridgeSpec(
            new BridgeSpec.Key("shovel", "/", "east"),
            From.queue(List.of(BridgeUri.parse(source)), "orders", Map.of(), ""),
            To.queue(List.of(BridgeUri.local("/")), "copy", Purpose.FORWARD),
            BridgeSpec.Options.of(1, Duration.ZERO, false),
            (context, spec) -> {
              throw new AssertionError("a name starts nothing");
            },
            Map.of()));
  }

  @Test
  void aRenamedClusterFindsItsOwnTransitQueue() {
    assertThat(name("quorate", "amqp://")).isEqualTo(name("paris", "amqp://"));
  }

  @Test
  void clustersThatPullHaveOneEach() {
    assertThat(
            List.of(name("rome", "amqp://h"), name("paris", "amqp://h"), name("rome", "amqp://")))
        .doesNotHaveDuplicates();
  }
}
