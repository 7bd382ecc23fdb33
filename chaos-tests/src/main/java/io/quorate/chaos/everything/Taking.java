package io.quorate.chaos.everything;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Envelope;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.chaos.everything.journal.Action;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Receives the messages of one action, until it has {@code count} of them, {@code ms} have passed,
 * or none has come for {@code idleMs}. If it ends without an exception, it has seen every delivery
 * and the queue has its answers.
 */
final class Taking extends DefaultConsumer {
  private record Delivery(long tag, int message) {}

  private static final long QUIET_MS = 500;
  private static final Delivery END = new Delivery(-1, 0);
  private static final Delivery FAILURE = new Delivery(-2, 0);

  /** The prefetch bounds it, and with automatic acks the size of a scenario. */
  private final BlockingQueue<Delivery> received = new LinkedBlockingQueue<>();

  private final Attempt attempt;
  private final Action action;

  Taking(Attempt attempt, Channel channel) {
    super(channel);
    this.attempt = attempt;
    this.action = attempt.action;
  }

  void run() throws IOException, InterruptedException {
    if (action.text("by").equals("get")) {
      get();
    } else {
      consume();
    }
    // Acks and rejects have no answer of their own.
    try {
      getChannel().queueDeclarePassive(action.target());
    } catch (IOException e) {
      throw new IOException("after the last delivery: " + e.getCause(), e);
    }
  }

  private long deadline() {
    return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(action.number("ms"));
  }

  private boolean isWanted(long deadline) {
    return attempt.messages.size() < action.number("count") && System.nanoTime() < deadline;
  }

  private void get() throws IOException {
    long deadline = deadline();
    do {
      GetResponse got = getChannel().basicGet(action.target(), false);
      if (got == null) {
        return;
      }
      answer(new Delivery(got.getEnvelope().getDeliveryTag(), Publishing.numberOf(got.getBody())));
    } while (isWanted(deadline));
  }

  private void consume() throws IOException, InterruptedException {
    getChannel().basicQos(action.number("prefetch"));
    String tag =
        getChannel().basicConsume(action.target(), action.text("answer").equals("auto"), this);
    long deadline = deadline();
    long idle =
        TimeUnit.MILLISECONDS.toNanos(action.number(action.has("idleMs") ? "idleMs" : "ms"));
    while (isWanted(deadline)) {
      Delivery delivery =
          received.poll(Math.min(idle, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
      if (delivery == null) {
        break;
      }
      answer(delivery);
    }
    if (!getChannel().getConnection().getServerProperties().containsKey("quorate_version")) {
      awaitQuiet();
    }
    getChannel().basicCancel(tag);
    for (Delivery late = next(); !late.equals(END); late = next()) {
      answer(late);
    }
  }

  /**
   * A quorum queue of RabbitMQ takes back unseen what is under way at a cancel, and counts it as
   * delivered.
   */
  private void awaitQuiet() throws InterruptedException {
    for (int before = -1; before != received.size(); ) {
      before = received.size();
      Thread.sleep(QUIET_MS);
    }
  }

  private Delivery next() throws InterruptedException {
    return Objects.requireNonNullElse(
        received.poll(Performer.ANSWER_LIMIT.toSeconds(), TimeUnit.SECONDS), FAILURE);
  }

  private void answer(Delivery delivery) throws IOException {
    if (delivery.equals(FAILURE)) {
      throw new IOException("the consumer was cancelled, or has lost its channel");
    }
    attempt.messages.add(delivery.message());
    String answer = action.text("answer");
    if (answer.equals("ack")) {
      getChannel().basicAck(delivery.tag(), false);
    } else if (answer.equals("reject") || answer.equals("requeue")) {
      getChannel().basicReject(delivery.tag(), answer.equals("requeue"));
    }
  }

  @Override
  public void handleDelivery(
      String tag, Envelope envelope, AMQP.BasicProperties properties, byte[] body) {
    received.add(new Delivery(envelope.getDeliveryTag(), Publishing.numberOf(body)));
  }

  @Override
  public void handleCancelOk(String tag) {
    received.add(END);
  }

  @Override
  public void handleCancel(String tag) {
    received.add(FAILURE);
  }

  @Override
  public void handleShutdownSignal(String tag, ShutdownSignalException signal) {
    received.add(FAILURE);
  }
}
