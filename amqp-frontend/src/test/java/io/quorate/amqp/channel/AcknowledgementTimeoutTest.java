package io.quorate.amqp.channel;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.amqp.protocol.method.BasicGet;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class AcknowledgementTimeoutTest {

  private static final QueueRef QUEUE = new QueueRef(1, 0);

  private final StubbedConnection connection =
      new StubbedConnection(
          SettingValues.DEFAULTS,
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "get" ->
                    CompletableFuture.completedFuture(
                        new GetResult(
                            Delivery.newBuilder()
                                .setPosition(1)
                                .setMessage(
                                    Message.newBuilder()
                                        .setRoutingKey("q")
                                        .setProperties(ByteString.copyFrom(new byte[2]))
                                        .build())
                                .build(),
                            1,
                            0,
                            new CompletableFuture<>()));
                default -> throw new AssertionError(method);
              },
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "queue" ->
                    new QueueDefinition(QUEUE, "/", "q", true, false, false, null, Map.of());
                case "settings" -> QueueSettings.NONE;
                case "settingsVersion" -> 1L;
                default -> throw new AssertionError(method);
              });

  @Test
  void nothingIsPlannedForADeliveryThatIsNotAcked() {
    connection.send(1, new BasicGet("q", false));
    assertThat(connection.contents).as("deliveries").isEqualTo(1);
    assertThat(connection.written).isEmpty();
    assertThat(connection.scheduled).isEmpty();
  }
}
