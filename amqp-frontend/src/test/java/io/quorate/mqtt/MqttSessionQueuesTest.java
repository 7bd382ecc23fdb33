package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.server.FrontendServer;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.rights.Authority;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.pattern.NamePattern;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The queues of a session when its CONNECT is slow or fails, and when others have touched them. */
@ExtendWith(SharedBroker.class)
class MqttSessionQueuesTest {
  private static final int QOS_1 = 2;
  private static final int QOS_2 = 4;
  private static final String RESUMED = "CONNACK 0100";

  private final TestBroker broker;
  private final String id = "queues" + System.nanoTime();

  MqttSessionQueuesTest(TestBroker broker) {
    this.broker = broker;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_session_cannot_expire_while_its_will_is_stored(boolean isResumed) throws Exception {
    if (isResumed) {
      leaveSession();
      while (broker.queues().stats(session().ref()).get().consumers() > 0) {
        Thread.sleep(10);
      }
    }
    CompletableFuture<QueueStats> meanwhile = new CompletableFuture<>();
    InvocationHandler looking =
        (proxy, method, arguments) -> {
          broker.queues().stats(session().ref()).thenAccept(meanwhile::complete);
          return method.invoke(broker.queues(), arguments);
        };
    try (FrontendServer server = serverWith("publish", looking);
        RawMqttClient client = new RawMqttClient(server.port(), true)) {
      client.connectWithWill(id, "guest", id, false, 0);
      disconnect(client);

      assertThat(meanwhile.get().consumers()).isOne();
    }
  }

  @Test
  void a_short_session_and_its_groups_are_renewed_while_the_client_id_is_claimed()
      throws Exception {
    CompletableFuture<Boolean> ofSession = new CompletableFuture<>();
    CompletableFuture<Boolean> ofGroup = new CompletableFuture<>();
    CompletableFuture<Void> both = CompletableFuture.allOf(ofSession, ofGroup);
    InvocationHandler slow =
        (proxy, method, arguments) -> {
          if (method.getName().equals("changeCatalog")) {
            return new CompletableFuture<>();
          }
          (isOfGroup(arguments[0]) ? ofGroup : ofSession).complete(true);
          return method.invoke(broker.queues(), arguments);
        };
    String forNineSeconds =
        "10 %02x 0004 4d515454 05 00 0000 051100000009 %s".formatted(18 + id.length(), idInHex());
    try (FrontendServer server = serverWith("changeCatalog|redeclare", slow);
        RawMqttClient earlier = new RawMqttClient(broker.port(), true)) {
      earlier.send(forNineSeconds);
      assertThat(earlier.next()).startsWith("CONNACK");
      earlier.subscribe("$share/a/" + id, 0);
      assertThat(earlier.next()).startsWith("SUBACK");
      try (RawMqttClient next = new RawMqttClient(server.port(), true)) {
        next.send(forNineSeconds);

        assertThat(both).succeedsWithin(20, TimeUnit.SECONDS);
      }
    }
  }

  @Test
  void a_resumed_session_joins_its_groups_together() throws Exception {
    leaveSession("$share/a/" + id, "$share/b/" + id);
    AtomicInteger asked = new AtomicInteger();
    CompletableFuture<Boolean> bothAsked = new CompletableFuture<>();
    InvocationHandler slow =
        (proxy, method, arguments) -> {
          CompletableFuture<?> answer =
              (CompletableFuture<?>) method.invoke(broker.queues(), arguments);
          if (!isOfGroup(arguments[0])) {
            return answer;
          }
          if (asked.incrementAndGet() == 2) {
            bothAsked.complete(true);
          }
          return bothAsked.thenCompose(done -> answer);
        };
    try (FrontendServer server = serverWith("consume", slow);
        RawMqttClient client = new RawMqttClient(server.port(), true)) {
      assertThat(client.connect(id, false, 0)).startsWith(RESUMED);
    }
  }

  @Test
  void a_failed_connect_without_an_expiry_interval_leaves_the_session() throws Exception {
    leaveSession("$share/a/" + id);
    InvocationHandler failing =
        (proxy, method, arguments) ->
            isOfGroup(arguments[0])
                ? CompletableFuture.failedFuture(Refusals.shuttingDown())
                : method.invoke(broker.queues(), arguments);
    try (FrontendServer server = serverWith("consume", failing);
        RawMqttClient failed = new RawMqttClient(server.port(), true);
        RawMqttClient next = new RawMqttClient(broker.port(), true)) {
      failed.send("10 %02x 0004 4d515454 05 00 0000 00 %s".formatted(13 + id.length(), idInHex()));
      assertThat(failed.next()).isNull();

      assertThat(next.connect(id, false, 0)).startsWith(RESUMED);
    }
  }

  @Test
  void a_client_whose_packet_ids_are_refused_does_not_wait_for_ever() throws Exception {
    leaveSession(id);
    InvocationHandler refusing =
        (proxy, method, arguments) -> {
          ((Completion) arguments[arguments.length - 1]).done(Outcome.REJECTED);
          return null;
        };
    try (FrontendServer server = serverWith("publish", refusing);
        RawMqttClient client = new RawMqttClient(server.port(), true)) {
      client.connect(id, false, 0);
      client.publish(QOS_2, id, 1, "one");

      assertThat(client.next()).startsWith("DISCONNECT 89");
    }
  }

  @Test
  void a_connection_that_was_taken_over_leaves_the_packet_ids_to_the_next() throws Exception {
    leaveSession(id);
    CompletableFuture<Boolean> declared = new CompletableFuture<>();
    CompletableFuture<Boolean> takenOver = new CompletableFuture<>();
    InvocationHandler slow =
        (proxy, method, arguments) -> {
          CompletableFuture<?> answer =
              (CompletableFuture<?>) method.invoke(broker.queues(), arguments);
          if (!arguments[0].toString().contains("mqtt-packets-")) {
            return answer;
          }
          answer.thenRun(() -> declared.complete(true));
          return takenOver.thenCompose(done -> answer);
        };
    try (FrontendServer server = serverWith("changeCatalog", slow);
        RawMqttClient earlier = new RawMqttClient(server.port(), true)) {
      earlier.connect(id, false, 0);
      earlier.publish(QOS_2, id, 1, "one");
      declared.get(30, TimeUnit.SECONDS);
      try (RawMqttClient next = new RawMqttClient(broker.port(), true)) {
        assertThat(next.connect(id, false, 0)).startsWith(RESUMED);

        takenOver.complete(true);

        for (int i = 0; i < 5; i++) {
          next.subscribe(id + i, 0);
          assertThat(next.next()).startsWith("SUBACK");
        }
      }
    }
  }

  @Test
  void a_queue_of_a_user_is_not_taken_for_that_of_packet_ids() throws Exception {
    String name = "mqtt-packets-" + id;
    try (Connection other = broker.connect();
        RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      Channel channel = other.createChannel();
      channel.queueDeclare(name, true, false, false, null);
      channel.confirmSelect();
      channel.basicPublish("", name, null, new byte[2]);
      channel.waitForConfirmsOrDie();

      leaveSession(id);
      assertThat(client.connect(id, false, 0)).startsWith(RESUMED);
      client.publish(QOS_2, id, 1, "one");

      assertThat(client.next()).startsWith("DISCONNECT");
      assertThat(channel.queueDelete(name).getMessageCount()).isOne();
    }
  }

  @Test
  void unsubscribing_removes_all_bindings_of_the_filter() throws Exception {
    leaveSession(id);
    try (Connection other = broker.connect();
        RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      Channel channel = other.createChannel();
      channel.queueBind(session().name(), "amq.topic", id);
      channel.queueBind(session().name(), "amq.topic", id, Map.of("x-mqtt-options", 2));
      client.connect(id, false, 0);

      client.send("a2 %02x 0002 00 %s".formatted(5 + id.length(), idInHex()));

      assertThat(client.next()).startsWith("UNSUBACK");
      assertThat(broker.queues().catalog().bindings(session())).isEmpty();
    }
  }

  @Test
  void unsubscribing_keeps_the_waiting_messages_and_adds_none() throws Exception {
    leaveSession(id);
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.send(receivingOne());
      assertThat(client.next()).startsWith(RESUMED);
      subscribe(client, id, 1);
      subscribe(client, id + "/other", 1);
      publish(QOS_1, id, id, id + "/other");
      int first = packetId(client.next());

      client.send("a2 %02x 0002 00 %s".formatted(5 + id.length(), idInHex()));
      assertThat(client.next()).startsWith("UNSUBACK");
      publish(QOS_1, id, id + "/other");
      client.send("4002 %04x".formatted(first));

      for (String topic : List.of(id, id + "/other", id + "/other")) {
        String message = client.next();
        assertThat(message).contains(" " + topic + " ");
        client.send("4002 %04x".formatted(packetId(message)));
      }
    }
  }

