package io.quorate.frontend.core.events;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.quorate.frontend.core.MonitoringSettings;
import io.quorate.frontend.core.routing.Intake;
import io.quorate.frontend.core.routing.Purpose;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.stats.Client;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the broker's own messages in order, at most once each. Whoever causes one never waits
 * for it. Thread-safe.
 */
final class NoticePublisher implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(NoticePublisher.class);

  /** How long a node that stops waits for the events of its closed connections. */
  private static final long CLOSE_MS = 1_000;

  /** Every event is smaller. A larger message counts as several. */
  private static final int UNIT_BYTES = 4_096;

  private final Broker broker;
  private final SettingValues settings;
  private final String kind;
  private final int maxWaiting;
  private final Counter published;
  private final Counter dropped;

  /** Messages come from threads that must not enter a shard, such as that of the catalog. */
  private final ExecutorService thread;

  /** A permit for each unit that may still wait. */
  private final Semaphore room;

  /**
   * @param kind names the messages in the metric, the thread and the log
   */
  NoticePublisher(Broker broker, SettingValues settings, String kind, MeterRegistry registry) {
    this.broker = broker;
    this.settings = settings;
    this.kind = kind;
    this.maxWaiting = settings.get(MonitoringSettings.EVENTS_MAX_WAITING);
    this.room = new Semaphore(maxWaiting);
    this.thread = DaemonThreads.onDemand("quorate-" + kind, 1);
    this.published = registry.counter("quorate." + kind, "outcome", "published");
    this.dropped = registry.counter("quorate." + kind, "outcome", "dropped");
  }

  /**
   * @param make is called at once if there is room, since only an encoded message has a known size.
   *     It returns null for a message that cannot be made
   */
  void add(String vhost, Purpose purpose, Supplier<@Nullable Message> make) {
    Message message = room.availablePermits() > 0 ? make.get() : null;
    if (message != null && room.tryAcquire(units(message))) {
      Runnable release = broker.holdBodies(List.of(message));
      thread.execute(
          () -> {
            try {
              publish(vhost, purpose, message);
            } finally {
              release.run();
            }
          });
    } else {
      dropped.increment();
    }
  }

  private int units(Message message) {
    return (int) Math.min(maxWaiting, 1L + MessageSize.payload(message) / UNIT_BYTES);
  }

  /** The thread waits for the catalog, so that the messages keep their order. */
  private void publish(String vhost, Purpose purpose, Message message) {
    int units = units(message);
    Intake intake =
        new Intake(broker, settings, Client.of(broker.catalog(), vhost, "broker", ""), purpose);
    try {
      Intake.Admitted routed = intake.routeEvent(CurrentCatalog.await(broker).get(), message);
      if (!routed.queues().isEmpty() && intake.isBlocked(routed.queues())) {
        onAnswered(Outcome.REJECTED, units);
      } else {
        intake.send(routed, outcome -> onAnswered(outcome, units));
      }
    } catch (ExecutionException | RefusedException noLeaderOrNoRoute) {
      onAnswered(Outcome.REJECTED, units);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  private void onAnswered(Outcome outcome, int units) {
    if (outcome != Outcome.UNROUTED) {
      (outcome == Outcome.ACCEPTED ? published : dropped).increment();
    }
    room.release(units);
  }

  @Override
  public void close() {
    try {
      if (!room.tryAcquire(maxWaiting, CLOSE_MS, TimeUnit.MILLISECONDS)) {
        LOG.warn(
            "up to {} {} may be lost: the node stops", maxWaiting - room.availablePermits(), kind);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    thread.shutdownNow();
  }
}
