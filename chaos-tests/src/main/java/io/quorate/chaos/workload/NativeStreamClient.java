package io.quorate.chaos.workload;

import com.rabbitmq.stream.OffsetSpecification;
import com.rabbitmq.stream.StreamException;
import com.rabbitmq.stream.codec.InternalCodec;
import com.rabbitmq.stream.impl.Client.ClientParameters;
import com.rabbitmq.stream.impl.Client.Response;
import io.quorate.chaos.cluster.Daemons;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Publishes to a stream and reads it, by the stream protocol. The publisher has a reference, and
 * sends what was not confirmed again at its next node. It uses the connections of RabbitMQ's client
 * without their recovery, which would choose the nodes itself.
 */
final class NativeStreamClient extends Client {

  private static final byte ID = 0;
  private static final int BODY_BYTES = 200;
  private static final int WINDOW = 200;
  private static final int MOST_IN_A_FRAME = 5;
  private static final int CREDITS = 10;

  private record Sent(Event begin, byte[] body) {}

  private final String stream;
  private final long pauseMs;
  private final StreamPosition position = new StreamPosition(random);
  private final int publisher = history().nextPublisher();

  /** By their publishing ids, which are their counters. */
  private final NavigableMap<Long, Sent> unconfirmed = new ConcurrentSkipListMap<>();

  private volatile com.rabbitmq.stream.impl.@Nullable Client current;
  private int counter;

  NativeStreamClient(Identity identity, String stream, double ratePerSecond) {
    super(identity);
    this.stream = stream;
    this.pauseMs = (long) (1000 * (1 + MOST_IN_A_FRAME) / 2.0 / ratePerSecond);
  }

  @Override
  void visit(int node) throws IOException, InterruptedException {
    Visit visit = Visit.of(identity(), node);
    var connection =
        visit.call(
            visit.begin(Kind.OPEN, null),
            () -> new com.rabbitmq.stream.impl.Client(parameters(visit)));
    current = connection;
    try {
      long from = position.begin();
      OffsetSpecification start =
          from == Event.NEXT_OFFSET ? OffsetSpecification.next() : OffsetSpecification.offset(from);
      visit.call(
          visit.begin(Kind.SUBSCRIBE, stream).count(from),
          () -> require(connection.subscribe(ID, stream, start, CREDITS)));
      require(connection.declarePublisher(ID, identity().name(), stream));
      send(connection, unconfirmed);
      while (!isStopping() && connection.isOpen() && position.isStaying()) {
        Thread.sleep(pauseMs);
        if (unconfirmed.size() < WINDOW) {
          send(connection, next(visit));
        }
      }
    } catch (StreamException e) {
      throw new IOException(e);
    } finally {
      abortConnection();
    }
  }

  private ClientParameters parameters(Visit visit) {
    return new ClientParameters()
        .host(identity().cluster().host(visit.node()))
        .port(identity().cluster().amqpPort(visit.node()))
        .codec(new InternalCodec())
        .requestedHeartbeat(Duration.ofSeconds(5))
        .rpcTimeout(Duration.ofSeconds(10))
        .publishConfirmListener((id, number) -> end(visit, number, EventType.OK))
        .publishErrorListener((id, number, code) -> end(visit, number, EventType.INFO))
        .chunkListener(
            (connection, id, offset, records, bytes) -> {
              connection.credit(id, 1);
              return null;
            })
        .messageListener(
            (id, offset, time, committed, context, message) -> {
              visit.recordRead(stream, offset, message.getBodyAsBinary());
              position.onRead(offset);
            });
  }

  private static Response require(Response response) throws IOException {
    if (!response.isOk()) {
      throw new IOException("expected the code OK, got " + response.getResponseCode());
    }
    return response;
  }

  private Map<Long, Sent> next(Visit visit) {
    long first = counter;
    for (int left = 1 + random.nextInt(MOST_IN_A_FRAME); left > 0; left--) {
      Message message = new Message(publisher, counter++);
      byte[] body = Body.of(message, BODY_BYTES);
      Event begin = visit.beginPublish(stream, message, body);
      history().record(begin);
      unconfirmed.put((long) message.counter(), new Sent(begin, body));
    }
    return unconfirmed.tailMap(first);
  }

  private static void send(com.rabbitmq.stream.impl.Client connection, Map<Long, Sent> sent) {
    Map<Long, Sent> copy = new TreeMap<>(sent); // confirms remove entries meanwhile
    Iterator<Long> ids = copy.keySet().iterator();
    if (ids.hasNext()) {
      connection.publish(
          ID,
          copy.values().stream()
              .map(one -> connection.messageBuilder().addData(one.body()).build())
              .toList(),
          message -> ids.next());
    }
  }

  private void end(Visit visit, long number, EventType outcome) {
    Sent sent = unconfirmed.remove(number);
    if (sent != null) {
      history()
          .record(
              Event.of(outcome, Kind.PUBLISH, sent.begin().op())
                  .by(visit.process(), visit.node(), visit.channel()));
    }
  }

  /** A close waits for its answer, which a frozen node does not give. */
  @Override
  void abortConnection() {
    var connection = current;
    current = null;
    if (connection != null) {
      Daemons.thread(() -> close(connection), identity().name() + "-close").start();
    }
  }

  private static void close(com.rabbitmq.stream.impl.Client connection) {
    try {
      connection.close();
    } catch (StreamException e) {
      // its node is gone
    }
  }
}
