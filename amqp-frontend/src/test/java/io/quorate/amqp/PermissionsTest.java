package io.quorate.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.amqp.protocol.MethodType;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.RetainedExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.rights.Permissions.TopicPermissions;
import io.quorate.raftqueue.pattern.NamePattern;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rights over the protocol; {@code AccessTest} has the whole table. */
@ExtendWith(SharedBroker.class)
class PermissionsTest {

  private static final Set<String> RESOURCES = Set.of("queue", "exchange", "source", "destination");
  private static final Permissions NONE = permissions("", "", "");

  private final TestBroker broker;

  PermissionsTest(TestBroker broker) {
    this.broker = broker;
  }

  private static Permissions permissions(String configure, String write, String read) {
    return new Permissions(
        NamePattern.of(configure), NamePattern.of(write), NamePattern.of(read), Map.of());
  }

  private interface Operation {
    void run(Channel channel) throws Exception;
  }

  private Connection connect(String user) throws Exception {
    ConnectionFactory factory = broker.factory();
    factory.setUsername(user);
    factory.setPassword(user);
    return factory.newConnection();
  }

  private void grant(String user, Permissions permissions) throws Exception {
    broker.putUser(user, Set.of(), Map.of("/", permissions));
  }

  @AfterEach
  void removeUser() throws Exception {
    broker.changeCatalog(new CatalogChange.DeleteUser("limited"));
  }

  @Test
  void each_method_that_names_a_resource_needs_a_right() throws Exception {
    try (Connection owner = broker.connect()) {
      owner.createChannel().queueDeclare("rights", false, true, false, null);
    }
    Map<String, Operation> operations = new LinkedHashMap<>();
    operations.put("exchange.declare", c -> c.exchangeDeclare("e", "direct"));
    operations.put("exchange.declare passive", c -> c.exchangeDeclarePassive("amq.direct"));
    operations.put("exchange.delete", c -> c.exchangeDelete("e"));
    operations.put("exchange.bind", c -> c.exchangeBind("amq.direct", "amq.topic", ""));
    operations.put("exchange.unbind", c -> c.exchangeUnbind("amq.direct", "amq.topic", ""));
    operations.put("queue.declare", c -> c.queueDeclare("q", false, true, false, null));
    operations.put("queue.declare without a name", c -> c.queueDeclare());
    operations.put("queue.declare passive", c -> c.queueDeclarePassive("rights"));
    operations.put("queue.delete", c -> c.queueDelete("rights"));
    operations.put("queue.bind", c -> c.queueBind("rights", "amq.direct", ""));
    operations.put("queue.unbind", c -> c.queueUnbind("rights", "amq.direct", ""));
    operations.put("queue.purge", c -> c.queuePurge("rights"));
    operations.put("basic.get", c -> c.basicGet("rights", true));
    operations.put("basic.consume", c -> c.basicConsume("rights", (tag, d) -> {}, tag -> {}));
    operations.put("basic.publish", c -> publish(c, "", "rights", null));
    grant("limited", NONE);
    try (Connection connection = connect("limited")) {
      assertThat(operations.keySet().stream().map(name -> name.split(" ")[0]))
          .as("methods that name a queue or an exchange")
          .containsAll(methodsWithResources());
      for (Map.Entry<String, Operation> operation : operations.entrySet()) {
        assertRefused(connection, operation.getValue(), operation.getKey());
      }
    }
  }

  @Test
  void retained_messages_and_wills_need_the_rights_for_their_topics() throws Exception {
    RetainedExchange.declare(broker.queues(), "/").get(30, TimeUnit.SECONDS);
    String retained = RetainedExchange.NAME;
    Map<String, Operation> reads =
        Map.of(
            "get", c -> c.basicGet(retained, false),
            "purge a will", c -> c.queuePurge("mqtt-will-other"),
            "bind a queue", c -> c.queueBind(c.queueDeclare().getQueue(), retained, ""),
            "bind an exchange", c -> c.exchangeBind("missing", retained, ""),
            "transit",
                c -> c.queueDeclare("t", true, false, false, TransitQueue.arguments(retained)));
    Map<String, Operation> writes =
        Map.of(
            "bind the queue", c -> c.queueBind(retained, "missing", ""),
            "bind a will", c -> c.queueBind("mqtt-will-other", "missing", ""),
            "bind the exchange", c -> c.exchangeBind(retained, "missing", ""),
            "dead letters",
                c ->
                    c.queueDeclare(
                        "", false, true, true, Map.of("x-dead-letter-exchange", retained)));
    NamePattern all = NamePattern.ALL;
    grant(
        "limited",
        new Permissions(all, all, all, Map.of("amq.topic", new TopicPermissions("^own", "^own"))));
    try (Connection connection = connect("limited")) {
      for (Map.Entry<String, Operation> read : reads.entrySet()) {
        assertRefused(connection, read.getValue(), read.getKey());
      }
      grant("limited", permissions(".*", "^mqtt", ".*"));
      for (Map.Entry<String, Operation> write : writes.entrySet()) {
        assertRefused(connection, write.getValue(), write.getKey());
      }
      Channel channel = connection.createChannel();
      CompletableFuture<String> cancelled = new CompletableFuture<>();
      String consumer = channel.basicConsume(retained, (tag, message) -> {}, cancelled::complete);
      grant("limited", permissions("", "", "^mqtt"));
      assertThat(cancelled.get(30, TimeUnit.SECONDS)).isEqualTo(consumer);
    }
  }

