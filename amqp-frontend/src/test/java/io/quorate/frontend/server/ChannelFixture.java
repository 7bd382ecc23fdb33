package io.quorate.frontend.server;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;

/** Gives each test of a subclass a new connection to the shared broker, with an open channel. */
@ExtendWith(SharedBroker.class)
abstract class ChannelFixture {

  TestBroker broker;
  Connection connection;
  Channel channel;

  @BeforeEach
  final void openChannel(TestBroker shared) throws Exception {
    broker = shared;
    connection = broker.connect();
    channel = connection.createChannel();
  }

  /** Does not fail if the test has made the broker close the connection. */
  @AfterEach
  final void closeConnection() {
    connection.abort();
  }
}
