package io.quorate.frontend.core.events;

import io.micrometer.core.instrument.MeterRegistry;
import io.quorate.frontend.core.MonitoringSettings;
import io.quorate.frontend.core.routing.Purpose;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.BrokerObserver;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import java.util.Locale;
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

  private final Broker broker;
  private final String vhost;
  private final String node;
  private final NoticePublisher publisher;
  private final long startSeconds = System.currentTimeMillis() / 1_000;
  private final AtomicLong lastId = new AtomicLong();

  private EventExchange(
      Broker broker, SettingValues settings, String node, MeterRegistry registry) {
    this.broker = broker;
    this.vhost = settings.get(MonitoringSettings.EVENTS_VHOST);
    this.node = node;
    this.publisher = new NoticePublisher(broker, settings, "events", registry);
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
    publisher.add(
        vhost,
        event.isAlarm() ? Purpose.ALARM : Purpose.EVENT,
        () -> event.toMessage(System.currentTimeMillis()));
  }

  @Override
  public void close() {
    publisher.close();
  }
}