  private static List<String> methodsWithResources() throws ClassNotFoundException {
    List<String> methods = new ArrayList<>();
    for (MethodType type : MethodType.values()) {
      StringBuilder name = new StringBuilder();
      for (String word : type.name().split("_")) {
        name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
      }
      Class<?> method = Class.forName(MethodType.class.getPackageName() + ".method." + name);
      boolean isOfServer = name.toString().matches(".*Ok|BasicReturn|BasicDeliver");
      if (!isOfServer
          && Stream.of(method.getRecordComponents())
              .anyMatch(part -> RESOURCES.contains(part.getName()))) {
        methods.add(type.name().toLowerCase(Locale.ROOT).replaceFirst("_", "."));
      }
    }
    return methods;
  }

  private static void assertRefused(Connection connection, Operation operation, String name)
      throws IOException {
    Channel channel = connection.createChannel();
    assertThatThrownBy(() -> operation.run(channel))
        .as(name)
        .hasStackTraceContaining("reply-code=403")
        .hasStackTraceContaining("refused for user 'limited'");
  }

  private static void publish(Channel channel, String exchange, String key, String userId)
      throws Exception {
    channel.confirmSelect();
    channel.basicPublish(
        exchange, key, new BasicProperties.Builder().userId(userId).build(), new byte[0]);
    channel.waitForConfirmsOrDie(10_000);
  }

  @Test
  void a_revoked_right_ends_at_once_on_open_connections() throws Exception {
    grant("limited", Permissions.ALL);
    use(
        connect("limited"),
        connection -> {
          Channel channel = connection.createChannel();
          channel.queueDeclare("revoked", false, true, false, null);
          CompletableFuture<String> cancelled = new CompletableFuture<>();
          channel.basicConsume("revoked", (tag, delivery) -> {}, cancelled::complete);
          publish(channel, "", "revoked", null);

          grant("limited", permissions(".*", ".*", "^other"));
          assertThat(cancelled.get(10, TimeUnit.SECONDS)).isNotEmpty();
          publish(channel, "", "revoked", null);

          grant("limited", NONE);
          assertRefused(connection, c -> publish(c, "", "revoked", null), "basic.publish");

          broker.changeCatalog(new CatalogChange.DeleteUser("limited"));
          assertClosed(connection, 320, "user 'limited' is deleted");
        });
  }

  private static void assertClosed(Connection connection, int code, String text) throws Exception {
    CompletableFuture<ShutdownSignalException> closed = new CompletableFuture<>();
    connection.addShutdownListener(closed::complete);
    assertThat(closed.get(10, TimeUnit.SECONDS).getReason().toString())
        .contains("reply-code=" + code)
        .contains(text);
  }

  private interface Use {
    void with(Connection connection) throws Exception;
  }

  /** For connections that the broker closes. */
  private static void use(Connection connection, Use use) throws Exception {
    try {
      use.with(connection);
    } finally {
      connection.abort();
    }
  }

  @Test
  void a_virtual_host_is_open_to_its_users_only() throws Exception {
    broker.changeCatalog(
        new CatalogChange.PutVhost(new VhostDefinition("rooms", Map.of("max-connections", 1L))));
    grant("limited", Permissions.ALL);
    ConnectionFactory factory = broker.factory();
    factory.setUsername("limited");
    factory.setPassword("limited");
    factory.setVirtualHost("rooms");
    assertThatThrownBy(factory::newConnection)
        .hasStackTraceContaining("access to vhost 'rooms' refused for user 'limited'");

    broker.putUser("limited", Set.of(), Map.of("rooms", Permissions.ALL));
    use(
        factory.newConnection(),
        connection -> {
          assertThatThrownBy(factory::newConnection)
              .hasStackTraceContaining("connection limit (1) is reached");
          connection.createChannel().queueDeclare("kept", true, false, false, null);
          broker.changeCatalog(new CatalogChange.DeleteVhost("rooms"));
          assertClosed(connection, 320, "vhost 'rooms' is deleted");
        });
    assertThat(broker.queues().catalog().queue("rooms", "kept")).isNull();
  }

