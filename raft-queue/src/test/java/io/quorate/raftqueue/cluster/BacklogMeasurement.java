package io.quorate.raftqueue.cluster;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.login.LoginBackends;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.replica.ShardReplicas;
import io.quorate.raftqueue.shard.ShardReplica;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Measures a backlog on one node: {@code fill DIR MESSAGES BYTES}, {@code start DIR}, {@code drain
 * DIR MESSAGES}. Not a test: it takes minutes and gigabytes.
 */
public final class BacklogMeasurement {

  private static final int WINDOW = 10_000;

  private BacklogMeasurement() {}

  /** See the class. */
  public static void main(String[] args) throws Exception {
    long began = System.nanoTime();
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    ClusterConfig config =
        ClusterConfig.of(
                "measure",
                1,
                List.of(new ClusterConfig.Node(1, "127.0.0.1", 25_671)),
                Path.of(args[1]))
            .with(ClusterSettings.SHARDS, 1);
    try (ClusterMember member =
        ClusterMember.open(config, registry, DeadLetterFormat.PLAIN, LoginBackends.NONE)) {
      TestCluster.await(member::ready);
      System.out.printf("ready after %d ms%n", millis(began));
      QueueRef queue = ClusterMemberTest.declare(member.broker(), "q", 0);
      System.out.printf(
          "%d messages are queued, known after %d ms%n",
          member.broker().stats(queue).get().ready(), millis(began));
      watchLoop(member);
      switch (args[0]) {
        case "fill" ->
            fill(member.broker(), queue, Long.parseLong(args[2]), Integer.parseInt(args[3]));
        case "drain" -> drain(member.broker(), queue, Long.parseLong(args[2]));
        default -> {}
      }
      report(registry);
    }
  }

  private static long millis(long since) {
    return (System.nanoTime() - since) / 1_000_000;
  }

  private static void fill(Broker broker, QueueRef queue, long messages, int bytes)
      throws InterruptedException {
    byte[] body = new byte[bytes];
    new java.util.Random(1).nextBytes(body);
    ByteString content = ByteString.copyFrom(body);
    Semaphore window = new Semaphore(WINDOW);
    long began = System.nanoTime();
    for (long i = 0; i < messages; i++) {
      window.acquire();
      while (!broker.isWritable()) {
        Thread.sleep(1);
      }
      // Each has bytes of its own, as messages from clients have.
      broker.publish(
          Message.newBuilder()
              .setRoutingKey("q")
              .setBody(ByteString.copyFrom(content.toByteArray()))
              .build(),
          PublishOptions.NONE,
          List.of(queue),
          outcome -> window.release());
    }
    window.acquire(WINDOW);
    long ms = millis(began);
    System.out.printf("filled in %d ms: %d messages a second%n", ms, messages * 1000 / ms);
  }

  private static void drain(Broker broker, QueueRef queue, long messages) throws Exception {
    AtomicLong received = new AtomicLong();
    AtomicReference<ConsumerHandle> consumer = new AtomicReference<>();
    long began = System.nanoTime();
    consumer.set(
        broker
            .consume(
                queue,
                new ConsumerOptions(false, false, 0, 0),
                new DeliveryListener() {
                  private long next = 1;

                  @Override
                  public void onDeliveries(List<Delivery> deliveries) {
                    long[] positions = new long[deliveries.size()];
                    long bytes = 0;
                    for (int i = 0; i < positions.length; i++) {
                      positions[i] = deliveries.get(i).getPosition();
                      if (positions[i] < next) {
                        throw new AssertionError("out of order");
                      }
                      next = positions[i] + 1;
                      bytes += MessageSize.payload(deliveries.get(i).getMessage());
                    }
                    ConsumerHandle current = consumer.get();
                    broker.ack(queue, current.id(), positions, true, outcome -> {});
                    current.grant(positions.length, bytes);
                    received.addAndGet(positions.length);
                  }

                  @Override
                  public void onQueueDeleted() {}
                })
            .get());
    consumer.get().grant(2_000, 0);
    while (received.get() < messages) {
      Thread.sleep(10);
    }
    long ms = millis(began);
    System.out.printf("drained in %d ms: %d messages a second%n", ms, messages * 1000 / ms);
  }

  /** How long a task waits for the shard's loop at most: no step took longer. */
  private static void watchLoop(ClusterMember member) throws ReflectiveOperationException {
    Field field = ClusterMember.class.getDeclaredField("replicas");
    field.setAccessible(true);
    ShardReplica replica = ((ShardReplicas) field.get(member)).get(0);
    AtomicLong longest = new AtomicLong();
    Thread thread =
        new Thread(
            () -> {
              while (true) {
                long asked = System.nanoTime();
                replica.loop().execute(() -> longest.accumulateAndGet(millis(asked), Math::max));
                try {
                  Thread.sleep(2);
                } catch (InterruptedException e) {
                  return;
                }
              }
            });
    thread.setDaemon(true);
    thread.start();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> System.out.printf("the loop answered within %d ms%n", longest.get())));
  }

  private static void report(SimpleMeterRegistry registry)
      throws IOException, InterruptedException {
    TimeUnit.SECONDS.sleep(2);
    System.gc();
    TimeUnit.SECONDS.sleep(1);
    Runtime runtime = Runtime.getRuntime();
    System.out.printf("heap in use %d MiB%n", (runtime.totalMemory() - runtime.freeMemory()) >> 20);
    for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
      if (line.startsWith("VmRSS") || line.startsWith("VmHWM")) {
        System.out.println(line);
      }
    }
    registry.getMeters().stream()
        .filter(meter -> meter.getId().getName().startsWith("quorate."))
        .forEach(
            meter ->
                System.out.printf(
                    "%s %.0f%n",
                    meter.getId().getName(), meter.measure().iterator().next().getValue()));
  }
}
