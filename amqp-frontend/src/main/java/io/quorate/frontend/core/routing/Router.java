package io.quorate.frontend.core.routing;

import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.message.Publication;
import io.quorate.frontend.message.PublishHeaders;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.catalog.BoundedRouting;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.DelayHeader;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.RoutedQueues;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the messages of one publisher and finds their queues, for every protocol and for the admin
 * APIs. Not thread-safe.
 */
public final class Router {

  /** How long an empty route counts as certain after the catalog was refreshed. */
  private static final long EMPTY_ROUTE_NANOS = 500_000_000L;

  private final Broker broker;
  private final String vhost;
  private final LongSupplier nanoClock;
  private final boolean delaysEverywhere;
  private final boolean readsNumbers;
  private final boolean isOfPublisher;
  private long steps;
  private boolean wasRefreshed;
  private long refreshedNanos;

  /** An AMQP 1.0 link goes on after a missing exchange: not each message may cost a refresh. */
  private boolean wasExchangeMissing;

  public Router(Broker broker, SettingValues settings, String vhost, LongSupplier nanoClock) {
    this(broker, settings, vhost, nanoClock, true);
  }

  /**
   * @param isOfPublisher false for messages that a queue has stored: they are no requests, and
   *     nobody could correct their headers
   */
  Router(
      Broker broker,
      SettingValues settings,
      String vhost,
      LongSupplier nanoClock,
      boolean isOfPublisher) {
    this.isOfPublisher = isOfPublisher;
    this.delaysEverywhere = settings.get(AmqpSettings.DELAY_EVERYWHERE).equals("true");
    this.readsNumbers = settings.get(AmqpSettings.NUMBERED_MESSAGES).equals("true");
    this.broker = broker;
    this.vhost = vhost;
    this.nanoClock = nanoClock;
  }

  /**
   * The queues that a message goes to. Refuses it in RabbitMQ's order: rights, exchange, the rules
   * of its protocol, sender, further routing keys.
   *
   * @param isRefreshed whether the catalog was refreshed for this message
   * @return null if this node may not know the exchange or a binding yet. Then the caller refreshes
   *     the catalog and asks again
   */
  public @Nullable List<QueueRef> route(
      CurrentCatalog current,
      Access access,
      String user,
      Publication message,
      boolean isRefreshed) {
    access.publish(message.exchange(), message::routingKeys);
    List<QueueRef> queues = null;
    if (hasExchange(message.exchange())) {
      message.validate();
      requireSender(access, user, message);
      queues =
          current.route(
              vhost,
              message.routingExchange(),
              message.routingKeys(),
              new BoundedRouting(message, more -> steps += more));
    }
    if (isRefreshed) {
      refreshedNanos = nanoClock.getAsLong();
      wasRefreshed = true;
      wasExchangeMissing = queues == null;
    } else if (queues == null
        ? !wasExchangeMissing || !isEmptyRouteCertain()
        : queues.isEmpty() && !isEmptyRouteCertain()) {
      return null;
    }
    if (queues == null) {
      throw RefusedException.noExchange(message.routingExchange(), vhost);
    }
    if (cancelledKey(message) != null) {
      requireRightToCancel(access, queues);
    }
    return queues;
  }

  /** Null unless the message is a cancellation. One from a transit queue was stored there. */
  private @Nullable Object cancelledKey(Publication message) {
    Object key = isOfPublisher ? message.headers().get(KeyHeaders.CANCEL) : null;
    return key == null || PublishHeaders.isOfTransit(message.options()) ? null : key;
  }

  /** A cancellation deletes messages, which may be those of other users. */
  public void requireRightToCancel(Access access, List<QueueRef> queues) {
    access.readQueues(
        queues.stream()
            .map(queue -> broker.catalog().queue(queue.id()))
            .filter(Objects::nonNull)
            .map(QueueDefinition::name)
            .toList());
  }

  /** Whether an exchange that a client wants to publish to exists. Refuses an internal one. */
  public boolean hasExchange(String name) {
    if (name.isEmpty()) {
      return true;
    }
    ExchangeDefinition exchange = broker.catalog().exchange(vhost, name);
    if (exchange != null && exchange.internal()) {
      throw Refusals.refusal(
          RefusedException.Reason.ACCESS_REFUSED,
          "cannot publish to internal exchange '%s' in vhost '%s'",
          name,
          vhost);
    }
    return exchange != null;
  }

  static void requireSender(Access access, String user, Publication message) {
    requireSender(access, user, message.userId(), message.wrongUserReason());
  }

  static void requireSender(
      Access access, String user, @Nullable String sender, RefusedException.Reason reason) {
    if (sender != null && !sender.equals(user) && !access.mayImpersonate()) {
      throw Refusals.refusal(
          reason, "user_id property set to '%s' but authenticated user was '%s'", sender, user);
    }
  }

  public PublishOptions options(Publication message) {
    PublishOptions options = message.options();
    if (options.delayMs() == 0) {
      options = options.withDelay(delayAtExchange(message));
    } else if (!delaysEverywhere && !passesDelayingExchange(message)) {
      options = options.withDelay(0);
    }
    Object cancelled = cancelledKey(message);
    if (cancelled != null) {
      options = options.withKeys(KeyHeaders.cancellation(cancelled));
    } else if (!message.headers().isEmpty()) {
      options =
          options.withKeys(
              KeyHeaders.read(
                  broker.catalog(),
                  vhost,
                  message.routingExchange(),
                  message.routingKeys(),
                  new BoundedRouting(message, more -> steps += more)));
    }
    return readsNumbers || PublishHeaders.isOfTransit(options) ? options : options.withoutNumber();
  }

  /**
   * What a delaying exchange on the route of a message makes it wait. Refuses a publisher's delay
   * that is too long, because the message would otherwise arrive at once or vanish for years.
   */
  private long delayAtExchange(Publication message) {
    Object header = message.headers().get(DelayHeader.NAME);
    long delayMs = DelayHeader.millis(header);
    if (delayMs == 0 || !passesDelayingExchange(message)) {
      return 0;
    }
    if (isOfPublisher && DelayHeader.isTooLong(header)) {
      throw PublishHeaders.invalid(
          DelayHeader.NAME, "at most " + QueueArgument.MAX_MILLIS + " milliseconds (ten years)");
    }
    return delayMs;
  }

  private boolean passesDelayingExchange(Publication message) {
    return DelayHeader.passesDelayingExchange(
        broker.catalog(), vhost, message.routingExchange(), message.routingKeys(), message);
  }

  /** Those of the queues of a message that still exist when its transaction is committed. */
  public List<QueueRef> existing(List<QueueRef> queues) {
    Catalog catalog = broker.catalog();
    return RoutedQueues.filter(queues, queue -> catalog.queue(queue.id()) != null);
  }

  /** This node may not know a new queue or binding yet: the catalog is refreshed now and then. */
  private boolean isEmptyRouteCertain() {
    return wasRefreshed && nanoClock.getAsLong() - refreshedNanos < EMPTY_ROUTE_NANOS;
  }

  /** The steps of routing since the last call. */
  public long takeSteps() {
    long taken = steps;
    steps = 0;
    return taken;
  }
}
