package io.quorate.chaos.workload;

import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import io.quorate.chaos.history.Value;
import io.quorate.chaos.workload.RecordedConsumer.Delivery;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Takes messages from queues, publishes a result for each to others, acks them, and commits all of
 * it in one transaction. Some transactions are rolled back and done again.
 */
final class Transactor extends AmqpClient {

  private static final int MOST_MESSAGES = 8;
  private static final double ROLLED_BACK = 0.1;
  private static final int PREFETCH = 50;
  private static final int RESULT_BYTES = 200;
  private static final long POLL_MS = 50;

  private final List<String> sources;
  private final List<String> results;

  Transactor(Identity identity, List<String> sources, List<String> results) {
    super(identity);
    this.sources = sources;
    this.results = results;
  }

  @Override
  void serve(RecordedChannel channel) throws IOException, InterruptedException {
    channel.raw().txSelect();
    channel.raw().basicQos(PREFETCH);
    BlockingQueue<Delivery> arrived = new LinkedBlockingQueue<>();
    AtomicBoolean cancelled = new AtomicBoolean();
    for (String source : sources) {
      channel.consume(
          new RecordedConsumer(channel, source, null, arrived::add, () -> cancelled.set(true)),
          false,
          false,
          Map.of());
    }
    Transaction[] current = new Transaction[1];
    channel.onEnd(
        () -> {
          if (current[0] != null) {
            current[0].end();
          }
        });
    int publisher = history().nextPublisher();
    int counter = 0;
    Deque<Delivery> held = new ArrayDeque<>();
    while (!isStopping() && channel.isOpen() && !cancelled.get()) {
      if (held.isEmpty()) {
        Delivery first = arrived.poll(POLL_MS, TimeUnit.MILLISECONDS);
        if (first == null) {
          continue;
        }
        held.add(first);
        arrived.drainTo(held, random.nextInt(MOST_MESSAGES));
      }
      Transaction transaction = new Transaction(channel);
      current[0] = transaction;
      for (Delivery delivery : held) {
        String queue = results.get(random.nextInt(results.size()));
        transaction.publish(queue, new Message(publisher, counter++));
        transaction.ack(delivery);
      }
      if (random.nextDouble() < ROLLED_BACK) {
        transaction.rollback();
      } else {
        transaction.commit();
        held.clear();
      }
    }
  }

  /**
   * One transaction. Nothing of it happens if its commit was not sent, all of it has happened when
   * the commit was answered, and in between its outcome is unknown. For one thread.
   */
  static final class Transaction {
    private final RecordedChannel channel;
    private final long number;
    private final List<Event> parts = new ArrayList<>();
    private EventType outcome = EventType.FAIL;

    Transaction(RecordedChannel channel) {
      this.channel = channel;
      this.number = channel.history().nextTransaction();
    }

    void publish(String queue, Message message) throws IOException {
      byte[] body = Body.of(message, RESULT_BYTES);
      add(channel.begin(Kind.PUBLISH, queue).value(new Value(message, Body.checksum(body))));
      channel.raw().basicPublish("", queue, MessageProperties.MINIMAL_PERSISTENT_BASIC, body);
    }

    void ack(Delivery delivery) throws IOException {
      Event event = channel.begin(Kind.ACK, delivery.queue());
      add(event.value(delivery.value()).tag(delivery.tag()));
      channel.raw().basicAck(delivery.tag(), false);
    }

    void add(Event part) {
      Event numbered = part.count(number);
      channel.history().record(numbered);
      parts.add(numbered);
    }

    void commit() throws IOException {
      outcome = EventType.INFO;
      channel.call(channel.begin(Kind.COMMIT, null).count(number), channel.raw()::txCommit);
      outcome = EventType.OK;
      end();
    }

    void rollback() throws IOException {
      channel.call(channel.begin(Kind.ROLLBACK, null).count(number), channel.raw()::txRollback);
      end();
    }

    void end() {
      parts.forEach(part -> channel.history().record(Event.of(outcome, part.kind(), part.op())));
      parts.clear();
    }
  }
}
