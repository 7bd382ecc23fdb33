package io.quorate.chaos.workload;

import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import io.quorate.chaos.workload.StreamSubscription.Read;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A named consumer of a stream, which takes turns with those at other nodes. It publishes a result
 * for each record, and commits the results together with its offset.
 */
final class StreamProcessor extends AmqpClient {

  private static final int MOST_RECORDS = 20;
  private static final double ROLLED_BACK = 0.1;
  private static final int LONGEST_STAY_MS = 15_000;

  private final String input;
  private final List<String> results;
  private final Set<Message> processed;

  /**
   * @param processed gets the records whose commit was answered
   */
  StreamProcessor(Identity identity, String input, List<String> results, Set<Message> processed) {
    super(identity);
    this.input = input;
    this.results = results;
    this.processed = processed;
  }

  @Override
  void serve(RecordedChannel channel) throws IOException, InterruptedException {
    channel.raw().txSelect();
    StreamSubscription records =
        StreamSubscription.open(channel, input, 0, Map.of(StreamSubscription.NAME, "pipeline"));
    long deadline =
        System.nanoTime() + Duration.ofMillis(random.nextInt(LONGEST_STAY_MS)).toNanos();
    int publisher = history().nextPublisher();
    int counter = 0;
    List<Read> held = new ArrayList<>();
    while (!isStopping() && channel.isOpen() && System.nanoTime() < deadline) {
      if (held.isEmpty()) {
        Read first = records.poll();
        if (first == null) {
          continue;
        }
        held.add(first);
        records.arrived().drainTo(held, random.nextInt(MOST_RECORDS));
      }
      Transactor.Transaction transaction = new Transactor.Transaction(channel);
      try {
        for (Read read : held) {
          transaction.publish(
              results.get(random.nextInt(results.size())), new Message(publisher, counter++));
          transaction.add(channel.begin(Kind.PROCESS, input).tag(read.offset()));
          channel.raw().basicAck(read.tag(), false);
        }
        if (random.nextDouble() < ROLLED_BACK) {
          transaction.rollback();
        } else {
          transaction.commit();
          held.forEach(read -> processed.add(read.message()));
          held.clear();
        }
      } finally {
        transaction.end();
      }
    }
  }
}
