package io.quorate.chaos.limits;

import static io.quorate.chaos.limits.Protocol.AMQP_091;
import static io.quorate.chaos.limits.Protocol.GRPC_API;
import static io.quorate.chaos.limits.Protocol.STREAMS;
import static io.quorate.chaos.limits.Protocol.TRANSACTED;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.impl.AMQImpl;
import io.quorate.chaos.cluster.Cluster;
import java.io.Closeable;
import java.io.IOException;
import java.util.Map;

/** Clients that come, make things with new names and long timers, delete them, and go. */
final class Churn implements Closeable {
  /** After so many visits, each kind has come once. */
  static final int KINDS = 8;

  private static final int HOUR_MS = 3_600_000;
  private static final String LASTING = "lasting";

  private final Site home;

  /** Stays connected, so that what its channels and consumers leave behind is not freed with it. */
  private final Amqp091Client resident;

  Churn(Cluster cluster) throws IOException {
    home = Site.create(cluster, 1, "churn");
    home.call("PUT", "policies/churn/short", "{'pattern':'^kept$','definition':{'max-length':10}}");
    resident = AMQP_091.open(home);
    resident.declare(
        LASTING,
        Map.of("x-message-deduplication", true, "x-cache-ttl", 1_000, "x-message-ttl", 100));
    resident.bind(LASTING, LASTING);
    publish(
        resident, LASTING, Map.of("x-delay", 24 * HOUR_MS)); // its timer is always the later one
    resident.publish(Site.STREAM, 1, 100);
  }

  void visit(int number) throws IOException {
    Site site = home.on(1 + number % home.cluster().nodes().size());
    String name = "v" + number;
    try (Amqp091Client client = AMQP_091.open(site)) {
      client.call(
          1,
          new AMQP.Queue.Declare.Builder()
              .exclusive()
              .arguments(Map.of("x-expires", HOUR_MS))
              .build());
      publish(client, LASTING, Map.of("x-deduplication-header", name));
      switch (number % KINDS) {
        case 0 -> useQueue(client, name, false);
        case 1 -> useQueue(client, name, true);
        case 2 -> useStream(client, name);
        case 3 -> useSession(site, name);
        case 4 -> useEachProtocol(site);
        case 5 -> useTenant(site, name);
        case 6 -> useExchange(client, name);
        default -> useChannel(name);
      }
      if (number / KINDS % 2 == 0) { // the others just vanish
        client.call(0, new AMQImpl.Connection.Close(200, "", 0, 0));
      }
    }
  }

  private static void publish(Amqp091Client client, String key, Map<String, Object> headers)
      throws IOException {
    client.useProperties(new AMQP.BasicProperties.Builder().headers(headers));
    client.publish(key, 1, 100);
    client.useProperties(new AMQP.BasicProperties.Builder());
  }

  private static void useQueue(Amqp091Client client, String name, boolean isMoved)
      throws IOException {
    client.declare(
        name,
        Map.of(
            "x-message-deduplication",
            true,
            "x-cache-ttl",
            HOUR_MS,
            "x-message-ttl",
            HOUR_MS,
            "x-consumer-timeout",
            HOUR_MS));
    client.bind(name, name);
    client.subscribe(name, 1);
    for (int i = 0; i < 3; i++) {
      publish(
          client,
          name,
          Map.of("x-deduplication-header", i, "x-producer", name + i, "x-sequence", 1));
    }
    client.receive(1);
    if (isMoved) {
      client.site.call("PUT", "quorate/v1/queues/churn/" + name + "/shard-move", "{'shard':0}");
    }
    client.call(1, new AMQP.Basic.Get.Builder().queue(name).build());
    delete(client, name);
  }

  private static void useStream(Amqp091Client client, String name) throws IOException {
    client.declare(name, Map.of("x-queue-type", "stream", "x-max-age", "1h"));
    try (StreamClient reader = STREAMS.open(client.site)) {
      reader.publish(name, 3, 100);
      reader.subscribe(name, 10);
      reader.subscribe(Site.STREAM, 10);
      reader.receive(4);
    }
    delete(client, name);
  }

  /** The second connection begins clean, and so ends the session and the will of the first. */
  private static void useSession(Site site, String name) throws IOException {
    try (MqttClient device = new MqttClient(site)) {
      device.logIn(name, MqttClient.sessionExpiry(3_600), true);
      device.subscribe(name, 0);
      device.awaitAnswers();
      device.publish(name, 1, 100);
    }
    try (MqttClient device = new MqttClient(site)) {
      device.logIn(name, new Bytes(), false);
    }
  }

  private static void useEachProtocol(Site site) throws IOException {
    for (Protocol<? extends TransactedClient> protocol : TRANSACTED) {
      try (TransactedClient client = protocol.open(site)) {
        client.subscribe(Site.QUEUE, 1);
        client.transact(1, 1, 100);
      }
    }
    GRPC_API.open(site).close();
  }

  private static void useTenant(Site site, String name) throws IOException {
    Site tenant = Site.create(site.cluster(), site.node(), name);
    tenant.call("PUT", "vhost-limits/" + name + "/max-bytes", "{'value':1000000}");
    tenant.call(
        "PUT", "policies/" + name + "/p", "{'pattern':'^kept$','definition':{'expires':3600000}}");
    try (Amqp091Client client = AMQP_091.open(tenant.addUser(name))) {
      client.publish(1, 100);
      client.publish(Site.STREAM, 1, 100);
    }
    tenant.call("DELETE", "users/" + name, "");
    tenant.delete();
  }

  private static void useExchange(Amqp091Client client, String name) throws IOException {
    client.call(1, new AMQP.Exchange.Declare.Builder().exchange(name).type("topic").build());
    client.call(
        1,
        new AMQP.Exchange.Bind.Builder()
            .source("amq.topic")
            .destination(name)
            .routingKey(name + ".#")
            .build());
    client.call(
        1, new AMQP.Queue.Bind.Builder().exchange(name).queue(LASTING).routingKey("#").build());
    client.publish(name, 1, 100);
    client.call(1, new AMQP.Exchange.Delete.Builder().exchange(name).build());
    client.site.cluster().metrics(client.site.node());
  }

  private void useChannel(String name) throws IOException {
    resident.ask(2, new AMQImpl.Channel.Open(""));
    resident.ask(2, new AMQP.Queue.Declare.Builder().queue(name).exclusive().autoDelete().build());
    resident.ask(2, new AMQP.Basic.Consume.Builder().queue(name).build());
    resident.call(2, new AMQP.Basic.Consume.Builder().queue(Site.QUEUE).build());
    resident.call(2, new AMQImpl.Channel.Close(200, "", 0, 0));
    resident.call(
        1, new AMQP.Basic.Consume.Builder().queue(LASTING).consumerTag(name).noAck().build());
    resident.call(1, new AMQImpl.Basic.Cancel(name, false));
  }

  private static void delete(Amqp091Client client, String queue) throws IOException {
    client.call(1, new AMQP.Queue.Delete.Builder().queue(queue).build());
  }

  @Override
  public void close() throws IOException {
    resident.close();
  }
}
