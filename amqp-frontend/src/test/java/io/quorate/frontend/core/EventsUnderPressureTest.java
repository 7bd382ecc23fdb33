package io.quorate.frontend.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quorate.frontend.core.events.EventExchange;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.BrokerObserver;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("frontend")
@Timeout(120)
class EventsUnderPressureTest {
  private static final SettingValues SETTINGS =
      SettingValues.DEFAULTS.with(MonitoringSettings.EVENTS_VHOST, "/");

  private final MeterRegistry registry = new SimpleMeterRegistry();

  private double dropped() {
    return registry.counter("quorate.events", "outcome", "dropped").count();
  }

  private static BlockingQueue<String> listen(Channel channel, String key) throws IOException {
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    String queue = channel.queueDeclare().getQueue();
    channel.queueBind(queue, BrokerObserver.EXCHANGE, key);
    channel.basicConsume(
        queue, true, (tag, one) -> seen.add(one.getEnvelope().getRoutingKey()), tag -> {});
    return seen;
  }

  @Test
  void duringAnAlarmOnlyItsOwnEventsArePublished() throws Exception {
    try (TestBroker small = TestBroker.withResidentBytes(100_000);
        EventExchange events = EventExchange.start(small.queues(), SETTINGS, "n", registry);
        Connection connection = small.connect()) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("full", true, false, false, null);
      BlockingQueue<String> seen = listen(channel, "#");
      assertThat(seen.take()).isEqualTo("binding.created");

      channel.basicPublish("", "full", null, new byte[200_000]);
      assertThat(seen.take()).isEqualTo("alarm.set");
      while (small.queues().isWritable()) {
        Thread.sleep(10);
      }
      channel.exchangeDeclare("unseen", "direct");
      while (dropped() == 0) {
        Thread.sleep(10);
      }
      channel.queuePurge("full");

      assertThat(seen.take()).isEqualTo("alarm.cleared");
    }
  }

  @Test
  void eventsBeyondTheLimitAreDroppedWhileTheQueuesDoNotAnswer() throws Exception {
    try (TestBroker real = new TestBroker(settings -> settings);
        Connection connection = real.connect()) {
      Broker silent =
          (Broker)
              Proxy.newProxyInstance(
                  Broker.class.getClassLoader(),
                  new Class<?>[] {Broker.class},
                  (proxy, method, arguments) ->
                      method.getName().equals("publish")
                          ? null
                          : method.invoke(real.queues(), arguments));
      SettingValues two = SETTINGS.with(MonitoringSettings.EVENTS_MAX_WAITING, 2);
      try (EventExchange events = EventExchange.start(silent, two, "n", registry)) {
        Channel channel = connection.createChannel();
        listen(channel, "#");

        for (int i = 0; i < 5; i++) {
          channel.exchangeDeclare("x" + i, "direct");
        }

        assertThat(dropped()).as("of a binding and five exchanges").isEqualTo(4);
      }
    }
  }
}
