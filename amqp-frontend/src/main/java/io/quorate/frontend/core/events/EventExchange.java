package io.quorate.frontend.core.events;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.quorate.frontend.core.MonitoringSettings;
import io.quorate.frontend.core.routing.Intake;
import io.quorate.frontend.core.routing.Purpose;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.BrokerObserver;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the events of a node to {@code amq.rabbitmq.event}, at most once each. Whoever causes
 * an event never waits for it. Thread-safe.
 */
public final class EventExchange implements BrokerObserver, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EventExchange.class);

  /** How long a node that stops waits for the events of its closed connections. */
  private static final long CLOSE_MS = 1_000;

  private final Broker broker;
  private final String vhost;
  private final String node;
  private final int maxWaiting;
  private final Intake events;
  private final Intake alarms;
  private final Counter published;
  private final Counter dropped;

  /** Events come from threads that must not enter a shard, such as that of the catalog. */
  private final ExecutorService thread = DaemonThreads.onDemand("quorate-events", 1);

  /** A permit for each event that may still wait. */
  private final Semaphore room;

  private final long startSeconds = System.currentTimeMillis() / 1_000;
  private final AtomicLong lastId = new AtomicLong();

  private EventExchange(
      Broker broker, SettingValues settings, String node, MeterRegistry registry) {
    this.broker = broker;
    this.vhost = settings.get(MonitoringSettings.EVENTS_VHOST);
    this.node = node;
    this.events = new Intake(broker, settings, vhost, Purpose.EVENT);
    this.alarms = new Intake(broker, settings, vhost, Purpose.ALARM);
    this.maxWaiting = settings.get(MonitoringSettings.EVENTS_MAX_WAITING);
    this.room = new Semaphore(maxWaiting);
    this.published = registry.counter("quorate.events", "outcome", "published");
    this.dropped = registry.counter("quorate.events", "outcome", "dropped");
  }

  /**
   * Null unless {@code events.vhost} is set.
   *
   * @param node its name in RabbitMQ's form
   */
  public static @Nullable EventExchange start(
      Broker broker, SettingValues settings, String node, MeterRegistry registry) {
    if (settings.get(MonitoringSettings.EVENTS_VHOST).isEmpty()) {
      return null;
    }
    EventExchange events = new EventExchange(broker, settings, node, registry);
    broker.observe(events);
    return events;
  }

  /** For a node that is ready: a mistake in the setting would only show as silence. */
  public void warnIfMissing() {
    if (broker.catalog().exchange(vhost, EXCHANGE) == null) {
      LOG.warn("no events until vhost '{}' exists", vhost);
    }
  }

  @Override
  public String vhost() {
    return vhost;
  }

  public String node() {
    return node;
  }

  /** Stands for a connection or a channel in all its events, as the id of RabbitMQ's process. */
  public String newPid() {
    return String.format(Locale.ROOT, "<%s.%d.%d.0>", node, startSeconds, lastId.incrementAndGet());
  }

  /** Without a binding no event is built. */
  private boolean isWanted() {
    return broker.catalog().hasBindings(vhost, EXCHANGE);
  }

  @Override
  public void onChanged(@Nullable String user, List<Change> changes) {
    if (!changes.isEmpty() && isWanted()) {
      changes.forEach(new DefinitionEvents(broker.catalog(), user, this::enqueue)::translate);
    }
  }

  @Override
  public void onAlarm(String resource, boolean isOn) {
    add(
        () ->
            BrokerEvent.of(isOn ? "alarm.set" : "alarm.cleared")
                .with("source", resource)
                .with("node", node));
  }

  public void add(Supplier<BrokerEvent> event) {
    if (isWanted()) {
      enqueue(event.get());
    }
  }

  private void enqueue(BrokerEvent event) {
    if (!room.tryAcquire()) {
      dropped.increment();
      return;
    }
    // now, since only the encoded event has a bounded size
    Message message = event.toMessage(System.currentTimeMillis());
    thread.execute(() -> publish(message));
  }

  /** The thread waits for the catalog, so that the events keep their order. */
  private void publish(Message message) {
    try {
      publish(CurrentCatalog.await(broker).get(), message);
    } catch (ExecutionException noLeader) {
      onAnswered(Outcome.REJECTED);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  private void publish(CurrentCatalog current, Message message) {
    Intake intake = message.getRoutingKey().startsWith("alarm.") ? alarms : events;
    Intake.Admitted event = intake.routeEvent(current, message);
    if (!event.queues().isEmpty() && intake.isBlocked(event.queues())) {
      onAnswered(Outcome.REJECTED);
    } else {
      intake.send(event, this::onAnswered);
    }
  }

  private void onAnswered(Outcome outcome) {
    if (outcome != Outcome.UNROUTED) {
      (outcome == Outcome.ACCEPTED ? published : dropped).increment();
    }
    room.release();
  }

  @Override
  public void close() {
    try {
      if (!room.tryAcquire(maxWaiting, CLOSE_MS, TimeUnit.MILLISECONDS)) {
        LOG.warn("{} events may be lost: the node stops", maxWaiting - room.availablePermits());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    thread.shutdownNow();
  }
}
