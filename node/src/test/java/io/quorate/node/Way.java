package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.gson.Gson;
import com.google.protobuf.ByteString;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.Message;
import com.rabbitmq.client.amqp.Publisher;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import io.quorate.admin.cli.Quorate;
import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.mqtt.protocol.PacketWriter;
import io.quorate.mqtt.protocol.Properties;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/**
 * The ways into a node, each with a client of its own. An operation throws if it is refused.
 *
 * <p>MQTT names neither exchanges nor queues. So a key is a topic of {@code amq.topic}, and its
 * queue is the queue of the shared subscription to that topic.
 */
enum Way {
  AMQP_0_9_1 {
    @Override
    void publish(Login login, String exchange, String key, String body, Map<String, Object> headers)
        throws Exception {
      try (Connection connection = login.amqp()) {
        Channel channel = connection.createChannel();
        channel.confirmSelect();
        BasicProperties properties = new BasicProperties.Builder().headers(headers).build();
        channel.basicPublish(exchange, key, properties, body.getBytes(UTF_8));
        channel.waitForConfirmsOrDie(SECONDS.toMillis(WAIT_SECONDS));
      }
    }

    @Override
    void bind(Login login, String key) throws Exception {
      try (Connection connection = login.amqp()) {
        connection.createChannel().queueBind(queue(key), TOPIC, key);
      }
    }

    @Override
    String receive(Login login, String key) throws Exception {
      try (Connection connection = login.amqp()) {
        CompletableFuture<byte[]> body = new CompletableFuture<>();
        connection
            .createChannel()
            .basicConsume(queue(key), true, (tag, one) -> body.complete(one.getBody()), tag -> {});
        return new String(body.get(WAIT_SECONDS, SECONDS), UTF_8);
      }
    }
  },

  AMQP_1_0 {
    @Override
    void publish(Login login, String exchange, String key, String body, Map<String, Object> headers)
        throws Exception {
      try (Environment environment = new AmqpEnvironmentBuilder().build();
          var connection = connect(environment, login)) {
        Publisher publisher = connection.publisherBuilder().exchange(exchange).key(key).build();
        Message message = publisher.message(body.getBytes(UTF_8));
        headers.forEach(message::annotation);
        CompletableFuture<Publisher.Context> answer = new CompletableFuture<>();
        publisher.publish(message, answer::complete);
        Publisher.Context outcome = answer.get(WAIT_SECONDS, SECONDS);
        if (outcome.status() != Publisher.Status.ACCEPTED) {
          throw new IOException(outcome.status().toString(), outcome.failureCause());
        }
      }
    }

    @Override
    void bind(Login login, String key) {
      try (Environment environment = new AmqpEnvironmentBuilder().build();
          var connection = connect(environment, login)) {
        var binding = connection.management().binding();
        binding.sourceExchange(TOPIC).destinationQueue(queue(key)).key(key).bind();
      }
    }

    @Override
    String receive(Login login, String key) throws Exception {
      try (Environment environment = new AmqpEnvironmentBuilder().build();
          var connection = connect(environment, login)) {
        CompletableFuture<byte[]> body = new CompletableFuture<>();
        connection
            .consumerBuilder()
            .queue(queue(key))
            .messageHandler(
                (context, message) -> {
                  context.accept();
                  body.complete(message.body());
                })
            .build();
        return new String(body.get(WAIT_SECONDS, SECONDS), UTF_8);
      }
    }

    private com.rabbitmq.client.amqp.Connection connect(Environment environment, Login login) {
      return environment
          .connectionBuilder()
          .host(HOST)
          .port(login.node().amqpPort())
          .username(login.user())
          .password(login.user())
          .recovery()
          .activated(false)
          .connectionBuilder()
          .build();
    }
  },

