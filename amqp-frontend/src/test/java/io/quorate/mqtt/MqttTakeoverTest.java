package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.server.FrontendServer;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.DeliveryListener;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  @Test
  void a_late_unsubscribe_leaves_the_subscription_of_the_next_connection(TestBroker broker)
      throws Exception {
    try (FrontendServer late = serverThatIsNotNotified(broker, new CopyOnWriteArrayList<>());
        RawMqttClient earlier = new RawMqttClient(late.port(), true);
        RawMqttClient next = new RawMqttClient(broker.port(), true)) {
      earlier.connect("late-unsubscribe", false, 0);
      earlier.subscribe("u", 0);
      assertThat(earlier.next()).startsWith("SUBACK");
      assertThat(next.connect("late-unsubscribe", false, 0)).startsWith("CONNACK 0100");

      earlier.send("a2 06 0002 00 0001 75"); // UNSUBSCRIBE u

      assertThat(earlier.next()).startsWith("DISCONNECT 8e");
      next.publish(0, "u", 0, "kept");
      assertThat(next.next()).isEqualTo("PUBLISH 0 u 0 kept");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"00000000", "00000001"})
  void a_late_disconnect_leaves_the_session_of_the_next_connection(String expiry, TestBroker broker)
      throws Exception {
    String id = "late-disconnect-" + expiry;
    List<String> calls = new CopyOnWriteArrayList<>();
    try (FrontendServer late = serverThatIsNotNotified(broker, calls);
        RawMqttClient earlier = new RawMqttClient(late.port(), true);
        RawMqttClient next = new RawMqttClient(broker.port(), true)) {
      earlier.connect(id, false, 0);
      assertThat(next.connect(id, false, 0)).startsWith("CONNACK 0100");
      calls.clear();

      earlier.send("e0 07 00 05 11" + expiry); // DISCONNECT with a Session Expiry Interval

      assertThat(earlier.next()).isNull();
      assertThat(calls).doesNotContain("delete");
      next.subscribe(id, 0);
      assertThat(next.next()).startsWith("SUBACK");
      assertThat(
              broker.queues().catalog().queue("/", "mqtt-subscription-" + id + "qos1").arguments())
          .containsEntry("x-expires", 100_000L);
    }
  }

  /**
   * As a node that was frozen: it reads its clients' packets before it learns of a takeover.
   *
   * @param calls gets the names of the broker's methods that the server calls
   */
  private static FrontendServer serverThatIsNotNotified(TestBroker broker, List<String> calls)
      throws Exception {
    InvocationHandler notNotified =
        (proxy, method, arguments) -> {
          calls.add(method.getName());
          if (method.getName().equals("consume")) {
            DeliveryListener listener = (DeliveryListener) arguments[2];
            arguments[2] =
                new DeliveryListener() {
                  @Override
                  public void onDeliveries(List<Delivery> deliveries) {
                    listener.onDeliveries(deliveries);
                  }

                  @Override
                  public void onQueueDeleted() {}
                };
          }
          return method.invoke(broker.queues(), arguments);
        };
    Class<?>[] types = {Broker.class};
    return broker.serverWith(
        real -> (Broker) Proxy.newProxyInstance(Broker.class.getClassLoader(), types, notNotified));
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
