package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.server.FrontendServer;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.RefusedException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedBroker.class)
class MqttTakeoverTest {
  @Test
  void a_client_that_loses_its_claim_while_it_connects_is_told_why(TestBroker broker)
      throws Exception {
    RefusedException gone = new RefusedException(RefusedException.Reason.NOT_FOUND, "deleted");
    assertThat(connectWhileClaimFails(broker, "overtaken", gone))
        .startsWith("CONNACK")
        .contains(HexFormat.of().formatHex(RawMqttClient.octets("has another connection")));
  }

  @Test
  void a_node_that_stops_while_a_client_connects_only_closes_the_socket(TestBroker broker)
      throws Exception {
    assertThat(connectWhileClaimFails(broker, "sent-away", Refusals.shuttingDown())).isNull();
  }

  private static @Nullable String connectWhileClaimFails(
      TestBroker broker, String clientId, RefusedException failure) throws Exception {
    InvocationHandler claimFails =
        (proxy, method, arguments) ->
            method.getName().equals("consume")
                ? CompletableFuture.failedFuture(failure)
                : method.invoke(broker.queues(), arguments);
    Class<?>[] types = {Broker.class};
    try (FrontendServer server =
            broker.serverWith(
                real ->
                    (Broker)
                        Proxy.newProxyInstance(Broker.class.getClassLoader(), types, claimFails));
        RawMqttClient client = new RawMqttClient(server.port(), true)) {
      return client.connect(clientId, true, 0);
    }
  }
}
