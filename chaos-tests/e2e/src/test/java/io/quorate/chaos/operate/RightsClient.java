package io.quorate.chaos.operate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import com.rabbitmq.stream.Constants;
import com.rabbitmq.stream.OffsetSpecification;
import com.rabbitmq.stream.impl.Client;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.util.Throwables;

/** Tries what one user may do, with a real client of each protocol. */
record RightsClient(Ports ports, String user, String password) {

  record Ports(String host, int amqp, int mqtt, int stomp, int stream, URI api) {}

  private interface Attempt {
    void run() throws Exception;
  }

  private interface OnChannel {
    void run(Channel channel) throws Exception;
  }

  private static final int LIMIT_MS = 60_000;
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** The names of what succeeds, and then the tags. Only {@code -} if the login is refused. */
  String findRights(boolean hasAllProtocols) throws Exception {
    StringJoiner row = new StringJoiner(" ");
    Connection connection;
    try {
      connection = connect("/");
    } catch (AuthenticationFailureException e) {
      return "-";
    }
    try (connection) {
      attempts(connection, hasAllProtocols).forEach((name, attempt) -> note(name, attempt, row));
    }
    HttpResponse<String> self = call("GET", "whoami");
    if (self.statusCode() == 200) {
      JsonParser.parseString(self.body()).getAsJsonObject().getAsJsonArray("tags").asList().stream()
          .map(tag -> "#" + tag.getAsString())
          .sorted()
          .forEach(row::add);
      for (String queue : List.of("shop.api", "bank.api")) {
        if (call("PUT", "queues/%2F/" + queue).statusCode() < 300) {
          row.add("put:" + queue);
        }
      }
    }
    return row.toString();
  }

  private Map<String, Attempt> attempts(Connection connection, boolean hasAllProtocols) {
    Map<String, Attempt> all = new LinkedHashMap<>();
    all.put("vhost", () -> connect("ops").close());
    for (String area : List.of("shop", "bank")) {
      all.put(
          "declare:" + area,
          on(connection, channel -> channel.exchangeDeclare(area + ".new", "topic")));
      all.put(
          "bind:" + area,
          on(connection, channel -> channel.queueBind("shop.q", "amq.topic", area + ".q")));
      all.put("publish:" + area, on(connection, channel -> publish(channel, area + ".a")));
      all.put("get:" + area, on(connection, channel -> channel.basicGet(area + ".q", true)));
      if (hasAllProtocols) {
        all.put("amqp10:" + area, () -> useAmqp10(area));
        all.put("mqtt:" + area, () -> useMqtt(area));
        all.put("stomp:" + area, () -> useStomp(area));
        all.put("stream:" + area, () -> useStream(area));
      }
    }
    return all;
  }

  /** Any other failure than a refusal is noted too, so that the table differs. */
  private static void note(String name, Attempt attempt, StringJoiner row) {
    try {
      attempt.run();
      row.add(name);
    } catch (Exception | AssertionError e) {
      if (!Throwables.getStackTrace(e).matches("(?s).*(refused for user|ACCESS_REFUSED).*")) {
        row.add("%s has failed (%s, %s)".formatted(name, e, e.getCause()));
      }
    }
  }

