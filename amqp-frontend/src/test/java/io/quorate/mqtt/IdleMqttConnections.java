package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.PooledByteBufAllocator;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.server.TestBroker;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The memory of idle connections of MQTT, each with a subscription. Runs only by its name, since it
 * takes more than a minute and needs a file descriptor for each connection. The clients are in
 * processes of their own.
 */
class IdleMqttConnections {

  private static final int CONNECTIONS = Integer.getInteger("quorate.connections", 18_000);

  private static final int WARM_UP = 500;

  @Test
  void take_less_than_15_KiB_each() throws Exception {
    try (TestBroker broker =
        new TestBroker(settings -> settings.with(AmqpSettings.MAX_CONNECTIONS, 100_000))) {
      Process first = startClients(broker.port(), WARM_UP);
      long before = usedBytes();
      Process others = startClients(broker.port(), CONNECTIONS);
      long each = (usedBytes() - before) / CONNECTIONS;
      first.destroy();
      others.destroy();
      System.out.printf("%d connections: %d bytes each%n", CONNECTIONS, each);
      assertThat(each).isLessThan(15 << 10);
    }
  }

  // ---- clients

  /** Returns when they are connected. */
  private static Process startClients(int port, int count) throws IOException {
    Process clients =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElse("java"),
                "-cp",
                System.getProperty("java.class.path"),
                IdleMqttConnections.class.getName(),
                Integer.toString(port),
                Integer.toString(count))
            .redirectError(Redirect.INHERIT)
            .start();
    if (clients.getInputStream().read() < 0) {
      throw new IOException("the clients could not connect");
    }
    return clients;
  }

  /** Connects clients, and says so. Arguments: the port and their number. */
  public static void main(String[] args) throws IOException {
    int port = Integer.parseInt(args[0]);
    int count = Integer.parseInt(args[1]);
    List<RawMqttClient> clients = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      RawMqttClient client = new RawMqttClient(port, false);
      clients.add(client);
      String name = "idle" + ProcessHandle.current().pid() + "-" + i;
      String answer = client.connect(name, true, 600);
      if (!"CONNACK 0000".equals(answer)) {
        throw new IllegalStateException("connection " + i + ": " + answer);
      }
      client.subscribe(name + "/#", 1);
      client.next();
    }
    System.out.println(clients.size());
    System.in.read(); // until the other process ends
  }

  // ---- memory

  /** Heap and buffers, after the timers of the logins, which still know their connections. */
  private static long usedBytes() throws InterruptedException {
    Thread.sleep(12_000);
    System.gc();
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed()
        + PooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
  }
}
