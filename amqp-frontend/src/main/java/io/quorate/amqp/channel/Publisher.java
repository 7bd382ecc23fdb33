package io.quorate.amqp.channel;

import com.google.protobuf.ByteString;
import io.quorate.amqp.Errors;
import io.quorate.amqp.connection.Connection;
import io.quorate.amqp.protocol.ContentHeader;
import io.quorate.amqp.protocol.ReplyCode;
import io.quorate.amqp.protocol.method.BasicAck;
import io.quorate.amqp.protocol.method.BasicNack;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.amqp.protocol.method.BasicReturn;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.DropReason;
import io.quorate.frontend.core.EventQueue;
import io.quorate.frontend.core.FrontendContext;
import io.quorate.frontend.core.FrontendMetrics;
import io.quorate.frontend.core.InboundFlowControl;
import io.quorate.frontend.core.Router;
import io.quorate.frontend.core.Transaction;
import io.quorate.frontend.message.PublishedMessage;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.Commit;
import io.quorate.raftqueue.api.Completion;
import io.quorate.raftqueue.api.Outcome;
import io.quorate.raftqueue.api.PublishOptions;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.RefusedException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the messages of a channel: checks and routes them, sends them to the broker or to the
 * transaction, returns unroutable ones, and confirms them.
 */
final class Publisher {

  private final Connection connection;
  private final FrontendContext context;
  private final Broker broker;
  private final FrontendMetrics metrics;
  private final InboundFlowControl flowControl;
  private final ChannelOutput output;
  private final MethodQueue methods;
  private final Transaction transaction;
  private final DirectReplyTo directReplyTo;
  private final Router router;
  private final ContentAssembler assembler;
  private final int maxBodyBytes;
  // null until confirm.select
  private @Nullable ConfirmTracker confirms;
  // of messages that are complete but not sent, held or returned yet
  private long waitingBytes;
  private int waitingCount;
  private boolean hasPublished;
  private boolean isClosed;

  Publisher(
      Connection connection,
      ChannelOutput output,
      MethodQueue methods,
      Transaction transaction,
      DirectReplyTo directReplyTo) {
    this.connection = connection;
    this.context = connection.context();
    this.broker = context.broker();
    this.metrics = context.metrics();
    this.flowControl = connection.flowControl();
    this.output = output;
    this.methods = methods;
    this.transaction = transaction;
    this.directReplyTo = directReplyTo;
    this.router = new Router(context);
    this.assembler = new ContentAssembler(flowControl::addUnfinishedBytes);
    this.maxBodyBytes = context.settings().size(AmqpSettings.MAX_MESSAGE);
  }

  // ---- frames

  void requireNoContentExpected() {
    assembler.requireNoContentExpected();
  }

  void onPublish(BasicPublish publish) {
    assembler.begin(publish);
    if (!hasPublished) {
      hasPublished = true;
      metrics.publisherStarted();
    }
  }

  void onContentHeader(ByteBuffer payload) {
    assembler.requireHeaderExpected();
    ContentHeader header = ContentHeader.read(payload);
    if (header.bodySize() > maxBodyBytes) {
      BasicPublish publish = assembler.discardBody(header);
      waitingCount++;
      methods.submit(
          publish,
          0,
          () -> {
            requireNotImmediate(publish);
            throw Errors.messageTooLarge(header.bodySize(), maxBodyBytes);
          });
    } else {
      submit(assembler.onHeader(header));
    }
  }

  void onContentBody(ByteString part) {
    submit(assembler.onBody(part));
  }

  private void submit(@Nullable PublishedMessage message) {
    if (message != null) {
      long sizeBytes = message.sizeBytes();
      flowControl.onPublish(sizeBytes);
      waitingBytes += sizeBytes;
      waitingCount++;
      methods.submit(message.publish(), 0, () -> publish(message));
    }
  }

  // ---- checks and routing, in RabbitMQ's order: exchange, direct reply-to, user, CC and BCC

  private void publish(PublishedMessage message) {
    requireNotImmediate(message.publish());
    String exchange = message.publish().exchange();
    requireRights(exchange, message::routingKeys);
    if (router.hasExchange(connection.vhost(), exchange)) {
      checkAndRoute(message);
      return;
    }
    refreshCatalog(
        () -> {
          if (!router.hasExchange(connection.vhost(), exchange)) {
            throw Errors.noExchange(exchange, connection.vhost());
          }
          checkAndRoute(message);
        });
  }

