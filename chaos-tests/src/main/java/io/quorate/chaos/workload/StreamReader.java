package io.quorate.chaos.workload;

import java.io.IOException;
import java.util.Map;

/** Reads a stream over AMQP 0-9-1. */
final class StreamReader extends AmqpClient {

  private final String stream;
  private final StreamPosition position = new StreamPosition(random);

  StreamReader(Identity identity, String stream) {
    super(identity);
    this.stream = stream;
  }

  @Override
  void serve(RecordedChannel channel) throws IOException, InterruptedException {
    StreamSubscription records =
        StreamSubscription.open(channel, stream, position.begin(), Map.of());
    while (!isStopping() && channel.isOpen() && position.isStaying()) {
      StreamSubscription.Read read = records.poll();
      if (read != null) {
        position.onRead(read.offset());
        channel.raw().basicAck(read.tag(), false);
      }
    }
  }
}
