package io.quorate.chaos.workload;

import com.rabbitmq.client.Channel;
import io.quorate.chaos.workload.UnconfirmedPublishes.Publish;
import java.io.IOException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Publishes the messages of publishers at other nodes once more, at the same time. The history has
 * each message once, so the checkers notice a copy that a queue stores.
 */
final class Echo extends AmqpClient {

  private static final int MAX_WAITING = 1_000;

  private final BlockingQueue<Publish> waiting = new ArrayBlockingQueue<>(MAX_WAITING);

  Echo(Identity identity) {
    super(identity);
  }

  /** During an outage it keeps the oldest, which then come long after their originals. */
  void repeat(Publish publish) {
    waiting.offer(publish);
  }

  @Override
  void serve(RecordedChannel channel) throws IOException, InterruptedException {
    Channel raw = channel.raw();
    while (!isStopping() && channel.isOpen()) {
      Publish publish = waiting.poll(50, TimeUnit.MILLISECONDS);
      if (publish != null) {
        raw.basicPublish("", publish.destination().key(), publish.properties(), publish.body());
      }
    }
  }
}