  Connection connect(String vhost) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost(ports.host);
    factory.setPort(ports.amqp);
    factory.setUsername(user);
    factory.setPassword(password);
    factory.setVirtualHost(vhost);
    factory.setAutomaticRecoveryEnabled(false);
    factory.setHandshakeTimeout(LIMIT_MS);
    factory.setChannelRpcTimeout(LIMIT_MS);
    return factory.newConnection();
  }

  private static Attempt on(Connection connection, OnChannel action) {
    return () -> action.run(connection.createChannel());
  }

  static void publish(Channel channel, String key) throws Exception {
    channel.confirmSelect();
    channel.basicPublish("amq.topic", key, null, new byte[1]);
    channel.waitForConfirmsOrDie(LIMIT_MS);
  }

  private void useAmqp10(String area) throws Exception {
    try (var environment = new AmqpEnvironmentBuilder().build();
        var connection =
            environment
                .connectionBuilder()
                .host(ports.host)
                .port(ports.amqp)
                .username(user)
                .password(password)
                .build()) {
      String queue = area + ".amqp10";
      connection.management().queue(queue).declare();
      connection
          .management()
          .binding()
          .sourceExchange("amq.topic")
          .destinationQueue(queue)
          .key(queue)
          .bind();
      CompletableFuture<Boolean> received = new CompletableFuture<>();
      connection
          .consumerBuilder()
          .queue(queue)
          .messageHandler(
              (context, message) -> {
                context.accept();
                received.complete(true);
              })
          .build();
      var publisher = connection.publisherBuilder().exchange("amq.topic").key(queue).build();
      publisher.publish(publisher.message(new byte[1]), context -> {});
      received.get(LIMIT_MS, TimeUnit.MILLISECONDS);
    }
  }

  /** Leaves a session, and resumes it. */
  private void useMqtt(String area) throws Exception {
    Mqtt5BlockingClient client =
        Mqtt5Client.builder()
            .identifier("device-" + user.charAt(0) + area)
            .serverHost(ports.host)
            .serverPort(ports.mqtt)
            .simpleAuth()
            .username(user)
            .password(password.getBytes(UTF_8))
            .applySimpleAuth()
            .buildBlocking();
    client.connectWith().sessionExpiryInterval(600).send();
    try {
      client.subscribeWith().topicFilter(area + "/mqtt").send();
    } catch (Mqtt5SubAckException e) {
      assertThat(e.getMqttMessage().getReasonCodes()).hasToString("[NOT_AUTHORIZED]");
      throw new IOException("ACCESS_REFUSED", e);
    } finally {
      client.toAsync().disconnect().exceptionally(closed -> null).join();
    }
    try (var received = client.publishes(MqttGlobalPublishFilter.ALL)) {
      assertThat(
              client
                  .connectWith()
                  .cleanStart(false)
                  .willPublish()
                  .topic(area + "/will")
                  .applyWillPublish()
                  .send()
                  .isSessionPresent())
          .isTrue();
      client.publishWith().topic(area + "/mqtt").send();
      assertThat(received.receive(LIMIT_MS, TimeUnit.MILLISECONDS)).isPresent();
    }
    client.disconnect();
  }

  private void useStomp(String area) throws Exception {
    try (Socket socket = new Socket(ports.host, ports.stomp);
        Scanner frames = new Scanner(socket.getInputStream(), UTF_8).useDelimiter("\0")) {
      socket.setSoTimeout(LIMIT_MS);
      for (String frame :
          List.of(
              "CONNECT\naccept-version:1.2\nhost:/\nlogin:" + user + "\npasscode:" + password,
              "SUBSCRIBE\nid:1\nreceipt:1\ndestination:/topic/" + area + ".stomp",
              "SEND\ndestination:/topic/" + area + ".stomp")) {
        socket.getOutputStream().write((frame + "\n\n\0").getBytes(UTF_8));
        String answer = frames.next();
        if (answer.strip().startsWith("ERROR")) {
          throw new IOException(answer);
        }
      }
    }
  }

  private void useStream(String area) throws Exception {
    try (Client client =
        new Client(
            new Client.ClientParameters()
                .host(ports.host)
                .port(ports.stream)
                .username(user)
                .password(password))) {
      String stream = area + ".stream";
      Client.Response created = client.create(stream);
      if (created.getResponseCode() == Constants.RESPONSE_CODE_ACCESS_REFUSED) {
        throw new IOException("ACCESS_REFUSED");
      }
      assertThat(
              List.of(
                  created,
                  client.declarePublisher((byte) 1, null, stream),
                  client.subscribe((byte) 1, stream, OffsetSpecification.first(), 1),
                  client.delete(stream)))
          .allMatch(Client.Response::isOk);
    }
  }

  HttpResponse<String> call(String method, String path) throws Exception {
    String login =
        password.startsWith("eyJ")
            ? "Bearer " + password
            : "Basic "
                + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8));
    return HTTP.send(
        HttpRequest.newBuilder(URI.create(ports.api + "/api/" + path))
            .timeout(Duration.ofMillis(LIMIT_MS))
            .header("authorization", login)
            .header("content-type", "application/json")
            .method(
                method,
                HttpRequest.BodyPublishers.ofString(
                    method.equals("GET") ? "" : "{\"durable\":true}"))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }
}
