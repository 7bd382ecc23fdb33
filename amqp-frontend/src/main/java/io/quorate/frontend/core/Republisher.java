package io.quorate.frontend.core;

import io.quorate.amqp.protocol.ContentHeader;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.frontend.message.AddedAnnotations;
import io.quorate.frontend.message.ArrivalTimes;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.message.PublishedMessage;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.Commit;
import io.quorate.raftqueue.api.PublishOptions;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.access.Access;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks and routes delivered messages as if a client published them again. A message keeps the
 * format of its protocol. Refusals are thrown; those for the message itself have the reason
 * PRECONDITION_FAILED. Not thread-safe.
 */
public final class Republisher {

  private final Broker broker;
  private final String vhost;
  private final Router router;
  private final ArrivalTimes arrivals;
  private final int maxBodyBytes;

  public Republisher(FrontendContext context, String vhost) {
    this.broker = context.broker();
    this.vhost = vhost;
    this.router = new Router(broker, context.settings(), vhost, context.nanoClock(), false);
    this.arrivals = MonitoringSettings.arrivalTimes(context.settings());
    this.maxBodyBytes = context.settings().size(AmqpSettings.MAX_MESSAGE);
  }

  /** Null and {@code isRefreshed} are as in {@link Router#route}. */
  public Commit.@Nullable Publish route(
      Access access,
      String user,
      Message message,
      String exchange,
      String key,
      boolean isRefreshed) {
    PublishedMessage published = published(message, exchange, key);
    List<QueueRef> queues = router.route(access, user, published, isRefreshed);
    return queues == null ? null : stored(message, published, router.options(published), queues);
  }

  /**
   * For one queue, whatever further keys the message has. The caller has seen it in the catalog.
   *
   * @param keepsRoute whether the message keeps its exchange and key; else it comes through the
   *     default exchange
   */
  public Commit.Publish toQueue(
      Access access, String user, Message message, String queue, boolean keepsRoute) {
    access.publish("");
    QueueDefinition found = broker.catalog().queue(vhost, queue);
    if (found == null) {
      throw RefusedException.noQueue(queue, vhost);
    }
    PublishedMessage published =
        keepsRoute
            ? published(message, message.getExchange(), message.getRoutingKey())
            : published(message, "", queue);
    published.validate();
    Router.requireSender(access, user, published);
    return stored(message, published, router.options(published), List.of(found.ref()));
  }

  private PublishedMessage published(Message message, String exchange, String key) {
    Message basic = BasicFormat.convert(message);
    if (basic.getBody().size() > maxBodyBytes) {
      throw Refusals.messageTooLarge(basic.getBody().size(), maxBodyBytes);
    }
    return new PublishedMessage(
        new BasicPublish(exchange, key, false, false),
        ContentHeader.of(basic.getBody().size(), basic.getProperties().toByteArray()),
        basic.getBody());
  }

  private Commit.Publish stored(
      Message message, PublishedMessage published, PublishOptions options, List<QueueRef> queues) {
    Message stored = published.toStored(options);
    if (message.getFormat() != Message.Format.AMQP_0_9_1) {
      Message own = AddedAnnotations.merge(message);
      stored =
          stored.toBuilder()
              .setFormat(own.getFormat())
              .setProperties(own.getProperties())
              .setBody(own.getBody())
              .build();
    }
    return new Commit.Publish(arrivals.stamp(stored), options, queues);
  }

  /** For the rates of the virtual host and the exchange. */
  public void count(Commit.Publish sent) {
    broker
        .messageCounts()
        .of(vhost)
        .onPublished(sent.message().getExchange(), sent.queues().size());
  }
}
