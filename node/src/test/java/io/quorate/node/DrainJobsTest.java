package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.amqp.Consumer;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import io.quorate.admin.cli.Quorate;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Workers have jobs at node 2, which an operator drains through node 3. */
@Tag("commands")
class DrainJobsTest extends ThreeNodeFixture {

  private static final String AWAIT = "node drain 2 --wait 60s --jobs";
  private static final String GIVE_UP = "node drain 2 --wait 1ms --jobs";
  private static final String DONE = "quorate: node 2 can be stopped now\n";

  private Connection leaving;

  /** A consumer that acks nothing by itself. */
  private static final class Worker {
    private final BlockingQueue<Long> jobs = new LinkedBlockingQueue<>();
    private final Channel channel;
    private final String tag;

    Worker(Connection connection, String queue, int prefetch, Map<String, Object> arguments)
        throws Exception {
      channel = connection.createChannel();
      channel.basicQos(prefetch);
      tag =
          channel.basicConsume(
              queue,
              false,
              arguments,
              (own, job) -> jobs.add(job.getEnvelope().getDeliveryTag()),
              own -> {});
    }

    Worker(Connection connection, String queue, int prefetch) throws Exception {
      this(connection, queue, prefetch, Map.of());
    }

    long take() throws InterruptedException {
      return Objects.requireNonNull(jobs.poll(60, SECONDS), "expected a job");
    }
  }

  /** A command that runs beside the test. */
  private record Running(StringWriter output, CompletableFuture<Integer> code) {
    void awaitText(String text) {
      awaitAsserted(() -> assertThat(output.toString()).contains(text));
    }
  }

  @BeforeEach
  void connect() throws Exception {
    leaving = nodes.connect(2);
  }

  @AfterEach
  void resume() {
    leaving.abort();
    quorate.succeed(AWAIT); // The jobs of a closed connection have returned to their queues.
    quorate.succeed("node resume 2");
  }

  private Running begin(String command) {
    StringWriter output = new StringWriter();
    PrintWriter out = new PrintWriter(output);
    Map<String, String> environment =
        Map.of(Quorate.ENVIRONMENT_VARIABLE, "127.0.0.1:" + nodes.node(3).adminPort());
    return new Running(
        output,
        CompletableFuture.supplyAsync(
            () -> Quorate.run(command.split(" "), out, out, environment),
            task -> new Thread(task).start()));
  }

  /** A node that is slow to reply counts as unknown, so the command is repeated. */
  private void assertRemaining(String text) {
    awaitAsserted(() -> assertThat(quorate.fail(GIVE_UP)).contains(text + "; the work goes on"));
  }

  @Test
  void theCommandWaitsUntilTheLastJobIsAckedWhileNewOnesGoElsewhere() throws Exception {
    declare("videos", Map.of(), numbers(10));
    Worker worker = new Worker(leaving, "videos", 2);
    long first = worker.take();
    long second = worker.take();
    Worker staying = new Worker(connection, "videos", 1);
    staying.take();

    Running drain = begin("node drain 2 --jobs");
    drain.awaitText("quorate: node 2 still runs 2 jobs: 2 in 'videos'\n");
    worker.channel.basicAck(first, false);
    drain.awaitText("quorate: node 2 still runs 1 job: 1 in 'videos'\n");
    assertThat(drain.code()).isNotDone();
    worker.channel.basicAck(second, false);

    assertThat(drain.code().get(60, SECONDS)).isZero();
    assertThat(drain.output().toString()).endsWith(DONE);
    assertThat(worker.jobs).isEmpty();
    assertThat(channel.messageCount("videos")).isEqualTo(7);
    staying.channel.close();
  }

  @Test
  void aBacklogNamesTheDrainedNodeAsItsCause() throws Exception {
    declare("invoices", Map.of(), numbers(1_100));
    Worker staying = new Worker(connection, "invoices", 1);
    staying.take();
    quorate.succeed("node drain 2 --wait 60s");
    new Worker(leaving, "invoices", 1);

    awaitAsserted(
        () -> {
          for (int i = 0; i < 20; i++) {
            channel.basicPublish("", "invoices", null, new byte[1]);
          }
          return assertThat(quorate.succeed("queue show invoices"))
              .contains("Drained nodes have 1 of");
        });
    staying.channel.close();
  }

  @Test
  void aPlainWaitReturnsAndNamesTheJobsAndTheOption() throws Exception {
    declare("reports", Map.of(), numbers(1));
    leaving.createChannel().basicGet("reports", false);

    awaitAsserted(
        () ->
            assertThat(quorate.succeed("node drain 2 --wait 60s"))
                .endsWith(
                    "quorate: node 2 still runs 1 job: 1 in 'reports'; a stop requeues jobs, and"
                        + " --jobs waits for them\n"
                        + DONE));
  }

  @Test
  void eachNodeNamesTheQueuesThatHaveNoConsumerElsewhere() throws Exception {
    declare("shared", Map.of(), numbers(2));
    declare("lonely", Map.of(), numbers(1));
    Worker worker = new Worker(leaving, "shared", 2);
    worker.take();
    worker.take();
    new Worker(leaving, "lonely", 1).take();
    Worker staying = new Worker(connection, "shared", 1);
    String jobs = "node 2 still runs 3 jobs: 2 in 'shared', 1 in 'lonely'";
    String alone = "; it goes on getting jobs, because no other node has a consumer of ";

    for (int node = 1; node <= 3; node++) {
      CommandCalls atNode = new CommandCalls(nodes.node(node));
      awaitAsserted(() -> assertThat(atNode.fail(GIVE_UP)).contains(jobs + alone + "'lonely';"));
    }
    quorate.succeed("node drain 1 --no-wait");
    try {
      assertRemaining(jobs + alone + "'shared', 'lonely'");
    } finally {
      quorate.succeed("node resume 1");
      staying.channel.close();
    }
  }

