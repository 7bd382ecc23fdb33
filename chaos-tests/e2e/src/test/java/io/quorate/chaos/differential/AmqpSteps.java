package io.quorate.chaos.differential;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Method;
import com.rabbitmq.client.impl.AMQImpl.Basic;
import com.rabbitmq.client.impl.AMQImpl.Exchange;
import com.rabbitmq.client.impl.AMQImpl.Queue;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Adds the steps of an AMQP 0-9-1 client to a case, and removes what they leave behind. */
final class AmqpSteps {

  static final BasicProperties PLAIN = new BasicProperties();

  private static final Gson GSON =
      new GsonBuilder().serializeNulls().disableHtmlEscaping().create();

  /** The flags of {@code queue.declare}. */
  record QueueFlags(boolean durable, boolean exclusive, boolean autoDelete) {
    static final QueueFlags DURABLE = new QueueFlags(true, false, false);
  }

  private final Case target;
  private final Set<String> cleaned = new HashSet<>();
  private boolean isOnOtherConnection;
  private boolean endsWithChannel;

  AmqpSteps(Case target) {
    this.target = target;
    target.cleanUp(session -> session.otherAmqp.closeChannel());
    target.cleanUp(session -> session.amqp.closeChannel());
  }

  void useOtherConnection(boolean isOther) {
    isOnOtherConnection = isOther;
  }

  /**
   * Later steps do nothing once an error has closed the channel: nothing tells a client when its
   * unacknowledged messages are back in their queue.
   */
  void endWithChannel() {
    endsWithChannel = true;
  }

  private interface Request {
    Map<String, String> send(BareChannel channel) throws Exception;
  }

  private void step(String text, Request request) {
    boolean isOther = isOnOtherConnection;
    boolean needsChannel = endsWithChannel;
    target.step(
        isOther ? text + " on another connection" : text,
        session -> {
          BareChannel channel = isOther ? session.otherAmqp : session.amqp;
          return needsChannel && !channel.isOpen()
              ? Map.of(Case.OUTCOME, "no channel")
              : request.send(channel);
        });
  }

  /** Sends a method that has a reply. */
  void call(Method method) {
    step(Fields.describe(method), channel -> channel.call(method));
  }

  /** Sends a method that has no reply. */
  void cast(Method method) {
    step(Fields.describe(method), channel -> channel.cast(method));
  }

  /** Waits for a delivery or a cancellation that must come. */
  void receive() {
    step("receive", BareChannel::nextEvent);
  }

  void closeChannel() {
    step("channel.close", BareChannel::closeChannel);
  }

  private void cleanUp(Method method) {
    if (cleaned.add(Fields.describe(method) + isOnOtherConnection)) {
      boolean isOther = isOnOtherConnection;
      target.cleanUp(session -> (isOther ? session.otherAmqp : session.amqp).call(method));
    }
  }

  // ---- definitions

  void declareQueue(String name, QueueFlags flags, Map<String, @Nullable Object> arguments) {
    call(
        new Queue.Declare(
            0, name, false, flags.durable, flags.exclusive, flags.autoDelete, false, arguments));
    if (!name.isEmpty()) {
      cleanUp(new Queue.Delete(0, name, false, false, false));
    }
  }

  /** A queue that cases use one after the other, which is faster than a new one for each. */
  String sharedQueue(String type, int number) {
    String name = "shared-" + type + number;
    call(
        new Queue.Declare(0, name, false, true, false, false, false, Map.of("x-queue-type", type)));
    cleanUp(new Queue.Purge(0, name, false));
    return name;
  }

  static Method passiveQueue(String name) {
    return new Queue.Declare(0, name, true, false, false, false, false, Map.of());
  }

  static Method passiveExchange(String name) {
    return new Exchange.Declare(0, name, "", true, false, false, false, false, Map.of());
  }

  void declareExchange(Exchange.Declare declaration) {
    call(declaration);
    cleanUp(new Exchange.Delete(0, declaration.getExchange(), false, false));
  }

  void declareExchange(String name, String type, Map<String, @Nullable Object> arguments) {
    declareExchange(
        new Exchange.Declare(0, name, type, false, true, false, false, false, arguments));
  }

  void bind(String queue, String exchange, String key) {
    call(new Queue.Bind(0, queue, exchange, key, false, Map.of()));
  }

  /**
   * @param collection {@code policies} or {@code operator-policies}
   */
  void putPolicy(String collection, String name, Map<String, @Nullable Object> policy) {
    String json = GSON.toJson(policy);
    target.step(
        "PUT " + collection + " " + json,
        session -> {
          String path = "/api/" + collection + "/" + session.vhost + "/" + name;
          return Map.of(Case.OUTCOME, "HTTP " + session.http("PUT", path, json).statusCode());
        });
    target.cleanUp(
        session -> {
          session.http("DELETE", "/api/" + collection + "/" + session.vhost + "/" + name, "");
          return Map.of();
        });
  }

  // ---- messages

  void publish(String exchange, String key, BasicProperties properties, String body) {
    publish(new Basic.Publish(0, exchange, key, true, false), properties, body);
  }

  void publish(Basic.Publish method, BasicProperties properties, String body) {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    step(
        describe(method, properties, bytes), channel -> channel.publish(method, properties, bytes));
  }

  void publishUnconfirmed(String queue, String body) {
    Basic.Publish method = new Basic.Publish(0, "", queue, false, false);
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    step(
        describe(method, PLAIN, bytes),
        channel -> channel.publishUnconfirmed(method, PLAIN, bytes));
  }

  private static String describe(Method method, BasicProperties properties, byte[] body) {
    return Fields.describe(method) + " " + Fields.of(properties) + " " + Fields.body(body);
  }

  void get(String queue, boolean autoAck) {
    call(new Basic.Get(0, queue, autoAck));
  }

  void consume(String queue, String tag, boolean autoAck, Map<String, @Nullable Object> arguments) {
    call(new Basic.Consume(0, queue, tag, false, autoAck, false, false, arguments));
  }

  /** The reply has the number of ready messages. */
  void purge(String queue) {
    call(new Queue.Purge(0, queue, false));
  }
}