  MQTT {
    @Override
    void publish(Login login, String exchange, String key, String body, Map<String, Object> headers)
        throws Exception {
      if (!exchange.equals(TOPIC)) {
        throw new AssertionError("MQTT cannot publish to " + exchange);
      }
      if (headers.isEmpty()) {
        run(login, (client, received) -> client.publish(key, body.getBytes(UTF_8), 1, false));
      } else {
        publishWithVersion5(login, key, body, headers);
      }
    }

    /** Paho speaks MQTT 3.1.1, which has no user properties. */
    private void publishWithVersion5(
        Login login, String key, String body, Map<String, Object> headers) throws IOException {
      String name = "\0" + (char) login.user().length() + login.user();
      // a clean start without keep-alive and client id, with name and password
      String connect = "\0\4MQTT\5\302\0\0\0\0\0" + name + name;
      ByteArrayWriter out = new ByteArrayWriter();
      out.putByte(0x10);
      out.putByte(connect.length());
      connect.chars().forEach(out::putByte);
      List<Properties.Pair> pairs = new ArrayList<>();
      headers.forEach((header, value) -> pairs.add(new Properties.Pair(header, value.toString())));
      ByteString payload = ByteString.copyFromUtf8(body);
      PacketWriter.publish(
          out, true, 2, key, 1, Properties.NONE.with(pairs), payload, Long.MAX_VALUE);
      try (Socket socket = new Socket(HOST, login.node().amqpPort())) {
        socket.setSoTimeout((int) SECONDS.toMillis(WAIT_SECONDS));
        socket.getOutputStream().write(out.toByteArray());
        DataInputStream in = new DataInputStream(socket.getInputStream());
        in.skipNBytes(in.readUnsignedShort() & 0xff); // CONNACK
        int header = in.readUnsignedShort();
        byte[] ack = in.readNBytes(header & 0xff);
        if (header >> 8 != 0x40 || (ack.length > 2 && ack[2] != 0)) {
          throw new IOException("no PUBACK with success");
        }
      }
    }

    @Override
    void bind(Login login, String key) throws Exception {
      run(login, (client, received) -> client.subscribe("$share/all/" + key, 1));
    }

    @Override
    String receive(Login login, String key) throws Exception {
      CompletableFuture<byte[]> body =
          run(
              login,
              (client, received) -> {
                client.subscribe("$share/all/" + key, 1);
                received.get(WAIT_SECONDS, SECONDS);
              });
      return new String(body.get(), UTF_8);
    }

    private CompletableFuture<byte[]> run(Login login, MqttSteps steps) throws Exception {
      CompletableFuture<byte[]> received = new CompletableFuture<>();
      String address = "tcp://" + HOST + ":" + login.node().amqpPort();
      MqttClient client = new MqttClient(address, "c" + System.nanoTime(), new MemoryPersistence());
      client.setCallback(
          new MqttCallback() {
            @Override
            public void messageArrived(String topic, MqttMessage message) {
              received.complete(message.getPayload());
            }

            @Override
            public void connectionLost(Throwable cause) {
              received.completeExceptionally(cause);
            }

            @Override
            public void deliveryComplete(IMqttDeliveryToken token) {}
          });
      MqttConnectOptions options = new MqttConnectOptions();
      options.setUserName(login.user());
      options.setPassword(login.user().toCharArray());
      client.connect(options);
      try {
        steps.run(client, received);
      } finally {
        if (client.isConnected()) {
          client.disconnect();
        }
      }
      return received;
    }
  },

  STOMP {
    @Override
    void publish(Login login, String exchange, String key, String body, Map<String, Object> headers)
        throws IOException {
      StringBuilder frame = new StringBuilder("SEND\nreceipt:r\n");
      headers.forEach((name, value) -> frame.append(name + ":" + value + "\n"));
      ask(
          login,
          frame + "destination:/exchange/" + exchange + "/" + key + "\n\n" + body,
          "RECEIPT");
    }

    /** Only a subscription binds, and it declares and reads its queue first. */
    @Override
    void bind(Login login, String key) throws IOException {
      ask(
          login,
          "SUBSCRIBE\nid:s\nreceipt:r\nack:client\ndurable:true\nauto-delete:false\n"
              + ("destination:/topic/" + key + "\nx-queue-name:" + queue(key) + "\n\n"),
          "RECEIPT");
    }

    @Override
    String receive(Login login, String key) throws IOException {
      String destination = "/amq/queue/" + queue(key).replace("/", "%2F");
      return ask(login, "SUBSCRIBE\nid:s\ndestination:" + destination + "\n\n", "MESSAGE");
    }

    private String ask(Login login, String frame, String answer) throws IOException {
      try (Socket socket = new Socket(HOST, login.node().amqpPort())) {
        socket.setSoTimeout((int) SECONDS.toMillis(WAIT_SECONDS));
        String connect = "CONNECT\nlogin:" + login.user() + "\npasscode:" + login.user() + "\n\n\0";
        socket.getOutputStream().write((connect + frame + "\0").getBytes(UTF_8));
        Scanner frames = new Scanner(socket.getInputStream(), UTF_8).useDelimiter("\0");
        frames.next(); // CONNECTED
        String heard = frames.next().strip();
        if (!heard.startsWith(answer)) {
          throw new IOException(heard);
        }
        socket.getOutputStream().write("DISCONNECT\n\n\0".getBytes(UTF_8));
        socket.getInputStream().readAllBytes(); // the subscription has ended
        return heard;
      }
    }
  },

