package io.quorate.amqp10;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.pattern.NamePattern;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.qpid.protonj2.client.Client;
import org.apache.qpid.protonj2.client.Connection;
import org.apache.qpid.protonj2.client.ConnectionOptions;
import org.apache.qpid.protonj2.client.Delivery;
import org.apache.qpid.protonj2.client.Message;
import org.apache.qpid.protonj2.client.Receiver;
import org.apache.qpid.protonj2.client.Sender;
import org.apache.qpid.protonj2.client.Session;
import org.apache.qpid.protonj2.client.exceptions.ClientException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The client of Qpid protonj2, on which others are built. */
@ExtendWith(SharedBroker.class)
class Protonj2Test {

  private final TestBroker broker;
  private final Client client = Client.create();
  private Connection connection;

  Protonj2Test(TestBroker broker) {
    this.broker = broker;
  }

  @BeforeEach
  void connect() throws ClientException {
    ConnectionOptions options = new ConnectionOptions().user("guest").password("guest");
    connection = client.connect("127.0.0.1", broker.port(), options);
  }

  @AfterEach
  void close() {
    connection.close();
    client.close();
  }

  @Test
  void messages_go_through_a_dynamic_node() throws Exception {
    try (Receiver receiver = connection.openDynamicReceiver(Map.of());
        Sender sender = connection.openSender(receiver.address())) {
      for (int i = 0; i < 100; i++) {
        sender.send(Message.create("m" + i).property("n", i)).awaitAccepted(20, TimeUnit.SECONDS);
      }
      for (int i = 0; i < 100; i++) {
        Delivery delivery = receiver.receive(20, TimeUnit.SECONDS);
        Message<String> message = delivery.message();
        assertThat(message.body()).isEqualTo("m" + i);
        assertThat(message.property("n")).isEqualTo(i);
        delivery.accept();
      }
      assertThat(receiver.drain().get(20, TimeUnit.SECONDS)).isNotNull();
    }
  }

  @Test
  void messages_of_a_transaction_appear_when_it_is_committed() throws Exception {
    Session session = connection.openSession();
    try (Receiver receiver = session.openDynamicReceiver(Map.of());
        Sender sender = session.openSender(receiver.address())) {
      session.beginTransaction();
      sender.send(Message.create("dropped")).awaitSettlement(20, TimeUnit.SECONDS);
      session.rollbackTransaction();
      session.beginTransaction();
      sender.send(Message.create("kept")).awaitSettlement(20, TimeUnit.SECONDS);
      session.commitTransaction();
      assertThat(receiver.receive(20, TimeUnit.SECONDS).message().body()).isEqualTo("kept");
    }
  }

  @Test
  void closing_a_link_deletes_no_subscription_after_the_right_is_withdrawn() throws Exception {
    String user = "subscriber";
    broker.putUser(user, Set.of(), Map.of("/", Permissions.ALL));
    ConnectionOptions options = new ConnectionOptions().user(user).password(user);
    try (Connection own = client.connect("127.0.0.1", broker.port(), options);
        com.rabbitmq.client.Connection other = broker.connect()) {
      Receiver receiver = own.openDurableReceiver("/exchanges/amq.direct/withdrawn", "withdrawn");
      receiver.openFuture().get(20, TimeUnit.SECONDS);
      String queue =
          broker.queues().catalog().bindingsFrom("/", "amq.direct").stream()
              .filter(binding -> binding.routingKey().equals("withdrawn"))
              .findFirst()
              .orElseThrow()
              .destination();
      NamePattern all = NamePattern.ALL;
      broker.putUser(
          user, Set.of(), Map.of("/", new Permissions(NamePattern.of(""), all, all, Map.of())));

      receiver.close();

      assertThat(broker.queues().catalog().queue("/", queue)).isNotNull();
      other.createChannel().queueDelete(queue);
    } finally {
      broker.changeCatalog(new CatalogChange.DeleteUser(user));
    }
  }

  @Test
  void a_missing_queue_refuses_the_link() throws Exception {
    Sender sender = connection.openSender("/queues/missing");
    assertThatThrownBy(() -> sender.openFuture().get(20, TimeUnit.SECONDS))
        .hasMessageContaining("no queue 'missing' in vhost '/'");
  }
}
