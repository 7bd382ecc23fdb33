package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * What feature levels 2 and 3 store beyond {@link SampleMessages}: streams, keys, and the work of
 * an operator. A peek shows little of that, so {@link #probe} asks for it.
 */
final class SampleOperations {

  /** Runs a command of {@code quorate} and returns its output. */
  interface CommandLine {
    JsonObject run(String... command);

    /** Splits the line at its spaces, after the prefix has taken the place of {@code %s}. */
    @SuppressWarnings("AnnotateFormatMethod")
    default JsonObject runLine(String line, String prefix) {
      return run(line.formatted(prefix).split(" ", -1));
    }
  }

  private static final long LONGEST_DELAY_MS = 0xffff_ffffL;
  private static final long PUBLISHING_ID = 17;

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

  /** The same for the features that the samples have from release 0.3.0 on. */
  static String level3Marker(String prefix) {
    return prefix + ".referenced";
  }

  /** A queue that is set aside and a remnant only show their messages. */
  static boolean refusesGets(String queue) {
    return queue.endsWith(".quarantined") || queue.startsWith("amq.deleted-");
  }

  /**
   * Sets a queue aside from the next start of the node on. The command for that needs a defect that
   * has stopped the shard, so this writes the file that the command would write.
   */
  void orderQuarantine(Path data) throws Exception {
    declare("quarantined", Map.of());
    publish("quarantined", "set aside", Map.of());
    JsonObject queue = run("queue show %squarantined").getAsJsonObject("queue");
    int number = queue.get("shard").getAsInt();
    JsonObject shard = run("shard list").getAsJsonArray("shards").get(1 + number).getAsJsonObject();
    Files.writeString(
        data.resolve("cluster/quarantine-" + number),
        queue.get("id") + " " + shard.get("commit_index") + " " + shard.get("term") + "\n");
  }

  void storeAll() throws Exception {
    storeStream();
    storeHistory();
    storeKeys();
    storeCancellation();
    storeRepairs();
    storeMove();
    storeShovel();
    storeReference();
    storeDelayKey();
    storeWaitingLetters();
    storeChangedTimers();
    storeKeyOrigins();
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

  /** Checks what a peek does not show of the samples from release 0.3.0 on. */
  void checkLevel3() throws Exception {
    try (Socket socket = new Socket("127.0.0.1", channel.getConnection().getPort())) {
      assertThat(new SampleStreamPublisher(socket).highestId(prefix + "referenced"))
          .isEqualTo(PUBLISHING_ID);
    }

    // From 49 days after the release on, the message is due, and the get takes it instead.
    assertThat(peek("scheduled")).hasSize(1);
    publish("scheduled", "", Map.of("x-cancel-delayed", "reminder"));
    channel.basicGet(prefix + "scheduled", true);
    awaitEmpty("scheduled");

    publishThroughDeduplication();
    assertThat(peek("behind-exchange")).as("a duplicate").hasSize(1);
    channel.exchangeDelete(prefix + "deduplicating");
    publishThroughDeduplication();
    assertThat(channel.queuePurge(prefix + "behind-exchange").getMessageCount())
        .as("the key has ended with its exchange")
        .isEqualTo(2);

    run("policy set %1$sshort ^%1$sttl- message-ttl=1");
    awaitEmpty("ttl-kept");
    assertThat(peek("ttl-ended")).hasSize(1);

    channel.queueBind(prefix + "found", prefix + "unbound-routed", "");
    awaitEmpty("routed");
    assertThat(channel.queuePurge(prefix + "found").getMessageCount()).isOne();

    channel.basicPublish("", prefix + "quarantined", null, new byte[0]);
    assertThat(channel.waitForConfirms()).as("a queue that is set aside confirms").isFalse();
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

  private void storeReference() throws Exception {
    declare("referenced", Map.of("x-queue-type", "stream"));
    try (Socket socket = new Socket("127.0.0.1", channel.getConnection().getPort())) {
      new SampleStreamPublisher(socket).publish(prefix + "referenced", PUBLISHING_ID);
    }
  }

  private void storeDelayKey() throws Exception {
    declare("scheduled", Map.of());
    publish("scheduled", "later", Map.of("x-delay", LONGEST_DELAY_MS, "x-delay-key", "reminder"));
  }

  /** Dead letters outlive their policy, a purge and their queue. */
  private void storeWaitingLetters() throws Exception {
    declare("found", Map.of());
    for (String queue : List.of("routed", "remnant")) {
      String name = prefix + queue;
      String exchange = prefix + "unbound-" + queue;
      channel.exchangeDeclare(exchange, "fanout", true);
      quorate.run(
          "policy",
          "set",
          name,
          "^" + name + "$",
          "dead-letter-exchange=" + exchange,
          "dead-letter-strategy=at-least-once");
      declare(queue, Map.of());
      publish(queue, "waits for a queue", Map.of());
      reject(queue, false);
      channel.queuePurge(name);
      run("policy delete %s" + queue + " --yes");
    }
    channel.queueDelete(prefix + "remnant");
  }

  /** A time to live stays, another one is removed, and the delay of a retry is ended. */
  private void storeChangedTimers() throws Exception {
    long time = SampleMessages.LONG_MS;
    run(
        "policy set %1$stimers ^%1$sttl-ended$ delayed-retry-type=all delayed-retry-min="
            + time
            + " message-ttl="
            + time);
    declare("ttl-kept", Map.of("x-message-ttl", time));
    declare("ttl-ended", Map.of());
    publish("ttl-kept", "follows a later policy", Map.of());
    publish("ttl-ended", "never expires", Map.of());
    reject("ttl-ended", true);
    run("policy delete %stimers --yes");
    while (channel.messageCount(prefix + "ttl-ended") == 0) {
      Thread.sleep(5);
    }
  }

  private void storeKeyOrigins() throws Exception {
    declare("behind-exchange", Map.of());
    publishThroughDeduplication();
  }

  private void publishThroughDeduplication() throws Exception {
    String exchange = prefix + "deduplicating";
    channel.exchangeDeclare(
        exchange, "x-message-deduplication", true, false, Map.of("x-cache-size", 10));
    channel.queueBind(prefix + "behind-exchange", exchange, "");
    BasicProperties keyed =
        new BasicProperties.Builder().headers(Map.of("x-deduplication-header", "a")).build();
    channel.basicPublish(exchange, "", keyed, "a".getBytes(UTF_8));
    channel.waitForConfirmsOrDie();
  }

  // ---- steps

  private JsonObject run(String command) {
    return quorate.runLine(command, prefix);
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

  private JsonArray peek(String queue) {
    return run("queue peek %s" + queue).getAsJsonArray("messages");
  }

  private void awaitEmpty(String queue) throws InterruptedException {
    while (!peek(queue).isEmpty()) {
      Thread.sleep(20);
    }
  }

  private void reject(String queue, boolean requeue) throws IOException {
    long tag = channel.basicGet(prefix + queue, false).getEnvelope().getDeliveryTag();
    channel.basicReject(tag, requeue);
    channel.messageCount(prefix + queue); // the reply comes when the rejection is replicated
  }

  private void ack(String queue) throws IOException {
    channel.basicAck(channel.basicGet(prefix + queue, false).getEnvelope().getDeliveryTag(), false);
    channel.messageCount(prefix + queue); // the reply comes when the ack is replicated
  }
}
