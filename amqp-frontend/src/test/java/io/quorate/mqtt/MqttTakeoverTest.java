package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.frontend.server.FrontendServer;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.RefusedException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedBroker.class)
class MqttTakeoverTest {
  @Test
  void a_client_that_loses_its_claim_while_it_connects_is_told_why(TestBroker broker)
      throws Exception {
    InvocationHandler claimIsGone =
        (proxy, method, arguments) ->
            method.getName().equals("consume")
                ? CompletableFuture.failedFuture(
                    new RefusedException(RefusedException.Reason.NOT_FOUND, "deleted"))
                : method.invoke(broker.queues(), arguments);
    Class<?>[] types = {Broker.class};
    try (FrontendServer server =
            broker.serverWith(
                real ->
                    (Broker)
                        Proxy.newProxyInstance(Broker.class.getClassLoader(), types, claimIsGone));
        RawMqttClient client = new RawMqttClient(server.port(), true)) {
      assertThat(client.connect("overtaken", true, 0))
          .startsWith("CONNACK")
          .contains(HexFormat.of().formatHex(RawMqttClient.octets("has another connection")));
    }
  }
}
