import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.quorate.node.QuorateBroker;
import io.quorate.node.lifecycle.NodeLogging;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Semaphore;

/**
 * Measures how fast a quorum queue fills from a publisher, and from shovels that empty another one.
 * It starts two brokers in its JVM. With the AMQP port and the HTTP port of a RabbitMQ on 127.0.0.1
 * as arguments, it measures RabbitMQ's shovel too.
 */
public class BridgeRate {

  private static final int MESSAGES = Integer.getInteger("messages", 50_000);
  private static final int ROUNDS = Integer.getInteger("rounds", 3);
  private static final int WINDOW = 1_000;
  private static final byte[] BODY = new byte[Integer.getInteger("bytes", 100)];

  private record Broker(String uri, String api, Connection connection) {
    static Broker of(String uri, String api) throws Exception {
      ConnectionFactory factory = new ConnectionFactory();
      factory.setUri(uri);
      return new Broker(uri, api, factory.newConnection());
    }
  }

  private static final Map<String, List<Double>> RATES = new LinkedHashMap<>();
  private static int queues;

  public static void main(String[] ports) throws Exception {
    NodeLogging.configure("error", "", "");
    try (QuorateBroker first = start("first");
        QuorateBroker second = start("second")) {
      Broker from = Broker.of(first.amqpUri(), first.apiUri());
      Broker to = Broker.of(second.amqpUri(), second.apiUri());
      Broker rabbitMq =
          ports.length < 2
              ? null
              : Broker.of(
                  "amqp://guest:guest@127.0.0.1:" + ports[0],
                  "http://127.0.0.1:" + ports[1] + "/api/");
      for (int round = 0; round <= ROUNDS; round++) {
        if (round == 1) {
          RATES.clear(); // the first one warms up
        }
        String direct = declare(to);
        note("publisher", publish(to, direct));
        delete(to, direct);
        note("local shovel", shovel(to, to, to));
        note("shovel that pushes", shovel(from, from, to));
        note("shovel that pulls", shovel(to, from, to));
        if (rabbitMq != null) {
          note("shovel that pulls from RabbitMQ", shovel(to, rabbitMq, to));
          note("RabbitMQ's shovel", shovel(rabbitMq, rabbitMq, to));
        }
      }
      double direct = median(RATES.get("publisher"));
      double theirs = rabbitMq == null ? Double.NaN : median(RATES.get("RabbitMQ's shovel"));
      System.out.println("messages a second; ratio to the publisher; ratio to RabbitMQ's shovel");
      RATES.forEach(
          (name, rates) ->
              System.out.printf(
                  "%-32s %8.0f/s %5.2f %5.2f%n",
                  name, median(rates), median(rates) / direct, median(rates) / theirs));
    }
    System.exit(0);
  }

  private static QuorateBroker start(String name) {
    return QuorateBroker.start(Map.of("cluster.name", name, "bridge.allow", "127.0.0.1"));
  }

  private static void note(String name, double rate) {
    RATES.computeIfAbsent(name, key -> new ArrayList<>()).add(rate);
  }

  private static double median(List<Double> rates) {
    return rates.stream().sorted().toList().get(rates.size() / 2);
  }

  private static String declare(Broker broker) throws Exception {
    String name = "bridge-rate-" + ++queues;
    try (Channel channel = broker.connection.createChannel()) {
      channel.queueDeclare(name, true, false, false, Map.of("x-queue-type", "quorum"));
    }
    return name;
  }

  private static void delete(Broker broker, String queue) throws Exception {
    try (Channel channel = broker.connection.createChannel()) {
      channel.queueDelete(queue);
    }
  }

  private static double publish(Broker broker, String queue) throws Exception {
    try (Channel channel = broker.connection.createChannel()) {
      Semaphore room = new Semaphore(WINDOW);
      ConcurrentSkipListSet<Long> unconfirmed = new ConcurrentSkipListSet<>();
      channel.confirmSelect();
      channel.addConfirmListener(
          (number, isMultiple) -> {
            var confirmed = unconfirmed.subSet(isMultiple ? 0 : number, number + 1);
            int count = confirmed.size();
            confirmed.clear();
            room.release(count);
          },
          (number, isMultiple) -> {
            throw new IllegalStateException("a message was refused");
          });
      long start = System.nanoTime();
      for (long number = 1; number <= MESSAGES; number++) {
        room.acquire();
        unconfirmed.add(number);
        channel.basicPublish("", queue, MessageProperties.MINIMAL_PERSISTENT_BASIC, BODY);
      }
      room.acquire(WINDOW);
      return MESSAGES * 1e9 / (System.nanoTime() - start);
    }
  }

  /** From the first message at the destination to the last. */
  private static double shovel(Broker runner, Broker from, Broker to) throws Exception {
    String source = declare(from);
    String target = declare(to);
    publish(from, source);
    String value =
        "{'value':{'src-uri':'%s','src-queue':'%s','dest-uri':'%s','dest-queue':'%s'}}"
            .formatted(
                from == runner ? "amqp://" : from.uri,
                source,
                to == runner ? "amqp://" : to.uri,
                target);
    call(runner, "PUT", source, value.replace('\'', '"'));
    double rate;
    try (Channel channel = to.connection.createChannel()) {
      long before = await(channel, target, 1);
      long start = System.nanoTime();
      rate = (await(channel, target, MESSAGES) - before) * 1e9 / (System.nanoTime() - start);
    }
    call(runner, "DELETE", source, "");
    delete(from, source);
    delete(to, target);
    return rate;
  }

  private static long await(Channel channel, String queue, long least) throws Exception {
    long count;
    while ((count = channel.messageCount(queue)) < least) {
      Thread.sleep(10);
    }
    return count;
  }

  private static void call(Broker broker, String method, String name, String body)
      throws Exception {
    HttpResponse<String> reply =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .build()
            .send(
                HttpRequest.newBuilder(URI.create(broker.api + "parameters/shovel/%2F/" + name))
                    .header(
                        "Authorization",
                        "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes()))
                    .header("Content-Type", "application/json")
                    .method(method, HttpRequest.BodyPublishers.ofString(body))
                    .build(),
                HttpResponse.BodyHandlers.ofString());
    if (reply.statusCode() >= 300) {
      throw new IllegalStateException(reply.body());
    }
  }
}
