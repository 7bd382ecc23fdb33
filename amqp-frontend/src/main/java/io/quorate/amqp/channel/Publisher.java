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
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.connection.InboundFlowControl;
import io.quorate.frontend.core.consuming.AckSender;
import io.quorate.frontend.core.metrics.DropReason;
import io.quorate.frontend.core.metrics.FrontendMetrics;
import io.quorate.frontend.core.publishing.Publishing;
import io.quorate.frontend.core.publishing.Transaction;
import io.quorate.frontend.core.routing.NeededRights;
import io.quorate.frontend.message.PublishedMessage;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a client publishes on a channel: assembles them for {@link Publishing} or the
 * transaction, returns unroutable ones, and confirms them.
 */
final class Publisher {

  private final Publishing publishing;
  private final FrontendMetrics metrics;
  private final InboundFlowControl flowControl;
  private final ChannelOutput output;
  private final MethodQueue methods;
  private final AckSender acks;
  private final Transaction transaction;
  private final Supplier<@Nullable String> replyQueue;
  private final ContentAssembler assembler;
  private final int maxBodyBytes;
  // null until confirm.select
  private @Nullable ConfirmTracker confirms;
  // of messages that are complete but not sent, held or returned yet
  private long waitingBytes;
  private int waitingCount;
  private boolean isClosed;

  Publisher(
      Connection connection,
      ChannelOutput output,
      MethodQueue methods,
      AckSender acks,
      Transaction transaction,
      DirectReplyTo directReplyTo) {
    FrontendContext context = connection.context();
    this.publishing = new Publishing(connection, output.number(), false);
    this.metrics = context.metrics();
    this.flowControl = connection.flowControl();
    this.output = output;
    this.methods = methods;
    this.acks = acks;
    this.transaction = transaction;
    this.replyQueue = directReplyTo::queueName;
    this.assembler = new ContentAssembler(flowControl::addUnfinishedBytes);
    this.maxBodyBytes = context.settings().size(AmqpSettings.MAX_MESSAGE);
  }

  // ---- frames

  void requireNoContentExpected() {
    assembler.requireNoContentExpected();
  }

  void onPublish(BasicPublish publish) {
    assembler.begin(publish);
    publishing.open();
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
            throw Refusals.messageTooLarge(header.bodySize(), maxBodyBytes);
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
      message.setReplyQueue(replyQueue);
      methods.submit(message.publish(), 0, () -> publish(message, false));
    }
  }

  // ---- to the broker

  private static void requireNotImmediate(BasicPublish publish) {
    if (publish.immediate()) {
      throw Errors.notImplemented("immediate=true");
    }
  }

  private void publish(PublishedMessage published, boolean isRefreshed) {
    requireNotImmediate(published.publish());
    List<QueueRef> queues = publishing.route(published, isRefreshed);
    if (queues == null) {
      published.forgetDecoded();
      methods.await(publishing.refresh(), done -> publish(published, true));
      return;
    }
    boolean mandatory = published.publish().mandatory();
    long sizeBytes = published.sizeBytes();
    PublishOptions options = publishing.options(published);
    Message message = published.toStored(options);
    waitingBytes -= sizeBytes;
    waitingCount--;
    if (transaction.isSelected()) {
      // not in flight: the connection has to be read until the commit
      flowControl.onPublishAnswered(sizeBytes);
      transaction.hold(
          new Transaction.HeldMessage(
              message, options, mandatory, sizeBytes, queues, NeededRights.of(published)));
    } else {
      if (options.keys() != null) {
        acks.flush(false); // it is no duplicate of a message that the client has just acked
      }
      ConfirmTracker tracker = confirms;
      long sequence = tracker == null ? 0 : tracker.begin();
      InFlight answer = new InFlight(message, queues, mandatory, sizeBytes, sequence);
      publishing.send(message, options, queues, sequence > 0, answer);
    }
  }

  /** Messages without a queue are returned now. */
  CompletableFuture<Void> commit() {
    return publishing.commit(
        transaction, false, held -> returnOrDrop(held.message(), held.mandatory()));
  }

  private void returnOrDrop(Message message, boolean mandatory) {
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
    flowControl.onReturned(MessageSize.payload(message));
  }

  private final class InFlight extends Publishing.InFlight {
    private final Message message;
    private final List<QueueRef> queues;
    private final boolean mandatory;
    private final long sizeBytes;
    // 0: the client wants no confirm
    private final long sequence;

    InFlight(
        Message message, List<QueueRef> queues, boolean mandatory, long sizeBytes, long sequence) {
      super(Publisher.this.publishing);
      this.message = message;
      this.queues = queues;
      this.mandatory = mandatory;
      this.sizeBytes = sizeBytes;
      this.sequence = sequence;
    }

    @Override
    protected boolean isReturned() {
      return mandatory;
    }

    @Override
    protected void onUnroutable() {
      flowControl.onPublishAnswered(sizeBytes);
      returnOrDrop(message, mandatory);
      complete(true);
    }

    @Override
    protected void onAnswered(Outcome result) {
      flowControl.onPublishAnswered(sizeBytes);
      if (result == Outcome.UNROUTED) {
        returnOrDrop(message, mandatory);
      } else if (result == Outcome.REJECTED && sequence == 0) {
        metrics.dropped(DropReason.QUEUE_REFUSED);
        failIfOverQuota();
      }
      complete(result == Outcome.ACCEPTED || (result == Outcome.UNROUTED && !needsNack()));
    }

    /**
     * Without a return, only a nack tells the client that a replicated queue was deleted. Any other
     * queue may end with its messages, as subscribers and callers come and go.
     */
    private boolean needsNack() {
      return !mandatory && queues.stream().anyMatch(QueueRef::replicated);
    }

    /** Unlike a length limit, a quota is not the application's choice: it has to learn of it. */
    private void failIfOverQuota() {
      String refusal = isClosed ? null : publishing.quotaRefusal(queues);
      if (refusal != null) {
        BasicPublish publish =
            new BasicPublish(message.getExchange(), message.getRoutingKey(), mandatory, false);
        methods.submit(
            publish,
            0,
            () -> {
              throw new RefusedException(RefusedException.Reason.PRECONDITION_FAILED, refusal);
            });
        output.requestFlush();
      }
    }

    void complete(boolean isAccepted) {
      ConfirmTracker tracker = confirms;
      if (sequence > 0 && tracker != null && !isClosed) {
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
          // The last field means nothing to a publisher; RabbitMQ sets it.
          output.write(new BasicNack(sequence, false, true));
        }
      };

  /** The channel is closed: drops incomplete messages, and confirms nothing more. */
  void close() {
    publishing.close();
    isClosed = true;
    assembler.reset();
    flowControl.onPublishAnswered(waitingBytes);
    waitingBytes = 0;
    // A client that misses a confirm, or the reply to a commit, knows what to publish again.
    if (confirms == null && !transaction.isSelected()) {
      metrics.dropped(DropReason.PUBLISH_FAILED, waitingCount);
    }
    waitingCount = 0;
  }
}
