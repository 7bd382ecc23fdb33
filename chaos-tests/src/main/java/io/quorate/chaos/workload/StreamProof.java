package io.quorate.chaos.workload;

import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import io.quorate.chaos.history.Value;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeoutException;

/**
 * Shows what streams have at the end of a run. A stream never becomes empty, so its end is a mark:
 * a message that is published after all others.
 */
final class StreamProof {

  /** On a healed cluster, without any progress. */
  private static final Duration STUCK_AFTER = Duration.ofSeconds(30);

  private static final int MARK_BYTES = 200;

  private final Workload workload;

  StreamProof(Workload workload) {
    this.workload = workload;
  }

  /** Waits until the processors of a stream have committed its end. */
  void awaitProcessed(String input, Set<Message> processed) throws IOException {
    // The answer to the commit of a mark can be lost, and then no processor sees it again.
    for (int silences = 0; silences < 3; silences++) {
      Message mark = mark(input);
      int before;
      do {
        before = processed.size();
        if (Await.isTrueWithin(STUCK_AFTER.dividedBy(3), () -> processed.contains(mark))) {
          workload.record(Event.phase(Event.PROCESSED).on(input));
          return;
        }
      } while (processed.size() > before);
    }
    workload.record(Event.phase(Event.STREAM_STUCK).on("no processor commits " + input));
  }

  /** Reads all that a stream has, at each node. */
  void readEverywhere(String stream) throws IOException {
    Message mark = mark(stream);
    for (int node : workload.nodes()) {
      workload.define(node, channel -> read(channel, stream, mark));
    }
  }

  private Message mark(String stream) throws IOException {
    List<Message> tried = new ArrayList<>();
    workload.define(
        workload.nodes().get(0),
        channel -> {
          Message mark = new Message(channel.history().nextPublisher(), 0);
          tried.add(0, mark);
          byte[] body = Body.of(mark, MARK_BYTES);
          channel.raw().confirmSelect();
          channel.call(
              channel.begin(Kind.PUBLISH, stream).value(new Value(mark, Body.checksum(body))),
              () -> publish(channel, stream, body));
        });
    return tried.get(0);
  }

  private static boolean publish(RecordedChannel channel, String stream, byte[] body)
      throws IOException {
    channel.raw().basicPublish("", stream, MessageProperties.MINIMAL_PERSISTENT_BASIC, body);
    try {
      channel.raw().waitForConfirmsOrDie(STUCK_AFTER.toMillis());
      return true;
    } catch (TimeoutException e) {
      throw new IOException("no confirm of " + stream, e);
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  private void read(RecordedChannel channel, String stream, Message mark) throws IOException {
    StreamSubscription records = StreamSubscription.open(channel, stream, 0, Map.of());
    Event.Client client = channel.begin(Kind.READ, stream).client();
    long lastArrival = System.nanoTime();
    while (System.nanoTime() - lastArrival < STUCK_AFTER.toNanos()) {
      StreamSubscription.Read read;
      try {
        read = records.poll();
      } catch (InterruptedException e) {
        throw interrupted();
      }
      if (read == null && !channel.isOpen()) {
        throw new IOException("the channel ended before " + stream);
      } else if (read != null && read.message().equals(mark)) {
        workload.record(
            Event.phase(Event.READ_TO_END)
                .on(stream)
                .by(client.process(), client.node(), client.channel()));
        return;
      } else if (read != null) {
        lastArrival = System.nanoTime();
        channel.raw().basicAck(read.tag(), false);
      }
    }
    workload.record(
        Event.phase(Event.STREAM_STUCK)
            .on("node %d does not deliver the end of %s".formatted(client.node(), stream)));
  }

  private static InterruptedIOException interrupted() {
    Thread.currentThread().interrupt();
    return new InterruptedIOException();
  }
}