  @Test
  void routing_keys_of_a_topic_exchange_are_restricted() throws Exception {
    Permissions topics =
        new Permissions(
            NamePattern.ALL,
            NamePattern.ALL,
            NamePattern.ALL,
            Map.of("amq.topic", new TopicPermissions("^{username}\\.", "^open\\.")));
    grant("limited", topics);
    try (Connection connection = connect("limited")) {
      publish(connection.createChannel(), "amq.topic", "limited.a", null);
      assertRefused(connection, c -> publish(c, "amq.topic", "other.a", null), "publish");
      assertRefused(connection, c -> bindNew(c, "secret.#"), "bind");
      bindNew(connection.createChannel(), "open.#");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"CC", "BCC", "user_id"})
  void a_commit_needs_all_rights_of_its_messages_again(String field) throws Exception {
    boolean isSender = field.equals("user_id");
    BasicProperties.Builder properties =
        isSender
            ? new BasicProperties.Builder().userId("another")
            : new BasicProperties.Builder().headers(Map.of(field, List.of("other")));
    broker.putUser("limited", Set.of(UserDefinition.IMPERSONATOR), Map.of("/", Permissions.ALL));
    try (Connection connection = connect("limited")) {
      Channel channel = connection.createChannel();
      channel.txSelect();
      channel.basicPublish("amq.topic", "own", properties.build(), new byte[0]);
      channel.txSelect(); // it is answered when the message is routed
      NamePattern all = NamePattern.ALL;
      grant(
          "limited",
          new Permissions(all, all, all, Map.of("amq.topic", new TopicPermissions("^own", ""))));

      assertThatThrownBy(channel::txCommit)
          .hasStackTraceContaining(isSender ? "user_id property" : "access to topic 'other'");
    }
  }

  private static void bindNew(Channel channel, String key) throws IOException {
    channel.queueBind(channel.queueDeclare().getQueue(), "amq.topic", key);
  }

  @Test
  void an_impersonator_names_other_users_as_senders() throws Exception {
    broker.putUser("limited", Set.of(UserDefinition.IMPERSONATOR), Map.of("/", Permissions.ALL));
    try (Connection connection = connect("limited")) {
      publish(connection.createChannel(), "amq.topic", "a", "another");
    }
  }

  @Test
  void limits_of_a_user() throws Exception {
    grant("limited", Permissions.ALL);
    UserDefinition user = Objects.requireNonNull(broker.queues().catalog().user("limited"));
    broker.changeCatalog(
        new CatalogChange.PutUser(
            user.withLimits(Map.of("max-connections", 1L, "max-channels", 1L))));
    use(
        connect("limited"),
        connection -> {
          assertThatThrownBy(() -> connect("limited"))
              .hasStackTraceContaining("user connection limit (1) is reached");
          connection.createChannel().close();
          connection.createChannel();
          assertThatThrownBy(connection::createChannel)
              .hasStackTraceContaining("maximum allowed user limit of 1");
        });
    connect("limited").close();
  }

  @Test
  void a_transformation_cannot_name_another_user_as_the_sender() throws Exception {
    grant("limited", Permissions.ALL);
    try (Connection connection = connect("limited")) {
      Channel channel = connection.createChannel();
      String steps = "set properties.user_id = routing_key; set headers.changed = true";
      for (String named : List.of("guest", "limited")) {
        channel.queueDeclare(named, false, true, false, Map.of("x-transform", steps));
        publish(channel, "", named, "limited");
      }

      BasicProperties forged = channel.basicGet("guest", true).getProps();
      assertThat(forged.getUserId()).isNull();
      assertThat(forged.getHeaders()).containsOnlyKeys("changed");
      assertThat(channel.basicGet("limited", true).getProps().getUserId()).isEqualTo("limited");
    }
  }

  @Test
  void a_transit_queue_cannot_be_bound() throws Exception {
    try (Connection connection = broker.connect()) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("unbound", false, true, false, TransitQueue.arguments("missing"));
      assertThatThrownBy(() -> channel.queueBind("unbound", "amq.fanout", ""))
          .hasStackTraceContaining("PRECONDITION_FAILED - only the broker fills queue 'unbound'");
    }
  }
}
