package io.quorate.chaos.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.apache.qpid.protonj2.client.Client;
import org.apache.qpid.protonj2.client.ConnectionOptions;
import org.apache.qpid.protonj2.client.Message;
import org.eclipse.paho.client.mqttv3.MqttAsyncClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.rabbit.stream.listener.StreamListenerContainer;
import org.springframework.rabbit.stream.producer.RabbitStreamTemplate;

/**
 * Applications on the Java libraries that reconnect by themselves. Only their delays differ from
 * the defaults.
 */
final class JavaApplications implements AutoCloseable {

  static final int DELAY_MS = 300;
  private static final int TIMEOUT_S = 5;

  interface Sender {
    void send(String word) throws Exception;
  }

  /** Subscribes to a queue, stream or topic, and returns what sends to it. */
  interface Application {
    Sender start(String name, Consumer<String> heard) throws Exception;
  }

  private final String host;
  private final int port;
  private final Deque<AutoCloseable> opened = new ConcurrentLinkedDeque<>();

  JavaApplications(String host, int port) {
    this.host = host;
    this.port = port;
  }

  Map<String, Application> byName() {
    return Map.of(
        "amqp-client",
        this::amqpClient,
        "spring-amqp",
        this::springAmqp,
        "amqp10-client",
        this::amqp10Client,
        "qpid-jms",
        this::qpidJms,
        "protonj2",
        this::protonj2,
        "paho-java",
        this::paho,
        "hivemq",
        this::hiveMq,
        "spring-relay",
        this::springRelay,
        "stream-java",
        this::streamClient,
        "stream-spring",
        this::springStream);
  }

  private static String text(byte[] body) {
    return new String(body, UTF_8);
  }

  private Sender amqpClient(String queue, Consumer<String> heard) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost(host);
    factory.setPort(port);
    factory.setNetworkRecoveryInterval(DELAY_MS);
    var connection = factory.newConnection();
    opened.push(connection::abort);
    var channel = connection.createChannel();
    channel.basicConsume(queue, true, (tag, one) -> heard.accept(text(one.getBody())), tag -> {});
    return word -> channel.basicPublish("", queue, null, word.getBytes(UTF_8));
  }

  private Sender springAmqp(String queue, Consumer<String> heard) {
    var connections = new CachingConnectionFactory(host, port);
    opened.push(connections::destroy);
    var container = new SimpleMessageListenerContainer(connections);
    container.setQueueNames(queue);
    container.setRecoveryInterval(DELAY_MS);
    container.setReceiveTimeout(DELAY_MS);
    container.setMessageListener(message -> heard.accept(text(message.getBody())));
    container.start();
    opened.push(container::stop);
    var template = new RabbitTemplate(connections);
    return word -> template.convertAndSend(queue, word);
  }

  private Sender amqp10Client(String queue, Consumer<String> heard) {
    var environment = new AmqpEnvironmentBuilder().build();
    opened.push(environment);
    var connection =
        environment
            .connectionBuilder()
            .host(host)
            .port(port)
            .recovery()
            .backOffDelayPolicy(attempt -> Duration.ofMillis(DELAY_MS))
            .connectionBuilder()
            .build();
    connection
        .consumerBuilder()
        .queue(queue)
        .messageHandler(
            (context, message) -> {
              heard.accept(text(message.body()));
              context.accept();
            })
        .build();
    var publisher = connection.publisherBuilder().queue(queue).build();
    return word -> publisher.publish(publisher.message(word.getBytes(UTF_8)), outcome -> {});
  }

  private Sender qpidJms(String queue, Consumer<String> heard) throws Exception {
    String uri =
        "failover:(amqp://%s:%d)?failover.maxReconnectDelay=%d".formatted(host, port, DELAY_MS);
    var connection = new JmsConnectionFactory("guest", "guest", uri).createConnection();
    opened.push(connection);
    connection.start();
    var session = connection.createSession();
    var producer = session.createProducer(session.createQueue(queue));
    var consumer = session.createConsumer(session.createQueue(queue));
    return word -> {
      producer.send(session.createTextMessage(word));
      heard.accept(consumer.receive(TIMEOUT_S * 1_000).getBody(String.class));
    };
  }

  private Sender protonj2(String queue, Consumer<String> heard) throws Exception {
    var options = new ConnectionOptions().user("guest").password("guest").reconnectEnabled(true);
    options.reconnectOptions().maxReconnectDelay(DELAY_MS);
    Client client = Client.create();
    opened.push(client);
    var connection = client.connect(host, port, options);
    var sender = connection.openSender("/queues/" + queue);
    var receiver = connection.openReceiver("/queues/" + queue);
    return word -> {
      sender.trySend(Message.create(word));
      for (var one = receiver.tryReceive(); one != null; one = receiver.tryReceive()) {
        heard.accept(String.valueOf(one.message().body()));
      }
    };
  }

  private Sender paho(String topic, Consumer<String> heard) throws Exception {
    var client = new MqttAsyncClient("tcp://" + host + ":" + port, topic, new MemoryPersistence());
    var options = new MqttConnectOptions();
    options.setCleanSession(false);
    options.setAutomaticReconnect(true);
    options.setMaxReconnectDelay(DELAY_MS);
    client.connect(options).waitForCompletion();
    opened.push(() -> client.disconnectForcibly(1, 1));
    client.subscribe(topic, 1, (from, message) -> heard.accept(text(message.getPayload())));
    return word -> client.publish(topic, word.getBytes(UTF_8), 1, false);
  }

  private Sender hiveMq(String topic, Consumer<String> heard) {
    var client =
        Mqtt5Client.builder()
            .identifier(topic)
            .serverHost(host)
            .serverPort(port)
            .automaticReconnect()
            .initialDelay(DELAY_MS, TimeUnit.MILLISECONDS)
            .maxDelay(DELAY_MS, TimeUnit.MILLISECONDS)
            .applyAutomaticReconnect()
            .buildAsync();
    client.connect().join();
    opened.push(client::disconnect);
    client
        .subscribeWith()
        .topicFilter(topic)
        .callback(one -> heard.accept(text(one.getPayloadAsBytes())))
        .send();
    return word -> client.publishWith().topic(topic).payload(word.getBytes(UTF_8)).send();
  }

  /** The relay's own connection sends, and recovers. Those of browsers do not, so AMQP receives. */
  private Sender springRelay(String queue, Consumer<String> heard) throws Exception {
    amqpClient(queue, heard);
    SpringRelay relay = new SpringRelay(() -> new InetSocketAddress(host, port));
    opened.push(relay);
    return word -> relay.template.convertAndSend("/queue/" + queue, word);
  }

  private Sender streamClient(String stream, Consumer<String> heard) {
    var client = StreamRecovery.connect(List.of(host + ":" + port));
    opened.push(client);
    client.consumerBuilder().stream(stream)
        .messageHandler((context, message) -> heard.accept(text(message.getBodyAsBinary())))
        .build();
    var producer = client.producerBuilder().stream(stream).build();
    return word ->
        producer.send(
            producer.messageBuilder().addData(word.getBytes(UTF_8)).build(), status -> {});
  }

  private Sender springStream(String stream, Consumer<String> heard) {
    var client = StreamRecovery.connect(List.of(host + ":" + port));
    opened.push(client);
    var container = new StreamListenerContainer(client);
    container.setQueueNames(stream);
    container.setupMessageListener(message -> heard.accept(text(message.getBody())));
    container.start();
    return new RabbitStreamTemplate(client, stream)::convertAndSend;
  }

  @Override
  public void close() throws Exception {
    for (AutoCloseable one : opened) {
      one.close();
    }
  }
}
