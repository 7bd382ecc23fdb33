package io.quorate.chaos.fault;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.chaos.history.Event;
import java.io.IOException;
import java.net.URISyntaxException;
import java.security.GeneralSecurityException;
import java.util.Map;
import java.util.concurrent.TimeoutException;

/**
 * Adds 40 MiB to the log of one shard, so that old log files are replaced by a snapshot, whatever
 * the load is.
 */
final class LogFiller {

  /** A queue of its own. */
  static final String QUEUE = "chaos.filler";

  private static final int BATCHES = 10;
  private static final int MESSAGES_PER_BATCH = 8;
  private static final int MESSAGE_BYTES = 512 * 1024;

  private LogFiller() {}

  /**
   * Does so through a node. The messages stay in the queue until the next call: only a snapshot of
   * several chunks of 4 MiB can be interrupted.
   */
  static void fill(InjectedFault fault, int node) {
    fault.record(Event.unrecorded("purged").count(BATCHES * MESSAGES_PER_BATCH));
    ConnectionFactory factory = new ConnectionFactory();
    factory.setAutomaticRecoveryEnabled(false);
    factory.setConnectionTimeout(5000);
    try {
      factory.setUri(fault.cluster().amqpUri(node));
      try (Connection connection = factory.newConnection("filler");
          Channel channel = connection.createChannel()) {
        channel.queueDeclare(QUEUE, true, false, false, Map.of());
        channel.confirmSelect();
        channel.queuePurge(QUEUE);
        for (int batch = 0; batch < BATCHES; batch++) {
          for (int i = 0; i < MESSAGES_PER_BATCH; i++) {
            channel.basicPublish(
                "", QUEUE, MessageProperties.PERSISTENT_BASIC, new byte[MESSAGE_BYTES]);
          }
          channel.waitForConfirmsOrDie(30_000);
        }
      }
    } catch (IOException
        | TimeoutException
        | URISyntaxException
        | GeneralSecurityException
        | ShutdownSignalException e) {
      // the caller looks whether it was enough
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
