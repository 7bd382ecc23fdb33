import com.rabbitmq.stream.Consumer;
import com.rabbitmq.stream.Environment;
import com.rabbitmq.stream.OffsetSpecification;
import com.rabbitmq.stream.Producer;
import java.time.Duration;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Loads a stream that exists with RabbitMQ's Java client, which keeps its defaults: batches of 100
 * and 10,000 unconfirmed messages. Prints a line each second, as PerfTest does.
 *
 * <pre>
 * StreamLoad PORT STREAM live BYTES SECONDS    one producer and one consumer
 * StreamLoad PORT STREAM fill BYTES COUNT      one producer
 * StreamLoad PORT STREAM replay COUNT SECONDS  one consumer, from the first message, again and again
 * </pre>
 */
public final class StreamLoad {

  private final LongAdder confirmed = new LongAdder();
  private final LongAdder received = new LongAdder();
  private final Environment client;
  private final String stream;
  private final long startNanos = System.nanoTime();
  private long reportedNanos = startNanos;
  private long reportedConfirmed;
  private long reportedReceived;
  private volatile double endSeconds = Double.MAX_VALUE;

  private StreamLoad(Environment client, String stream) {
    this.client = client;
    this.stream = stream;
  }

  public static void main(String[] words) {
    if (words.length != 5) {
      fail("usage: StreamLoad PORT STREAM live|fill|replay NUMBER NUMBER");
    }
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail("error: " + error));
    Environment client =
        Environment.builder()
            .host("127.0.0.1")
            .port(Integer.parseInt(words[0]))
            .rpcTimeout(Duration.ofMinutes(1))
            .build();
    new StreamLoad(client, words[1])
        .run(words[2], Long.parseLong(words[3]), Long.parseLong(words[4]));
  }

  private void run(String mode, long first, long second) {
    if (!mode.equals("fill")) {
      endSeconds = second;
    }
    Executors.newSingleThreadScheduledExecutor()
        .scheduleAtFixedRate(this::report, 1, 1, TimeUnit.SECONDS);
    switch (mode) {
      case "live" -> {
        consume(OffsetSpecification.next(), Long.MAX_VALUE, () -> {});
        publish((int) first, Long.MAX_VALUE);
      }
      case "fill" -> {
        publish((int) first, second).join();
        endSeconds = 0;
      }
      case "replay" -> replay(first);
      default -> fail("expected live, fill or replay, got " + mode);
    }
  }

  /** The future completes when all are confirmed. */
  private CompletableFuture<Void> publish(int bytes, long count) {
    byte[] body = new byte[bytes];
    new Random(1).nextBytes(body);
    CompletableFuture<Void> done = new CompletableFuture<>();
    Producer producer = client.producerBuilder().stream(stream).build();
    for (long sent = 0; sent < count; sent++) {
      boolean isLast = sent == count - 1;
      producer.send(
          producer.messageBuilder().addData(body).build(),
          status -> {
            if (!status.isConfirmed()) {
              fail("error: a message was refused with code " + status.getCode());
            }
            confirmed.increment();
            if (isLast) {
              done.complete(null);
            }
          });
    }
    return done;
  }

  private Consumer consume(OffsetSpecification start, long lastOffset, Runnable atTheEnd) {
    return client.consumerBuilder().stream(stream)
        .offset(start)
        .messageHandler(
            (context, message) -> {
              received.increment();
              if (context.offset() == lastOffset) {
                atTheEnd.run();
              }
            })
        .build();
  }

  private void replay(long count) {
    while (true) {
      CompletableFuture<Void> done = new CompletableFuture<>();
      Consumer consumer =
          consume(OffsetSpecification.first(), count - 1, () -> done.complete(null));
      done.join();
      consumer.close();
    }
  }

  private void report() {
    long now = System.nanoTime();
    long nowConfirmed = confirmed.sum();
    long nowReceived = received.sum();
    double seconds = (now - reportedNanos) / 1e9;
    double elapsed = (now - startNanos) / 1e9;
    System.out.printf(
        Locale.ROOT,
        "time: %.3f s, confirmed: %.0f msg/s, received: %.0f msg/s%n",
        elapsed,
        (nowConfirmed - reportedConfirmed) / seconds,
        (nowReceived - reportedReceived) / seconds);
    reportedNanos = now;
    reportedConfirmed = nowConfirmed;
    reportedReceived = nowReceived;
    if (elapsed >= endSeconds) {
      Runtime.getRuntime().halt(0);
    }
  }

  private static void fail(String problem) {
    System.out.println(problem);
    Runtime.getRuntime().halt(1);
  }
}