  private void requireRights(String exchange, Supplier<List<String>> routingKeys) {
    try {
      connection.access().publish(exchange, routingKeys);
    } catch (RefusedException e) {
      throw Errors.fromBroker(e);
    }
  }

  private static void requireNotImmediate(BasicPublish publish) {
    if (publish.immediate()) {
      throw Errors.notImplemented("immediate=true");
    }
  }

  private void checkAndRoute(PublishedMessage message) {
    String replyTo = message.wantsDirectReply() ? directReplyTo.queueName() : null;
    message.checkProperties(connection.user(), connection.access().mayImpersonate());
    List<QueueRef> queues = route(message);
    if (queues != null && (!queues.isEmpty() || router.isEmptyRouteCertain())) {
      onRouted(message, replyTo, queues);
      return;
    }
    refreshCatalog(
        () -> {
          List<QueueRef> found = route(message);
          if (found == null) {
            throw Errors.noExchange(message.publish().exchange(), connection.vhost());
          }
          onRouted(message, replyTo, found);
        });
  }

  private void refreshCatalog(Runnable then) {
    methods.awaitDone(
        broker.refreshCatalog(),
        () -> {
          router.onRefreshed();
          then.run();
        });
  }

  /** The queues that a message goes to; null if the exchange does not exist. */
  private @Nullable List<QueueRef> route(PublishedMessage message) {
    BasicPublish publish = message.publish();
    List<String> keys = message.hasCopies() ? message.routingKeys() : List.of(publish.routingKey());
    return router.route(connection.vhost(), publish.exchange(), keys, message);
  }

  // ---- to the broker

  private void onRouted(
      PublishedMessage published, @Nullable String replyTo, List<QueueRef> queues) {
    BasicPublish publish = published.publish();
    long sizeBytes = published.sizeBytes();
    PublishOptions options =
        published.options(router.isDelaying(connection.vhost(), publish.exchange(), published));
    Message message = published.toStored(options, replyTo);
    waitingBytes -= sizeBytes;
    waitingCount--;
    if (transaction.isSelected()) {
      // not in flight: the connection has to be read until the commit
      flowControl.onPublishAnswered(sizeBytes);
      transaction.hold(
          new Transaction.HeldMessage(message, options, publish.mandatory(), sizeBytes, queues));
    } else {
      ConfirmTracker tracker = confirms;
      long sequence = tracker == null ? 0 : tracker.begin();
      send(queues, new InFlight(message, options, publish.mandatory(), sizeBytes, sequence));
    }
  }

  /**
   * Commits the transaction. Messages without a queue are returned now. It holds its acks until the
   * caller takes them.
   */
  CompletableFuture<Void> commit() {
    List<Transaction.HeldMessage> messages = transaction.takeMessages();
    for (Transaction.HeldMessage held : messages) { // the right may have ended meanwhile
      requireRights(held.message().getExchange(), () -> List.of(held.message().getRoutingKey()));
    }
    List<Commit.Publish> routed = new ArrayList<>();
    long bytes = 0;
    for (Transaction.HeldMessage held : messages) {
      List<QueueRef> queues = router.existing(held.queues());
      metrics.published(held.message().getBody().size(), queues.size(), false);
      if (queues.isEmpty()) {
        onUnroutable(held.message(), held.mandatory());
      } else {
        routed.add(new Commit.Publish(held.message(), held.options(), queues));
        bytes += held.sizeBytes();
      }
    }
    if (!routed.isEmpty()) {
      flowControl.pauseIfBrokerIsFull();
    }
    long inFlight = bytes;
    long startNanos = context.nanoClock().getAsLong();
    flowControl.onPublish(inFlight);
    Commit commit = new Commit(routed, transaction.releases());
    CompletableFuture<Void> committed = broker.commit(commit);
    flowControl.charge(commit);
    connection
        .events()
        .post(
            committed,
            (done, error) -> {
              flowControl.onPublishAnswered(inFlight);
              if (!routed.isEmpty()) {
                metrics.publishAnswered(context.nanoClock().getAsLong() - startNanos);
              }
            });
    return committed;
  }

