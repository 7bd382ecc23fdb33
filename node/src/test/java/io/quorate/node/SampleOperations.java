package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.util.Map;

/**
 * What feature level 2 stores beyond {@link SampleMessages}: streams, keys, and the work of an
 * operator. A peek shows little of that, so {@link #probe} asks for it.
 */
final class SampleOperations {

  /** Runs a command of {@code quorate} and returns its output. */
  interface CommandLine {
    JsonObject run(String... command);
  }

  private final Channel channel;
  private final CommandLine quorate;
  private final String prefix;

  SampleOperations(Connection connection, CommandLine quorate, String prefix) throws IOException {
    this.channel = connection.createChannel();
    this.quorate = quorate;
    this.prefix = prefix + ".";
    channel.confirmSelect();
  }

  /** A queue that only samples with these features have. */
  static String marker(String prefix) {
    return prefix + ".stream";
  }

  void storeAll() throws Exception {
    storeStream();
    storeHistory();
    storeKeys();
    storeCancellation();
    storeRepairs();
    storeMove();
    storeShovel();
    run("vhost add %squota --limit max-bytes=1000000");
  }

  /** What clients and operators find. */
  JsonObject probe() throws Exception {
    JsonObject found = new JsonObject();
    found.addProperty("prefix", prefix);
    found.add("offsets", run("stream offsets %sstream"));
    publishKeyed(); // all are duplicates
    found.addProperty("in window", channel.messageCount(prefix + "window"));
    found.addProperty("keyed", channel.messageCount(prefix + "keyed"));
    found.addProperty("shard of moved", shardOf("moved"));
    return found;
  }

  // ---- features

  private void storeStream() throws Exception {
    declare("stream", Map.of("x-queue-type", "stream"));
    for (int i = 0; i < 5; i++) {
      publish("stream", "record " + i, Map.of("x-stream-filter-value", "value " + i % 2));
    }
    run("stream set-offset %sstream billing 2");
    run("stream trim %sstream --before 1 --yes");
  }

  private void storeHistory() throws Exception {
    declare("history", Map.of("x-queue-type", "stream"));
    declare("processed", Map.of());
    run("policy set %1$shistory ^%1$sprocessed$ history-stream=%1$shistory");
    publish("processed", "acked", Map.of());
    ack("processed");
    while (channel.messageCount(prefix + "history") == 0) {
      Thread.sleep(5);
    }
  }

  private void storeKeys() throws Exception {
    declare("keyed", Map.of("x-message-deduplication", true));
    declare("window", Map.of("x-message-deduplication", true, "x-cache-size", 10));
    publishKeyed();
    ack("window");
  }

  private void publishKeyed() throws Exception {
    for (String key : new String[] {"a", "b"}) {
      publish("keyed", key, Map.of("x-deduplication-header", key));
      publish("window", key, Map.of("x-deduplication-header", key));
    }
  }

  /** No delayed message stays: the longest delay would end 49 days after the release. */
  private void storeCancellation() throws Exception {
    declare("cancelled", Map.of());
    publish("cancelled", "due", Map.of("x-delay", 1, "x-delay-key", "due"));
    publish("cancelled", "gone", Map.of("x-delay", 3_600_000, "x-delay-key", "gone"));
    publish("cancelled", "", Map.of("x-cancel-delayed", "gone"));
  }

  private void storeRepairs() throws Exception {
    declare("paused", Map.of());
    declare("parked", Map.of());
    for (String body : new String[] {"deleted", "moved", "stays"}) {
      publish("paused", body, Map.of());
    }
    run("queue pause %spaused");
    run("message delete %spaused --position 1 --yes");
    run("message move %1$spaused %1$sparked --position 2");
  }

  private void storeMove() throws Exception {
    declare("moved", Map.of());
    publish("moved", "before the move", Map.of());
    run("queue move %smoved " + (1 - shardOf("moved")));
    publish("moved", "after the move", Map.of());
  }

  private void storeShovel() throws Exception {
    declare("shovelled", Map.of());
    run(
        "bridge set %1$sshovel src-uri=amqp:// src-queue=%1$sshovelled dest-uri=amqp://"
            + " dest-queue=%1$sparked");
    run("bridge pause %sshovel");
  }

  // ---- steps

  /** The prefix takes the place of {@code %s}. */
  @SuppressWarnings("AnnotateFormatMethod")
  private JsonObject run(String command) {
    return quorate.run(command.formatted(prefix).split(" ", -1));
  }

  private int shardOf(String queue) {
    return run("queue show %s" + queue).getAsJsonObject("queue").get("shard").getAsInt();
  }

  private void declare(String queue, Map<String, Object> arguments) throws IOException {
    channel.queueDeclare(prefix + queue, true, false, false, arguments);
  }

  private void publish(String queue, String body, Map<String, Object> headers) throws Exception {
    BasicProperties properties = new BasicProperties.Builder().headers(headers).build();
    channel.basicPublish("", prefix + queue, properties, body.getBytes(UTF_8));
    channel.waitForConfirmsOrDie();
  }

  private void ack(String queue) throws IOException {
    channel.basicAck(channel.basicGet(prefix + queue, false).getEnvelope().getDeliveryTag(), false);
    channel.messageCount(prefix + queue); // the reply comes when the ack is replicated
  }
}