  @Test
  void aCancelledConsumerKeepsItsJobsButGetsNoNewOnes() throws Exception {
    declare("last", Map.of(), numbers(2));
    Worker worker = new Worker(leaving, "last", 1);
    long job = worker.take();
    worker.channel.basicCancel(worker.tag);

    assertRemaining("node 2 still runs 1 job: 1 in 'last'");
    worker.channel.basicReject(job, true);
    assertThat(quorate.succeed(AWAIT)).endsWith(DONE);
  }

  @Test
  void aJobOfAnExclusiveQueueCounts() throws Exception {
    Channel own = leaving.createChannel();
    own.queueDeclare("own", false, true, false, Map.of());
    publish("", "own", "job");
    long job = own.basicGet("own", false).getEnvelope().getDeliveryTag();

    assertRemaining("node 2 still runs 1 job: 1 in 'own'");
    own.basicAck(job, false);
    assertThat(quorate.succeed(AWAIT)).endsWith(DONE);
  }

  @Test
  void neitherReadersOfStreamsNorJobsThatWereTakenAwayAreAwaited() throws Exception {
    declare("log", STREAM, numbers(3));
    new Worker(leaving, "log", 3, Map.of("x-stream-offset", "first")).take();
    declare("deleted", Map.of(), numbers(1));
    new Worker(leaving, "deleted", 1).take();
    channel.queueDelete("deleted");
    declare("overdue", Map.of("x-consumer-timeout", 1_000), numbers(1));
    new Worker(leaving, "overdue", 1).take();

    assertThat(quorate.succeed(AWAIT)).endsWith(DONE);
  }

  @Test
  void aJobOfAmqp10Counts() throws Throwable {
    declare("by-amqp10", Map.of(), numbers(1));
    try (Environment environment = new AmqpEnvironmentBuilder().build();
        var client = environment.connectionBuilder().port(nodes.node(2).amqpPort()).build()) {
      CompletableFuture<Consumer.Context> job = new CompletableFuture<>();
      client
          .consumerBuilder()
          .queue("by-amqp10")
          .messageHandler((context, message) -> job.complete(context))
          .build();
      Consumer.Context received = job.get(60, SECONDS);

      assertAwaited("by-amqp10", received::accept);
    }
  }

  @Test
  void aJobOfMqttCounts() throws Throwable {
    String address = "tcp://127.0.0.1:" + nodes.node(2).amqpPort();
    MqttClient client = new MqttClient(address, "device", new MemoryPersistence());
    MqttConnectOptions options = new MqttConnectOptions();
    options.setUserName("guest");
    options.setPassword("guest".toCharArray());
    client.setManualAcks(true);
    client.connect(options);
    try {
      CompletableFuture<Integer> job = new CompletableFuture<>();
      client.subscribe("orders", 1, (topic, message) -> job.complete(message.getId()));
      client.publish("orders", new byte[1], 1, false);
      int id = job.get(60, SECONDS);

      assertAwaited("mqtt-subscription-device", () -> client.messageArrivedComplete(id, 1));
    } finally {
      client.disconnect();
      client.close();
    }
  }

  @Test
  void aJobOfStompCounts() throws Throwable {
    declare("by-stomp", Map.of(), List.of("job"));
    try (Socket socket = new Socket("127.0.0.1", nodes.node(2).amqpPort())) {
      socket.setSoTimeout(60_000);
      String connect = "CONNECT\naccept-version:1.2\nhost:/\nlogin:guest\npasscode:guest\n\n\0";
      String subscribe = "SUBSCRIBE\nid:s\nack:client\ndestination:/amq/queue/by-stomp\n\n\0";
      socket.getOutputStream().write((connect + subscribe).getBytes(UTF_8));
      Scanner frames = new Scanner(socket.getInputStream(), UTF_8);
      String id = frames.findWithinHorizon("(?<=\nack:).*", 0);
      byte[] ack = ("ACK\nid:" + id + "\n\n\0").getBytes(UTF_8);

      assertAwaited("by-stomp", () -> socket.getOutputStream().write(ack));
    }
  }

  /**
   * @param queue the beginning of its name
   * @param ack ends the only job
   */
  private void assertAwaited(String queue, Executable ack) throws Throwable {
    awaitAsserted(
        () -> assertThat(quorate.fail(GIVE_UP)).contains("still runs 1 job: 1 in '" + queue));
    ack.execute();
    assertThat(quorate.succeed(AWAIT)).endsWith(DONE);
  }

  @Test
  void aRollingRestartAsksForTheRestartOnlyAfterTheLastJob() throws Exception {
    declare("invoices", Map.of(), numbers(1));
    Channel worker = leaving.createChannel();
    long job = worker.basicGet("invoices", false).getEnvelope().getDeliveryTag();
    String restart = "cluster restart 2 --wait 1ms --jobs";

    awaitAsserted(
        () ->
            assertThat(quorate.fail(restart))
                .contains("node 2 still runs 1 job: 1 in 'invoices'")
                .contains("go on with 'quorate cluster restart 2 --jobs'")
                .doesNotContain("restart node 2 on"));
    awaitAsserted(
        () ->
            assertThat(quorate.fail("cluster restart 2 --wait 1ms"))
                .contains("1 in 'invoices'; a stop requeues jobs", "restart node 2 on"));
    worker.basicAck(job, false);
    awaitAsserted(() -> assertThat(quorate.fail(restart)).contains("restart node 2 on"));
  }
}
