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
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.connection.InboundFlowControl;
import io.quorate.frontend.core.consuming.AckSender;
import io.quorate.frontend.core.metrics.DropReason;
import io.quorate.frontend.core.metrics.FrontendMetrics;
import io.quorate.frontend.core.publishing.IncomingBody;
import io.quorate.frontend.core.publishing.Publishing;
import io.quorate.frontend.core.publishing.Transaction;
import io.quorate.frontend.core.routing.NeededRights;
import io.quorate.frontend.message.PublishedMessage;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.BodyUpload;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a client publishes on a channel: assembles them for {@link Publishing} or the
 * transaction, returns unroutable ones, and confirms them.
 */
final class Publisher {

  private final Connection connection;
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
  // the large bodies whose messages the broker has not got yet
  private final List<IncomingBody> incoming = new ArrayList<>(0);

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
    this.connection = connection;
    this.publishing = new Publishing(connection, output.number(), false);
    this.metrics = context.metrics();
    this.flowControl = connection.flowControl();
    this.output = output;
    this.methods = methods;
    this.acks = acks;
    this.transaction = transaction;
    this.replyQueue = directReplyTo::queueName;
    this.assembler = new ContentAssembler(flowControl::addUnfinishedBytes);
    this.maxBodyBytes = connection.maxBodyBytes();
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
            throw Refusals.messageTooLarge(
                header.bodySize(), maxBodyBytes, connection.vhostDefinition());
          });
    } else if (header.bodySize() > LargeBodies.MAX_INLINE_BYTES) {
      PublishedMessage message =
          new PublishedMessage(assembler.requirePublish(), header, ByteString.EMPTY);
      IncomingBody body = new IncomingBody(connection, (int) header.bodySize());
      incoming.add(body);
      assembler.passBody(header, body::add);
      submit(message, body);
    } else {
      submit(assembler.onHeader(header), null);
    }
  }

  void onContentBody(ByteString part) {
    submit(assembler.onBody(part), null);
  }

  /**
   * @param body null unless it is large, and so no part of the message
   */
  private void submit(@Nullable PublishedMessage message, @Nullable IncomingBody body) {
    if (message != null) {
      long sizeBytes = message.sizeBytes();
      flowControl.onPublish(sizeBytes);
      waitingBytes += sizeBytes;
      waitingCount++;
      message.setReplyQueue(replyQueue);
      methods.submit(message.publish(), 0, () -> publish(message, body, false));
    }
  }

  // ---- to the broker

  private static void requireNotImmediate(BasicPublish publish) {
    if (publish.immediate()) {
      throw Errors.notImplemented("immediate=true");
    }
  }

  private void publish(
      PublishedMessage published, @Nullable IncomingBody body, boolean isRefreshed) {
    requireNotImmediate(published.publish());
    List<QueueRef> queues = publishing.route(published, isRefreshed);
    if (queues == null) {
      published.forgetDecoded();
      methods.await(publishing.refresh(), done -> publish(published, body, true));
      return;
    }
    boolean mandatory = published.publish().mandatory();
    long sizeBytes = published.sizeBytes();
    PublishOptions options = publishing.options(published);
    Message message = published.toStored(options);
    if (body != null) {
      publishWhenStored(published, message, body, options, queues);
      return;
    }
    waitingBytes -= sizeBytes;
    waitingCount--;
    if (transaction.isSelected()) {
      // not in flight: the connection has to be read until the commit
      flowControl.onPublishAnswered(sizeBytes);
      transaction.hold(
          new Transaction.HeldMessage(
              message, options, mandatory, sizeBytes, queues, NeededRights.of(published)));
    } else {
      InFlight answer = new InFlight(message, queues, mandatory, sizeBytes, null);
      answer.isAwaited = answer.sequence > 0 || published.isPersistent();
      send(answer, options);
    }
  }

  private void send(InFlight answer, PublishOptions options) {
    if (options.keys() != null) {
      acks.flush(false); // it is no duplicate of a message that the client has just acked
    }
    publishing.send(answer.message, options, answer.queues, answer.sequence > 0, answer);
  }

  /** The later methods of the channel wait until the message is sent, so none overtakes it. */
  private void publishWhenStored(
      PublishedMessage published,
      Message bare,
      IncomingBody body,
      PublishOptions options,
      List<QueueRef> queues) {
    if (transaction.isSelected()) {
      throw LargeBodies.tooLargeFor("a transaction", body.bytes());
    }
    boolean mandatory = published.publish().mandatory();
    long sizeBytes = published.sizeBytes();
    // The connection is read until the body has come, so the properties must not hold it back.
    flowControl.onPublishAnswered(sizeBytes);
    waitingBytes -= sizeBytes;
    methods.awaitOutcome(
        body.begin(bare, queues),
        (upload, error) -> {
          if (upload == null
              && !RefusedException.is(error, RefusedException.Reason.PRECONDITION_FAILED)) {
            throw Refusals.shuttingDown();
          }
          incoming.remove(body);
          waitingCount--;
          if (upload == null) {
            body.close();
            new InFlight(bare, queues, mandatory, 0, null).onAnswered(Outcome.REJECTED);
          } else {
            body.onPublished();
            send(new InFlight(upload.attachTo(bare), queues, mandatory, 0, upload), options);
          }
        },
        late -> {});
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
    BasicReturn method =
        new BasicReturn(
            ReplyCode.NO_ROUTE.code(),
            ReplyCode.NO_ROUTE.name(),
            message.getExchange(),
            message.getRoutingKey());
    long bytes = MessageSize.payload(message);
    if (output.isDirect(message)) {
      output.writeContent(method, message.getProperties(), message.getBody());
      flowControl.onReturned(bytes);
    } else { // a publisher that does not read its returns is stopped after a few
      flowControl.onMethodQueued((int) bytes);
      output.writeInTurn(
          method,
          message.getProperties(),
          message,
          () -> {},
          () -> flowControl.onMethodDequeued((int) bytes));
    }
  }

  private final class InFlight extends Publishing.InFlight {
    private final Message message;
    private final List<QueueRef> queues;
    private final boolean mandatory;
    private final long sizeBytes;
    // 0: the client wants no confirm
    private final long sequence;
    private boolean isAwaited = true;

    // holds a large body until the queues have its message, or until that is returned
    private final @Nullable BodyUpload upload;

    InFlight(
        Message message,
        List<QueueRef> queues,
        boolean mandatory,
        long sizeBytes,
        @Nullable BodyUpload upload) {
      super(Publisher.this.publishing);
      this.message = message;
      this.queues = queues;
      this.mandatory = mandatory;
      this.sizeBytes = sizeBytes;
      this.upload = upload;
      this.sequence = confirms == null ? 0 : confirms.begin();
    }

    @Override
    public boolean isAwaited() {
      return isAwaited;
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
      if (upload != null && isAccepted && mandatory) {
        output.whenDone(upload::close);
      } else if (upload != null) {
        upload.close();
      }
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
    incoming.forEach(IncomingBody::close);
    incoming.clear();
    flowControl.onPublishAnswered(waitingBytes);
    waitingBytes = 0;
    // A client that misses a confirm, or the reply to a commit, knows what to publish again.
    if (confirms == null && !transaction.isSelected()) {
      metrics.dropped(DropReason.PUBLISH_FAILED, waitingCount);
    }
    waitingCount = 0;
  }
}