  private void send(List<QueueRef> queues, InFlight message) {
    metrics.published(message.message.getBody().size(), queues.size(), message.sequence > 0);
    if (queues.isEmpty()) {
      flowControl.onPublishAnswered(message.sizeBytes);
      onUnroutable(message.message, message.mandatory);
      message.complete(true);
    } else {
      flowControl.pauseIfBrokerIsFull();
      broker.publish(message.message, message.options, queues, message);
      flowControl.charge(message.message, queues);
    }
  }

  private void onUnroutable(Message message, boolean mandatory) {
    if (mandatory && !isClosed) {
      returnUnroutable(message);
      output.requestFlush();
    } else {
      metrics.dropped(DropReason.UNROUTABLE);
    }
  }

  private void returnUnroutable(Message message) {
    metrics.returned();
    output.writeContent(
        new BasicReturn(
            ReplyCode.NO_ROUTE.code(),
            ReplyCode.NO_ROUTE.name(),
            message.getExchange(),
            message.getRoutingKey()),
        message.getProperties(),
        message.getBody());
  }

  /** A message in flight to the broker, and the event of the broker's answer. */
  private final class InFlight extends EventQueue.Event implements Completion {
    private final Message message;
    private final PublishOptions options;
    private final boolean mandatory;
    private final long sizeBytes;
    private final long startNanos = context.nanoClock().getAsLong();
    // 0: the client wants no confirm
    private final long sequence;
    private volatile Outcome outcome = Outcome.UNKNOWN;

    InFlight(
        Message message, PublishOptions options, boolean mandatory, long sizeBytes, long sequence) {
      this.message = message;
      this.options = options;
      this.mandatory = mandatory;
      this.sizeBytes = sizeBytes;
      this.sequence = sequence;
    }

    @Override
    public void done(Outcome result) {
      outcome = result;
      connection.events().post(this);
    }

    @Override
    protected void handle() {
      flowControl.onPublishAnswered(sizeBytes);
      metrics.publishAnswered(context.nanoClock().getAsLong() - startNanos);
      if (outcome == Outcome.UNROUTED) {
        onUnroutable(message, mandatory);
      } else if (outcome == Outcome.REJECTED && sequence == 0) {
        metrics.dropped(DropReason.QUEUE_REFUSED);
      }
      if (isClosed || sequence == 0) {
        return;
      }
      switch (outcome) {
        case ACCEPTED -> complete(true);
        // A nack: without a return the client would not notice, and it can publish again.
        case UNROUTED -> complete(mandatory);
        case REJECTED -> complete(false);
        case UNKNOWN -> connection.close(Errors.shuttingDown());
      }
    }

    void complete(boolean isAccepted) {
      ConfirmTracker tracker = confirms;
      if (sequence > 0 && tracker != null) {
        tracker.onAnswered(sequence, isAccepted);
        output.requestFlush();
      }
    }
  }

  // ---- confirms

  boolean isConfirming() {
    return confirms != null;
  }

  /** Messages whose confirm the client waits for. */
  int unconfirmedCount() {
    ConfirmTracker tracker = confirms;
    return tracker == null ? 0 : (int) tracker.inFlight();
  }

  /** {@code confirm.select}. */
  void enableConfirms() {
    if (transaction.isSelected()) {
      throw Errors.transactionSelected();
    }
    if (confirms == null) {
      confirms = new ConfirmTracker();
    }
  }

  /** Writes the confirms gathered during a burst. */
  void flushConfirms() {
    ConfirmTracker tracker = confirms;
    if (tracker != null && tracker.hasOutput()) {
      tracker.flush(confirmOutput);
    }
  }

  private final ConfirmTracker.Output confirmOutput =
      new ConfirmTracker.Output() {
        @Override
        public void ack(long sequence, boolean multiple, int count) {
          metrics.confirmed(count);
          output.write(new BasicAck(sequence, multiple));
        }

        @Override
        public void nack(long sequence) {
          metrics.refused(1);
          output.write(new BasicNack(sequence, false, false));
        }
      };

  /** The channel is closed: drops incomplete messages, and confirms nothing more. */
  void close() {
    if (hasPublished && !isClosed) {
      metrics.publisherEnded();
    }
    isClosed = true;
    assembler.reset();
    flowControl.onPublishAnswered(waitingBytes);
    waitingBytes = 0;
    metrics.dropped(DropReason.PUBLISH_FAILED, waitingCount);
    waitingCount = 0;
  }
}
