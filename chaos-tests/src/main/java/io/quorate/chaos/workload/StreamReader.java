package io.quorate.chaos.workload;

import io.quorate.chaos.history.Event;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/**
 * Reads a stream, and changes its node now and then. Mostly it goes on where it was; else it goes
 * back, or to the end.
 */
final class StreamReader extends AmqpClient {

  private static final int LONGEST_STAY_MS = 10_000;
  private static final int FARTHEST_BACK = 300;

  private final String stream;
  private long next;

  StreamReader(Identity identity, String stream) {
    super(identity);
    this.stream = stream;
  }

  @Override
  void serve(RecordedChannel channel) throws IOException, InterruptedException {
    long from =
        switch (random.nextInt(6)) {
          case 0 -> Event.NEXT_OFFSET;
          case 1 -> Math.max(0, next - random.nextInt(FARTHEST_BACK));
          default -> next;
        };
    StreamSubscription records = StreamSubscription.open(channel, stream, from, Map.of());
    long deadline =
        System.nanoTime() + Duration.ofMillis(random.nextInt(LONGEST_STAY_MS)).toNanos();
    while (!isStopping() && channel.isOpen() && System.nanoTime() < deadline) {
      StreamSubscription.Read read = records.poll();
      if (read != null) {
        next = read.offset() + 1;
        channel.raw().basicAck(read.tag(), false);
      }
    }
  }
}
