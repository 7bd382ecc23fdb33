package io.quorate.frontend.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.amqp10.RawAmqp10Client;
import io.quorate.frontend.server.FrontendServer;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.mqtt.RawMqttClient;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A login that the node cannot check gets no refusal, which libraries would take as final. */
@Tag("frontend")
@ExtendWith(SharedBroker.class)
class UncheckedLoginTest {

  @Test
  void theSocketEndsWithoutAnAnswer(TestBroker broker) throws Exception {
    try (FrontendServer server = broker.serverWith(UncheckedLoginTest::busy);
        RawMqttClient mqtt3 = new RawMqttClient(server.port(), false);
        RawMqttClient mqtt5 = new RawMqttClient(server.port(), true);
        RawAmqp10Client amqp = new RawAmqp10Client(server.port())) {
      assertThat(mqtt3.connect("unchecked", true, 0)).isNull();
      assertThat(mqtt5.connect("unchecked", true, 0)).isNull();

      assertThat(amqp.login("guest", "guest").next()).isEqualTo("header 3");
      assertThat(amqp.next()).isEqualTo("mechanisms");
      assertThat(amqp.next()).isNull();
    }
  }

  private static Broker busy(Broker real) {
    InvocationHandler handler =
        (proxy, method, arguments) ->
            method.getName().equals("authenticate")
                ? RefusedException.future(RefusedException.Reason.UNAVAILABLE, "too many logins")
                : method.invoke(real, arguments);
    return (Broker)
        Proxy.newProxyInstance(
            Broker.class.getClassLoader(), new Class<?>[] {Broker.class}, handler);
  }
}
