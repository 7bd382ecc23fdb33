package io.quorate.amqp;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;

/** Gives each test of a subclass a new connection to the shared broker, with an open channel. */
@ExtendWith(SharedBroker.class)
public abstract class ChannelFixture {

  public TestBroker broker;
  Connection connection;
  public Channel channel;

  @BeforeEach
  public final void openChannel(TestBroker shared) throws Exception {
    broker = shared;
    connection = broker.connect();
    channel = connection.createChannel();
  }

  /** Does not fail if the test has made the broker close the connection. */
  @AfterEach
  public final void closeConnection() {
    connection.abort();
  }
}