  HTTP {
    @Override
    void publish(Login login, String exchange, String key, String body, Map<String, Object> headers)
        throws Exception {
      login.http(
          "POST",
          "exchanges/%2F/" + exchange + "/publish",
          Map.of("routing_key", key, "payload", body, "properties", Map.of("headers", headers)));
    }

    @Override
    void bind(Login login, String key) throws Exception {
      login.http("POST", "bindings/%2F/e/amq.topic/q/" + path(key), Map.of("routing_key", key));
    }

    @Override
    String receive(Login login, String key) throws Exception {
      return login.http(
          "POST", "queues/%2F/" + path(key) + "/get", Map.of("ackmode", "ack_requeue_false"));
    }

    private String path(String key) {
      return URLEncoder.encode(queue(key), UTF_8);
    }
  },

  /** Through the command line, which is an ordinary client of it. */
  GRPC {
    @Override
    void publish(Login login, String exchange, String key, String body, Map<String, Object> headers)
        throws IOException {
      List<String> words =
          new ArrayList<>(List.of("message", "publish", key, body, "--exchange", exchange));
      headers.forEach((name, value) -> words.add("--header=" + name + "=" + value));
      login.command(words);
    }

    @Override
    void bind(Login login, String key) throws IOException {
      login.command(List.of("binding", "add", TOPIC, queue(key), key));
    }

    @Override
    String receive(Login login, String key) throws IOException {
      return login.command(List.of("message", "get", queue(key)));
    }
  };

  static final String TOPIC = "amq.topic";

  private static final String HOST = "127.0.0.1";
  private static final int WAIT_SECONDS = 60;
  private static final HttpClient HTTP_CLIENT = HttpClient.newHttpClient();

  private interface MqttSteps {
    void run(MqttClient client, CompletableFuture<byte[]> received) throws Exception;
  }

  /** A user whose password is its name. */
  record Login(NodeAssembly node, String user) {

    Connection amqp() throws Exception {
      ConnectionFactory factory = new ConnectionFactory();
      factory.setPort(node.amqpPort());
      factory.setUsername(user);
      factory.setPassword(user);
      factory.setAutomaticRecoveryEnabled(false);
      return factory.newConnection();
    }

    String command(List<String> words) throws IOException {
      StringWriter out = new StringWriter();
      Map<String, String> environment =
          Map.of(
              Quorate.ENVIRONMENT_VARIABLE,
              HOST + ":" + node.adminPort(),
              "QUORATE_USER",
              user,
              "QUORATE_PASSWORD",
              user);
      String[] arguments = words.toArray(String[]::new);
      if (Quorate.run(arguments, new PrintWriter(out), new PrintWriter(out), environment) != 0) {
        throw new IOException(out.toString());
      }
      return out.toString();
    }

    String http(String method, String path, Map<String, ?> body) throws Exception {
      String basic = Base64.getEncoder().encodeToString((user + ":" + user).getBytes(UTF_8));
      HttpResponse<String> reply =
          HTTP_CLIENT.send(
              HttpRequest.newBuilder(
                      URI.create("http://" + HOST + ":" + node.apiPort() + "/api/" + path))
                  .method(method, HttpRequest.BodyPublishers.ofString(new Gson().toJson(body)))
                  .header("authorization", "Basic " + basic)
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      if (reply.statusCode() >= 300) {
        throw new IOException(reply.statusCode() + " " + reply.body());
      }
      return reply.body();
    }
  }

  static String queue(String key) {
    return "mqtt-share-all/" + key;
  }

  /** Returns when the message is confirmed. */
  abstract void publish(
      Login login, String exchange, String key, String body, Map<String, Object> headers)
      throws Exception;

  /** Binds the queue of a key to {@code amq.topic}. */
  abstract void bind(Login login, String key) throws Exception;

  /** A text that contains the body of the first message in the queue of a key. */
  abstract String receive(Login login, String key) throws Exception;
}
