package io.quorate.chaos.workload;

import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.workload.ConsumePlan.Mode;
import io.quorate.chaos.workload.RecordedConsumer.Delivery;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Consumes as its plan says. */
public final class Consumer extends AmqpClient {

  private static final int CERTAIN_EVERY_MS = 100;

  /** After a refusal, about. */
  private static final int RETRY_MS = 600;

  /** One in so many deliveries of a parallel consumer takes time. */
  private static final int LONG_JOB_EVERY = 10;

  private final ConsumePlan plan;
  private volatile boolean finishing;
  private volatile boolean reconnecting;
  private volatile @Nullable Session session;

  public Consumer(Identity identity, ConsumePlan plan) {
    super(identity);
    this.plan = plan;
  }

  @Override
  void serve(RecordedChannel channel) throws IOException, InterruptedException {
    boolean exclusive = plan.mode() == Mode.EXCLUSIVE && !finishing && random.nextInt(4) != 0;
    Session opened = new Session(channel);
    if (!opened.consume(exclusive)) {
      Await.pause(Duration.ofMillis(RETRY_MS / 2 + random.nextInt(RETRY_MS)));
      return;
    }
    session = opened;
    long leaveAt = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(lifetimeMs());
    while (!isStopping() && !opened.over.await(CERTAIN_EVERY_MS, TimeUnit.MILLISECONDS)) {
      opened.makeCertain();
      if (reconnecting) {
        reconnecting = false;
        return;
      }
      if (finishing ? exclusive : System.nanoTime() > leaveAt) {
        opened.leave();
        return;
      }
    }
    if (plan.mode() == Mode.NO_ACK && channel.isOpen()) {
      opened.cancel(); // or messages that are in flight to it would be lost
    }
    opened.makeCertain();
  }

  private long lifetimeMs() {
    return plan.leavesAfterMs() == 0 ? 1 << 30 : 1 + random.nextInt(2 * plan.leavesAfterMs());
  }

  @Override
  public void finish() {
    finishing = true;
  }

  @Override
  boolean isIdle() {
    Session opened = session;
    return opened != null && opened.over.getCount() > 0 && opened.isIdle();
  }

  @Override
  void reconnect() {
    reconnecting = true;
  }

  /** What it does on one channel. */
  private final class Session {
    private final RecordedChannel channel;
    private final PendingAcks acks;
    private final List<RecordedConsumer> consumers = new ArrayList<>();

    /** The channel has ended, or a queue is gone. */
    private final CountDownLatch over = new CountDownLatch(1);

    /** Unacknowledged, in the order of their delivery tags. Guarded by this. */
    private final ArrayDeque<Delivery> held = new ArrayDeque<>();

    /** When each job of a parallel consumer is done. Guarded by this. */
    private final Map<Delivery, Long> doneAt = new HashMap<>();

    Session(RecordedChannel channel) throws IOException {
      this.channel = channel;
      this.acks = new PendingAcks(channel, plan.prefetch());
      channel.raw().addShutdownListener(signal -> over.countDown());
      channel.raw().basicQos(plan.prefetch());
    }

    /** Whether all its consumers were accepted. */
    boolean consume(boolean exclusive) throws IOException {
      boolean noAck = plan.mode() == Mode.NO_ACK;
      for (String queue : plan.queues()) {
        RecordedConsumer consumer =
            new RecordedConsumer(
                channel, queue, noAck ? Event.NO_ACK : null, this::handle, over::countDown);
        if (!channel.consume(consumer, noAck, exclusive, plan.arguments())) {
          return false;
        }
        consumers.add(consumer);
      }
      return true;
    }

    private void handle(Delivery delivery) {
      if (plan.handlingMs() > 0 && plan.mode() != Mode.PARALLEL && !finishing) {
        Await.pause(Duration.ofMillis(plan.handlingMs()));
      }
      if (plan.mode() != Mode.NO_ACK) {
        try {
          settle(delivery);
        } catch (IOException | ShutdownSignalException e) {
          over.countDown();
        }
      }
    }

    private synchronized void settle(Delivery delivery) throws IOException {
      double dice = finishing ? 1 : random.nextDouble();
      if (dice < plan.requeued() + plan.discarded()) {
        acks.reject(delivery, dice < plan.requeued(), random.nextBoolean());
        return;
      }
      held.add(delivery);
      if (plan.mode() == Mode.PARALLEL && !finishing) {
        int ms = random.nextInt(LONG_JOB_EVERY) == 0 ? random.nextInt(2 * plan.handlingMs()) : 0;
        doneAt.put(delivery, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms));
      } else if (finishing || held.size() > 2 * plan.held()) {
        ackDownTo(finishing ? 0 : plan.held());
      }
    }

    private synchronized void ackDownTo(int kept) throws IOException {
      List<Delivery> acked = new ArrayList<>();
      while (held.size() > kept) {
        acked.add(held.remove());
      }
      acks.ack(acked, random.nextBoolean());
    }

    private synchronized void ackDone() throws IOException {
      long now = System.nanoTime();
      doneAt.values().removeIf(time -> time - now <= 0);
      List<Delivery> done = held.stream().filter(one -> !doneAt.containsKey(one)).toList();
      held.removeAll(done);
      acks.ack(done, false);
    }

    void makeCertain() throws IOException {
      if (finishing) {
        ackDownTo(0);
      } else if (plan.mode() == Mode.PARALLEL) {
        ackDone();
      }
      acks.makeCertain();
    }

    synchronized boolean isIdle() {
      return held.isEmpty() && acks.isEmpty();
    }

    /** With unacknowledged deliveries, which come back to the queue. */
    void leave() throws IOException {
      int way = random.nextInt(plan.mode() == Mode.NO_ACK ? 5 : 3);
      if (way == 0) {
        channel.abort();
      } else if (way > 1 || plan.mode() == Mode.NO_ACK) {
        cancel();
        acks.makeCertain();
      } // else it is closed by the caller
    }

    void cancel() throws IOException {
      for (RecordedConsumer consumer : consumers) {
        consumer.cancel();
      }
    }
  }
}