  /** With QoS 1 first and QoS 2 after a broken connection, the client would take it twice. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_message_that_waits_at_the_unsubscription_keeps_qos_2(boolean reconnects) throws Exception {
    leaveSession(id);
    try (RawMqttClient client = new RawMqttClient(broker.port(), true);
        RawMqttClient next = new RawMqttClient(broker.port(), true)) {
      client.send(receivingOne());
      assertThat(client.next()).startsWith(RESUMED);
      subscribe(client, id, 2);
      publish(QOS_1, id);
      int first = packetId(client.next());
      publish(QOS_2, id);

      client.send("a2 %02x 0002 00 %s".formatted(5 + id.length(), idInHex()));
      assertThat(client.next()).startsWith("UNSUBACK");
      if (reconnects) {
        next.send(receivingOne());
        assertThat(next.next()).startsWith(RESUMED);
        assertThat(packetId(next.next())).isEqualTo(first);
      }
      RawMqttClient current = reconnects ? next : client;
      current.send("4002 %04x".formatted(first));

      assertThat(current.next()).matches("PUBLISH (4|12) " + id + " .*");
    }
  }

  @Test
  void a_message_that_gets_its_turn_during_the_unsubscription_keeps_qos_2() throws Exception {
    leaveSession(id);
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.send(receivingOne());
      assertThat(client.next()).startsWith(RESUMED);
      subscribe(client, id, 2);
      publish(QOS_1, id);
      int first = packetId(client.next());
      publish(QOS_2, id);

      client.send("4002 %04x a2 %02x 0002 00 %s".formatted(first, 5 + id.length(), idInHex()));

      assertThat(List.of(client.next(), client.next()))
          .anyMatch(packet -> packet.startsWith("PUBLISH 4 " + id));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void subscribing_again_restores_a_deleted_binding(boolean isShared) throws Exception {
    String filter = isShared ? "$share/a/" + id : id;
    try (Connection other = broker.connect();
        RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect(id, false, 0);
      subscribe(client, filter, 0);
      String queue = isShared ? "mqtt-share-a/" + id : session().name();
      Channel channel = other.createChannel();
      channel.queueUnbind(queue, "amq.topic", id, Map.of("x-mqtt-options", isShared ? 1 : 0));
      channel.queueBind(queue, "amq.topic", "$" + id);

      subscribe(client, filter, 0);

      publish(0, id, "$" + id);
      assertThat(client.next()).startsWith("PUBLISH 0 " + id);
      assertThat(client.next()).startsWith("PUBLISH 0 $" + id);
    }
  }

  @Test
  void a_binding_brings_no_topic_that_the_user_may_not_read() throws Exception {
    NamePattern none = NamePattern.NONE;
    broker.putUser(id, Set.of(), Map.of("/", new Permissions(none, none, none, Map.of())));
    try (Connection other = broker.connect();
        RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect(id, false, 0, id);
      Channel channel = other.createChannel();
      channel.queueBind(session().name(), "amq.topic", id);
      channel.basicPublish("amq.topic", id, null, new byte[1]);
      channel.basicPublish("", session().name(), null, new byte[1]);

      assertThat(client.next()).contains(session().name());
    }
  }

  @Test
  void an_early_pubrec_releases_no_message_that_is_still_to_be_repeated() throws Exception {
    try (RawMqttClient first = new RawMqttClient(broker.port(), true);
        RawMqttClient next = new RawMqttClient(broker.port(), true)) {
      first.connect(id, false, 0);
      subscribe(first, id, 2);
      publish(QOS_2, id);
      int packetId = packetId(first.next());

      next.send(
          "10 %02x 0004 4d515454 05 00 0000 00 %s 5002 %04x"
              .formatted(13 + id.length(), idInHex(), packetId));

      assertThat(next.next()).startsWith(RESUMED);
      assertThat(next.next()).startsWith("PUBLISH");
    }
  }

  /** The commit of a node that has gone holds its acks for seconds, as the get does here. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_repeated_pubrec_releases_no_message_that_later_ones_have_overtaken(boolean isRequeued)
      throws Exception {
    try (Connection other = broker.connect();
        RawMqttClient first = new RawMqttClient(broker.port(), true);
        RawMqttClient next = new RawMqttClient(broker.port(), true)) {
      first.connect(id, false, 0);
      subscribe(first, id + "/+", 2);
      publish(QOS_2, id + "/held");
      int packetId = packetId(first.next());
      publish(QOS_1, id + "/later");
      assertThat(first.next()).contains("/later");
      disconnect(first);
      while (broker.queues().stats(session().ref()).get().ready() < 2) {
        Thread.sleep(10);
      }
      Channel channel = other.createChannel();
      long held = channel.basicGet(session().name(), false).getEnvelope().getDeliveryTag();
      next.connect(id, false, 0);
      int later = packetId(next.next());

      next.send("4002 %04x 5002 %04x c000".formatted(later, packetId));

      assertThat(next.next()).startsWith("PINGRESP");
      if (isRequeued) {
        channel.basicReject(held, true);
        assertThat(next.next()).isEqualTo("PUBLISH 12 %s/held %d one", id, packetId);
      } else {
        channel.basicAck(held, false);
        while (broker.queues().stats(session().ref()).get().messages() > 0) {
          Thread.sleep(10);
        }
        next.send("5002 %04x".formatted(packetId));
        assertThat(next.next()).startsWith("PUBREL %04x92".formatted(packetId));
      }
    }
  }

  @Test
  void the_log_names_the_quota_that_refuses_a_client_with_a_will() throws Exception {
    Queue<String> lines = new ConcurrentLinkedQueue<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            lines.add(event.getFormattedMessage());
          }
        };
    appender.start();
    Logger log = (Logger) LoggerFactory.getLogger(ClientEndpoint.class);
    log.setLevel(Level.WARN);
    log.addAppender(appender);
    try (TestBroker own = TestBroker.withShards(1);
        Connection other = own.connect();
        RawMqttClient client = new RawMqttClient(own.port(), true)) {
      exceedQuotaByFar(own, other.createChannel());

      assertThat(client.connectWithWill(id, "guest", id, false, 0)).isNull();

      assertThat(lines).anyMatch(line -> line.contains(id) && line.contains("quota"));
    } finally {
      log.detachAppender(appender);
      log.setLevel(null);
    }
  }

  @Test
  void a_subscriber_with_qos_2_drains_a_virtual_host_far_beyond_its_quota() throws Exception {
    try (TestBroker own = TestBroker.withShards(1);
        Connection other = own.connect();
        RawMqttClient client = new RawMqttClient(own.port(), true);
        RawMqttClient publisher = new RawMqttClient(own.port(), true)) {
      client.connect(id, false, 0);
      subscribe(client, id, 2);
      publisher.connect("publisher", true, 0);
      publisher.publish(QOS_2, id, 1, "one");
      int packetId = packetId(client.next());
      exceedQuotaByFar(own, other.createChannel());

      client.send("5002 %04x".formatted(packetId));

      assertThat(client.next()).startsWith("PUBREL");
      client.publish(QOS_2, id, 1, "two");
      assertThat(client.next()).startsWith("PUBREC 000197");
    }
  }

  @Test
  void a_retained_message_is_delivered_and_removed_at_the_quota() throws Exception {
    int retained = QOS_1 | 1;
    try (TestBroker own = TestBroker.withShards(1);
        RawMqttClient client = new RawMqttClient(own.port(), true);
        RawMqttClient publisher = new RawMqttClient(own.port(), true)) {
      publisher.connect("publisher", true, 0);
      publisher.publish(retained, id, 1, "state");
      assertThat(publisher.next()).isEqualTo("PUBACK 0001");
      VhostDefinition vhost = Objects.requireNonNull(own.queues().catalog().vhost("/"));
      own.changeCatalog(
          new CatalogChange.PutVhost(vhost.withLimits(Map.of(VhostDefinition.MAX_BYTES, 1L))));
      do {
        publisher.publish(retained, "other", 1, "more");
      } while ("PUBACK 0001".equals(publisher.next()));

      client.connect(id, false, 0);
      subscribe(client, id, 1);
      publisher.publish(retained, id, 2, "");

      assertThat(publisher.next()).isEqualTo("PUBACK 0002");
      assertThat(client.next()).endsWith(" state");
      publisher.publish(QOS_1, id, 3, "");
      assertThat(publisher.next()).startsWith("PUBACK 000397");
    }
  }

  @Test
  void a_refused_publish_repeats_no_message_that_the_client_has_received() throws Exception {
    try (TestBroker own = TestBroker.withShards(2);
        Connection other = own.connect();
        RawMqttClient client = new RawMqttClient(own.port(), true);
        RawMqttClient publisher = new RawMqttClient(own.port(), true)) {
      Channel channel = other.createChannel();
      channel.confirmSelect();
      for (String full : new String[] {"0", "1"}) { // one in each shard
        channel.queueDeclare(
            full, true, false, false, Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        channel.queueBind(full, "amq.topic", full);
        do {
          channel.basicPublish("", full, null, new byte[1]);
        } while (channel.waitForConfirms());
      }
      client.connect(id, false, 0);
      subscribe(client, id, 2);
      publisher.connect("publisher", true, 0);

      for (int i = 1; i <= 5; i++) {
        publisher.publish(QOS_2, id, i, "message" + i);
        String message = client.next();
        assertThat(message).endsWith("message" + i);
        int packetId = packetId(message);
        String refused = "3406 0001 3%d".formatted(i % 2);
        client.send("%s 0001 00 5002 %04x %s 0002 00".formatted(refused, packetId, refused));
        assertThat(Arrays.asList(client.next(), client.next(), client.next()))
            .allMatch(answer -> String.valueOf(answer).matches("PUBREL.*|PUBREC 000.97.*"));
        client.send("7002 %04x".formatted(packetId));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_wildcard_hides_no_binding_of_an_operator(boolean isShared) throws Exception {
    try (Connection other = broker.connect();
        RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect(id, false, 0);
      subscribe(client, (isShared ? "$share/a/+/" : "+/") + id, 0);
      publish(QOS_1, "$bound/" + id, "first/" + id);
      assertThat(client.next()).contains("first/");
      String queue = isShared ? "mqtt-share-a/+/" + id : session().name();
      other.createChannel().queueBind(queue, "amq.topic", "$bound.#");

      publish(QOS_1, "$other/" + id, "$bound/" + id, "last/" + id);

      assertThat(client.next()).contains("$bound/");
    }
  }

  /**
   * Each way takes the message to {@code $taken} into the queue, and not that to {@code $other}.
   */
  @ParameterizedTest
  @CsvSource({
    "false,CC",
    "true,CC",
    "false,BCC",
    "false,fanout",
    "true,fanout",
    "false,headers",
    "false,binding"
  })
  void a_wildcard_hides_no_other_way_into_the_queue(boolean isShared, String way) throws Exception {
    try (Connection other = broker.connect();
        RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect(id, false, 0);
      subscribe(client, (isShared ? "$share/a/+/" : "+/") + id + "/#", 0);
      String queue = isShared ? "mqtt-share-a/+/" + id + "/#" : session().name();
      Channel channel = other.createChannel();
      channel.queueBind(queue, "amq.direct", "$other." + id);
      Map<String, Object> headers = Map.of("way", way);
      switch (way) {
        case "CC", "BCC" -> headers = Map.of(way, List.of("copy." + id));
        case "binding" -> channel.queueBind(queue, "amq.topic", "*." + id + ".taken");
        default -> {
          channel.exchangeDeclare(id, way);
          channel.exchangeBind(id, "amq.topic", "$taken." + id + ".#");
          channel.exchangeDeclare(id + "last", "fanout");
          channel.exchangeBind(id + "last", id, "", headers);
          channel.queueBind(queue, id + "last", "");
        }
      }
      BasicProperties elsewhere =
          new BasicProperties.Builder().headers(Map.of("CC", List.of("x", "$y." + id))).build();
      BasicProperties taken = new BasicProperties.Builder().headers(headers).build();

      channel.basicPublish("amq.topic", "$other." + id, elsewhere, new byte[1]);
      channel.basicPublish("amq.topic", "$taken." + id + ".taken", taken, new byte[1]);
      channel.basicPublish("amq.topic", "last." + id, null, new byte[1]);

      assertThat(client.next()).contains("$taken/");
      assertThat(client.next()).contains("last/");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_waiting_message_arrives_although_its_route_is_gone(boolean isShared) throws Exception {
    leaveSession((isShared ? "$share/a/+/" : "+/") + id);
    String queue = isShared ? "mqtt-share-a/+/" + id : session().name();
    try (Connection other = broker.connect();
        RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      Channel channel = other.createChannel();
      channel.queueBind(queue, "amq.topic", "$bound." + id);
      publish(QOS_1, "$other/" + id, "$bound/" + id, "last/" + id);
      assertThat(channel.messageCount(queue)).isEqualTo(2);
      channel.queueUnbind(queue, "amq.topic", "$bound." + id);

      assertThat(client.connect(id, false, 0)).startsWith(RESUMED);

      assertThat(client.next()).contains("$bound/");
      assertThat(client.next()).contains("last/");
    }
  }

  @Test
  void a_long_filter_brings_only_its_own_topic_into_the_queue() throws Exception {
    String own = id + "/" + "a".repeat(300);
    leaveSession(own);

    publish(QOS_1, id + "/short", own + "b", own);

    assertThat(broker.queues().stats(session().ref()).get().messages()).isOne();
  }

  @Test
  void a_member_replaces_the_binding_that_an_earlier_release_gave_its_group() throws Exception {
    String queue = "mqtt-share-a/+/" + id;
    try (Connection other = broker.connect()) {
      Channel channel = other.createChannel();
      channel.queueDeclare(queue, true, false, false, Map.of("x-expires", 60_000));
      channel.queueBind(queue, "amq.topic", "*." + id);

      leaveSession("$share/a/+/" + id);
      publish(QOS_1, "$hidden/" + id, "shown/" + id);

      assertThat(channel.messageCount(queue)).isOne();
    }
  }

  @Test
  void packet_ids_from_before_a_higher_limit_outlast_their_session() throws Exception {
    leaveSession(id);
    String name = "mqtt-packets-" + id;
    Map<String, Object> arguments = Map.of("x-queue-type", "classic", "x-expires", 60_000L);
    broker.changeCatalog(
        new CatalogChange.DeclareQueue("/", name, true, false, false, null, 0, arguments));

    leaveSession();

    Catalog catalog = broker.queues().catalog();
    assertThat(catalog.settings(Objects.requireNonNull(catalog.queue("/", name))).expires())
        .isGreaterThan(catalog.settings(session()).expires());
  }

  @Test
  void unsubscribing_keeps_a_message_that_came_by_cc_for_another_filter() throws Exception {
    leaveSession(id);
    try (Connection other = broker.connect();
        RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.send(receivingOne());
      assertThat(client.next()).startsWith(RESUMED);
      subscribe(client, id, 1);
      subscribe(client, id + "/other", 1);
      publish(QOS_1, id);
      Channel channel = other.createChannel();
      channel.confirmSelect();
      BasicProperties cc =
          new BasicProperties.Builder().headers(Map.of("CC", List.of(id + ".other"))).build();
      channel.basicPublish("amq.topic", id, cc, RawMqttClient.octets("copied"));
      channel.waitForConfirmsOrDie();
      publish(QOS_1, id + "/other");
      int first = packetId(client.next());

      client.send("a2 %02x 0002 00 %s".formatted(5 + id.length(), idInHex()));
      assertThat(client.next()).startsWith("UNSUBACK");
      client.send("4002 %04x".formatted(first));

      assertThat(client.next()).contains("copied");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void a_begun_message_keeps_qos_2_when_its_subscription_is_lowered(int qos) throws Exception {
    try (RawMqttClient first = new RawMqttClient(broker.port(), true)) {
      first.connect(id, false, 0);
      subscribe(first, id, 2);
      publish(QOS_2, id);
      int packetId = packetId(first.next());
      subscribe(first, id, qos);

      try (RawMqttClient next = new RawMqttClient(broker.port(), true)) {
        assertThat(next.connect(id, false, 0)).startsWith(RESUMED);

        assertThat(next.next()).isEqualTo("PUBLISH 12 %s %d one", id, packetId);
        publish(QOS_2, id);
        assertThat(next.next()).startsWith("PUBLISH " + 2 * qos);
      }
    }
  }

  @Test
  void a_backend_decides_about_topics_that_come_by_cc() throws Exception {
    Authority backend =
        new Authority() {
          @Override
          public CompletableFuture<Boolean> mayEnter(String vhost) {
            return CompletableFuture.completedFuture(true);
          }

          @Override
          public CompletableFuture<Boolean> permits(Question question) {
            return "unanswered".equals(question.routingKey())
                ? RefusedException.future(RefusedException.Reason.UNAVAILABLE, "down")
                : new CompletableFuture<Boolean>()
                    .completeOnTimeout(
                        !"secret".equals(question.routingKey()), 20, TimeUnit.MILLISECONDS);
          }
        };
    InvocationHandler login =
        (proxy, method, arguments) ->
            CompletableFuture.completedFuture(Login.of(id, Set.of(), backend));
    try (FrontendServer server = serverWith("authenticate", login);
        Connection other = broker.connect();
        RawMqttClient client = new RawMqttClient(server.port(), true)) {
      client.connect(id, false, 0, id);
      subscribe(client, id, 1);
      Channel channel = other.createChannel();
      BasicProperties cc =
          new BasicProperties.Builder().deliveryMode(2).headers(Map.of("CC", List.of(id))).build();

      for (String topic : List.of("secret", "open", "unanswered")) {
        channel.basicPublish("amq.topic", topic, cc, new byte[1]);
      }

      assertThat(client.next()).contains(" open ");
      assertThat(client.next()).startsWith("DISCONNECT 89");
      try (RawMqttClient next = new RawMqttClient(broker.port(), true)) {
        next.connect(id, false, 0);
        while (!Objects.requireNonNull(next.next()).contains(" unanswered ")) {
          // repeated messages come first
        }
      }
    }
  }

  @Test
  void the_queue_of_packet_ids_is_the_home_of_its_commits() throws Exception {
    leaveSession(id);
    CompletableFuture<Commit> seen = new CompletableFuture<>();
    InvocationHandler looking =
        (proxy, method, arguments) -> {
          seen.complete((Commit) arguments[0]);
          return method.invoke(broker.queues(), arguments);
        };
    try (FrontendServer server = serverWith("commit", looking);
        RawMqttClient client = new RawMqttClient(server.port(), true)) {
      client.connect(id, false, 0);
      client.publish(QOS_2, id, 1, "one");

      QueueRef home = seen.get(30, TimeUnit.SECONDS).home();

      QueueDefinition ids = broker.queues().catalog().queue("/", "mqtt-packets-" + id);
      assertThat(home).isEqualTo(Objects.requireNonNull(ids).ref());
    }
  }

  @Test
  void a_subscription_is_refused_if_the_quota_refuses_its_retained_messages() throws Exception {
    try (TestBroker own = TestBroker.withShards(1);
        Connection other = own.connect();
        RawMqttClient client = new RawMqttClient(own.port(), true)) {
      client.connect(id, false, 0);
      client.publish(QOS_1 | 1, "state", 1, "on");
      assertThat(client.next()).isEqualTo("PUBACK 0001");
      subscribe(client, "+", 0);
      assertThat(client.next()).endsWith(" on");
      exceedQuotaByFar(own, other.createChannel());

      for (String filter : List.of("+", "state")) {
        client.subscribe(filter, 0);
        assertThat(client.next()).isEqualTo("SUBACK 00010097");
      }

      assertThat(own.queues().catalog().bindingsFrom("/", "amq.topic"))
          .map(binding -> binding.routingKey())
          .containsExactly("*");
      other.createChannel().queuePurge(id);
      subscribe(client, "state", 0);
      assertThat(client.next()).endsWith(" on");
    }
  }

  @Test
  void a_subscription_is_refused_if_a_length_limit_refuses_its_retained_messages()
      throws Exception {
    leaveSession(id);
    Map<String, Object> refusing = Map.of("max-length", 1L, "overflow", "reject-publish");
    broker.changeCatalog(
        new CatalogChange.PutPolicy(
            new PolicyDefinition("/", id, false, session().name(), "queues", 0, refusing)));
    for (int i = 0; i < 5; i++) {
      publish(QOS_1 | 1, id + "/state/" + i);
    }
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.send(receivingOne());
      assertThat(client.next()).startsWith(RESUMED);

      client.subscribe(id + "/state/+", 1);

      assertThat(client.next()).isEqualTo("SUBACK 00010097");
      assertThat(broker.queues().catalog().bindings(session()))
          .map(binding -> binding.routingKey())
          .containsExactly(id);
    }
  }

  private void exceedQuotaByFar(TestBroker own, Channel channel) throws Exception {
    channel.confirmSelect();
    channel.queueDeclare(id, true, false, false, null);
    for (int i = 0; i < 17; i++) {
      channel.basicPublish("", id, null, new byte[1 << 20]);
    }
    channel.waitForConfirmsOrDie();
    VhostDefinition vhost = Objects.requireNonNull(own.queues().catalog().vhost("/"));
    own.changeCatalog(
        new CatalogChange.PutVhost(vhost.withLimits(Map.of(VhostDefinition.MAX_BYTES, 1L))));
    do {
      channel.basicPublish("", id, null, new byte[1]);
    } while (channel.waitForConfirms());
  }

  private static void subscribe(RawMqttClient client, String filter, int qos) throws Exception {
    client.subscribe(filter, qos);
    assertThat(client.next()).startsWith("SUBACK");
  }

  private void publish(int flags, String... topics) throws Exception {
    try (RawMqttClient publisher = new RawMqttClient(broker.port(), true)) {
      publisher.connect(id + "publisher", true, 0);
      for (String topic : topics) {
        publisher.publish(flags, topic, 1, "one");
        if (flags != 0) {
          assertThat(publisher.next()).startsWith("PUB");
        }
      }
      disconnect(publisher);
    }
  }

  private static int packetId(@Nullable String message) {
    return Integer.parseInt(String.valueOf(message).split(" ", -1)[3]);
  }

  /** A CONNECT with a Receive Maximum of 1. */
  private String receivingOne() {
    return "10 %02x 0004 4d515454 05 00 0000 03210001 %s".formatted(16 + id.length(), idInHex());
  }

  private String idInHex() {
    return "%04x%s".formatted(id.length(), HexFormat.of().formatHex(RawMqttClient.octets(id)));
  }

  private void leaveSession(String... filters) throws Exception {
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect(id, false, 0);
      for (String filter : filters) {
        client.subscribe(filter, 0);
        assertThat(client.next()).startsWith("SUBACK");
      }
      disconnect(client);
    }
  }

  private static void disconnect(RawMqttClient client) throws Exception {
    client.send("e000");
    assertThat(client.next()).isNull();
  }

  private QueueDefinition session() {
    return Objects.requireNonNull(
        broker.queues().catalog().queue("/", "mqtt-subscription-" + id + "qos1"));
  }

  private boolean isOfGroup(Object ref) {
    QueueDefinition queue = broker.queues().catalog().queue(((QueueRef) ref).id());
    return queue != null && queue.name().startsWith("mqtt-share-");
  }

  /** A server whose calls of the broker go to a handler if their names match a pattern. */
  private FrontendServer serverWith(String replaced, InvocationHandler handler) throws Exception {
    InvocationHandler all =
        (proxy, method, arguments) ->
            method.getName().matches(replaced)
                ? handler.invoke(proxy, method, arguments)
                : method.invoke(broker.queues(), arguments);
    Class<?>[] types = {Broker.class};
    return broker.serverWith(
        real -> (Broker) Proxy.newProxyInstance(Broker.class.getClassLoader(), types, all));
  }
}
