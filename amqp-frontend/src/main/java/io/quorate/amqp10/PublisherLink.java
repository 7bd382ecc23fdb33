package io.quorate.amqp10;

import com.google.protobuf.ByteString;
import io.quorate.amqp10.protocol.Attach;
import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.DeliveryState;
import io.quorate.amqp10.protocol.EndpointError;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.amqp10.protocol.Flow;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.amqp10.protocol.Transfer;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.connection.InboundFlowControl;
import io.quorate.frontend.core.metrics.DropReason;
import io.quorate.frontend.core.publishing.Publishing;
import io.quorate.frontend.core.publishing.Transaction;
import io.quorate.frontend.core.routing.NeededRights;
import io.quorate.frontend.core.socket.EventQueue;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.BodyUpload;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the messages that a client sends on a link, to its {@link PublishTarget}.
 *
 * <p>The link gets new credit while the broker accepts messages. The client's consumers on the same
 * connection go on meanwhile.
 */
final class PublisherLink extends Link {

  private static final long OVERHEAD_BYTES = 64;

  /** Of a message: what it needs beside its body is one frame for consumers of AMQP 0-9-1. */
  private final int maxSectionBytes;

  private final Broker broker;
  private final FrontendContext context;
  private final InboundFlowControl flowControl;
  private final EventQueue events;
  private final Publishing publishing;
  private final PublishTarget target;
  private final IncomingMessage incoming;
  private final int maxCredit;
  private final int maxMessageBytes;
  private final int maxInlineBytes;

  /** Messages that are not published yet. */
  private final ArrayDeque<Published> waiting = new ArrayDeque<>();

  /** The first one waits for the catalog, or until its large body is stored. */
  private boolean isWaiting;

  private int credit;
  private long deliveryCount;
  private boolean isCreditWithheld;

  /** Whether it has had messages of transactions. */
  private boolean isTransactional;

  /** Completes when all messages are published; null while the link is open. */
  private @Nullable CompletableFuture<Void> released;

  /**
   * A message of the client, until the broker has answered it.
   *
   * @param large null unless its body is large, and so no part of the message
   */
  private record Published(
      Amqp10Message message,
      long deliveryId,
      @Nullable ByteString deliveryTag,
      boolean isSettled,
      long sizeBytes,
      @Nullable OpenTransaction transaction,
      @Nullable LargeMessage large) {}

  PublisherLink(Session session, Attach attach) {
    super(session, attach);
    this.context = session.connection().context();
    this.broker = context.broker();
    this.flowControl = session.connection().flowControl();
    this.events = session.events();
    this.publishing = new Publishing(session.connection(), session.channel(), true);
    this.target = new PublishTarget(this, publishing);
    this.maxCredit = context.settings().get(AmqpSettings.LINK_CREDIT);
    this.maxMessageBytes = session.connection().maxBodyBytes();
    this.maxInlineBytes = AmqpSettings.maxInlineBytes(context.settings());
    this.maxSectionBytes = context.settings().size(AmqpSettings.FRAME_MAX);
    this.incoming = new IncomingMessage(session.connection(), maxMessageBytes, maxSectionBytes);
    this.deliveryCount = Math.max(0, attach.initialDeliveryCount());
  }

  // ---- attach

  @Override
  void open() {
    Terminus node = attach.target();
    if (node == null) {
      throw EndpointException.link(Condition.NOT_IMPLEMENTED, "a target is required");
    }
    target.open(node, this::open);
  }

  /** Clients compare the maximum with the whole message, so the sections need no room in it. */
  private void open(Terminus node) {
    attached(attach.source(), node, attach.senderSettleMode(), maxMessageBytes);
    if (isAttached()) {
      publishing.open();
      grant();
    }
  }

  // ---- credit

  @Override
  void onFlow(Flow flow) {
    if (flow.echo() && isAttached()) {
      session.write(session.flow(this, deliveryCount, credit, Flow.NONE, false));
    }
  }

  /** Renews the credit when half of it is used. */
  private void onMessage() {
    credit--;
    deliveryCount++;
    if (credit <= maxCredit / 2) {
      grant();
    }
  }

  private void grant() {
    if (!isAttached() || isCreditWithheld) {
      return;
    }
    if (broker.isWritable()) {
      credit = maxCredit;
      session.write(session.flow(this, deliveryCount, credit, Flow.NONE, false));
    } else {
      isCreditWithheld = true;
      context.metrics().blocked();
      broker.onWritable(
          () ->
              events.post(
                  () -> {
                    isCreditWithheld = false;
                    grant();
                  }));
    }
  }

  // ---- messages

  @Override
  void onTransfer(Transfer transfer, ByteBuffer payload) {
    if (!isAttached()) { // sent before the client knew of the detach
      OpenTransaction transaction = session.transaction(transfer.state());
      if (transaction != null) {
        transaction.fail();
      }
      if (!transfer.more() && !transfer.aborted() && !Boolean.FALSE.equals(transfer.settled())) {
        context.metrics().dropped(DropReason.PUBLISH_FAILED);
      }
      return;
    }
    isTransactional |= transfer.state() instanceof DeliveryState.Transactional;
    if (incoming.isBetweenMessages() && credit <= 0) {
      throw EndpointException.link(Condition.TRANSFER_LIMIT_EXCEEDED, "no credit is left");
    }
    if (transfer.aborted()) {
      incoming.reset();
      onMessage();
      return;
    }
    Published published;
    try {
      published = assemble(transfer, payload);
    } catch (EndpointException e) {
      context.metrics().dropped(DropReason.PUBLISH_FAILED);
      throw e;
    }
    if (published != null) {
      submit(published);
    }
  }

  /** Returns the message if this was its last part, or if its large body has begun. */
  private @Nullable Published assemble(Transfer transfer, ByteBuffer payload) {
    boolean wasLarge = incoming.large() != null;
    ByteString octets = incoming.add(transfer, payload);
    LargeMessage begun = wasLarge ? null : incoming.large();
    boolean isAnswered = !transfer.more() || begun != null;
    if (isAnswered
        && !incoming.isSettled()
        && transfer.receiverSettleMode() != Attach.RECEIVER_FIRST) {
      throw EndpointException.link(
          Condition.NOT_IMPLEMENTED, "rcv-settle-mode second is not supported");
    }
    if (!transfer.more()) {
      onMessage();
    }
    if (begun != null) {
      // The connection is read until the body has come, so the sections must not hold it back.
      return published(readSections(begun.sections), 0, begun);
    }
    return octets == null ? null : published(read(octets), OVERHEAD_BYTES + octets.size(), null);
  }

  private Published published(Amqp10Message message, long sizeBytes, @Nullable LargeMessage large) {
    return new Published(
        message,
        incoming.deliveryId(),
        incoming.deliveryTag(),
        incoming.isSettled(),
        sizeBytes,
        session.transaction(incoming.state()),
        large);
  }

  private Amqp10Message read(ByteString octets) {
    if (octets.isEmpty()) {
      throw EndpointException.link(Condition.DECODE_ERROR, "a message without any section");
    }
    Amqp10Message message = readSections(octets);
    if (message.exceeds(maxInlineBytes)) {
      throw incoming.bodyTooLarge();
    }
    return message;
  }

  private Amqp10Message readSections(ByteString octets) {
    try {
      return Amqp10Message.read(octets, maxSectionBytes);
    } catch (EndpointException e) {
      throw new EndpointException(EndpointException.Endpoint.LINK, e.error());
    }
  }

  private void submit(Published published) {
    flowControl.onPublish(published.sizeBytes());
    session.onPublishing();
    if (published.transaction() != null) {
      published.transaction().onArrived();
    }
    waiting.add(published);
    if (isWaiting) {
      published.message().forgetDecoded();
    }
    publishWaiting(false);
  }

  /**
   * @param isRefreshed whether the catalog was refreshed for the first message
   */
  private void publishWaiting(boolean isRefreshed) {
    boolean isCertain = isRefreshed;
    Published next;
    while (!isWaiting && (next = waiting.peek()) != null) {
      publish(next, isCertain);
      next.message().forgetDecoded();
      isCertain = false;
      if (!isWaiting) {
        waiting.poll();
      }
    }
    completeRelease();
  }

  /** Publishes a message, or waits until the catalog is certain to know its route. */
  private void publish(Published published, boolean isRefreshed) {
    if (published.large() != null && published.large().body.isAborted()) {
      answered(published);
      return;
    }
    EndpointError addressError = target.addressError(published.message());
    if (addressError != null) {
      onNoDestination(published, addressError);
      return;
    }
    List<QueueRef> queues;
    try {
      queues = target.route(published.message(), isRefreshed);
    } catch (RefusedException e) {
      if (e.reason() != RefusedException.Reason.NOT_FOUND) {
        throw e;
      }
      onNoDestination(published, Objects.requireNonNull(Failures.of(e)));
      return;
    }
    if (queues == null) {
      isWaiting = true;
      events.post(publishing.refresh(), (done, error) -> run(() -> onRefreshed(error)));
    } else {
      send(published, queues);
    }
  }

  private void onRefreshed(@Nullable Throwable error) {
    if (error != null) {
      throw Refusals.of(error);
    }
    isWaiting = false;
    publishWaiting(true);
  }

  /**
   * A link whose messages have targets of their own goes on, unless only its end can tell the
   * client (Using the AMQP Anonymous Terminus for Message Routing, 2.2.2). Of a transaction the
   * client learns at the commit.
   */
  private void onNoDestination(Published published, EndpointError error) {
    if (!target.isAnonymous()) {
      writeOutcome(published, new DeliveryState.Released()); // the client may send it elsewhere
      throw new EndpointException(EndpointException.Endpoint.LINK, error);
    }
    if (published.isSettled() ? published.transaction() != null : mayReject()) {
      reject(published, error);
      return;
    }
    ByteString tag = published.deliveryTag();
    throw new EndpointException(
        EndpointException.Endpoint.LINK,
        new EndpointError(
            error.condition(),
            error.description(),
            tag == null ? Map.of() : Map.of(new Symbol("delivery-tag"), tag)));
  }

  private void send(Published published, List<QueueRef> queues) {
    PublishOptions options = publishing.options(published.message());
    Message stored = published.message().toStored(options);
    OpenTransaction transaction = published.transaction();
    LargeMessage large = published.large();
    if (large != null) {
      sendWhenStored(published, large, stored, options, queues);
    } else if (transaction != null) {
      hold(published, transaction, stored, options, queues);
    } else {
      InFlight answer = new InFlight(published, queues, null);
      publishing.send(stored, options, queues, !published.isSettled(), answer);
    }
  }

  /** The later messages of the link wait until this one is sent, so none overtakes it. */
  private void sendWhenStored(
      Published published,
      LargeMessage large,
      Message bare,
      PublishOptions options,
      List<QueueRef> queues) {
    OpenTransaction transaction = published.transaction();
    if (transaction != null) {
      RefusedException refusal = LargeBodies.tooLargeFor("a transaction", large.body.bytes());
      transaction.fail(String.valueOf(refusal.getMessage())); // JMS shows only the commit's error
      throw refusal;
    }
    CompletableFuture<BodyUpload> stored = large.body.begin(bare, queues);
    isWaiting = true;
    events.post(
        stored,
        (upload, error) -> {
          if (waiting.poll() == null) {
            return; // the link has failed, and has dropped its messages
          }
          isWaiting = false;
          if (upload == null) {
            onNotStored(published, large, queues, error);
          } else {
            large.body.onPublished();
            InFlight answer = new InFlight(published, queues, upload);
            publishing.send(
                large.attach(upload, bare), options, queues, !published.isSettled(), answer);
          }
          run(() -> publishWaiting(false));
        });
  }

  private void onNotStored(
      Published published, LargeMessage large, List<QueueRef> queues, @Nullable Throwable error) {
    if (large.body.isAborted()) {
      answered(published);
    } else if (RefusedException.is(error, RefusedException.Reason.PRECONDITION_FAILED)) {
      reject(published, refusal(queues), DropReason.QUEUE_REFUSED);
    } else {
      answered(published);
      session.connection().shutDown();
    }
  }

  /** Adds a message to its transaction, which publishes it when it is committed. */
  private void hold(
      Published published,
      OpenTransaction transaction,
      Message stored,
      PublishOptions options,
      List<QueueRef> queues) {
    if (transaction.failure() != null) {
      reject(
          published,
          EndpointError.of(
              Condition.TRANSACTION_ROLLBACK, "the transaction can only be rolled back"));
    } else if (queues.isEmpty()) {
      settleUnrouted(published);
    } else {
      NeededRights rights = NeededRights.of(published.message());
      transaction
          .held()
          .hold(
              new Transaction.HeldMessage(
                  stored, options, false, published.sizeBytes(), queues, rights));
      settle(published, new DeliveryState.Accepted());
    }
  }

  private final class InFlight extends Publishing.InFlight {
    private final Published published;
    private final List<QueueRef> queues;

    /** Holds a large body until the queues have its message. */
    private final @Nullable BodyUpload upload;

    InFlight(Published published, List<QueueRef> queues, @Nullable BodyUpload upload) {
      super(PublisherLink.this.publishing);
      this.published = published;
      this.queues = queues;
      this.upload = upload;
    }

    @Override
    protected boolean isReturned() {
      return !published.isSettled() && !isTopic();
    }

    @Override
    protected void onAnswered(Outcome result) {
      if (upload != null) {
        upload.close();
      }
      switch (result) {
        case ACCEPTED -> settle(published, new DeliveryState.Accepted());
        case UNROUTED -> settleUnrouted(published);
        default -> reject(published, refusal(queues), DropReason.QUEUE_REFUSED);
      }
    }
  }

  private boolean isTopic() {
    Terminus node = attach.target();
    return node != null && node.hasCapability("topic");
  }

  /** No queue takes a message. To a publisher of a JMS topic that makes no difference. */
  private void settleUnrouted(Published published) {
    boolean isTopic = isTopic();
    if (published.isSettled() || isTopic) {
      context.metrics().dropped(DropReason.UNROUTABLE);
    } else {
      context.metrics().returned();
    }
    settle(published, isTopic ? new DeliveryState.Accepted() : new DeliveryState.Released());
    target.detachIfDeleted();
  }

  private EndpointError refusal(List<QueueRef> queues) {
    String ofQuota = publishing.quotaRefusal(queues);
    if (ofQuota != null) {
      return EndpointError.of(Condition.RESOURCE_LIMIT_EXCEEDED, ofQuota);
    }
    var queue = queues.size() == 1 ? broker.catalog().queue(queues.get(0).id()) : null;
    return queue == null
        ? EndpointError.of(Condition.RESOURCE_LIMIT_EXCEEDED, Outcome.WHY_REJECTED)
        : new EndpointError(
            Condition.RESOURCE_LIMIT_EXCEEDED.text(),
            "queue '" + queue.name() + "' exceeded maximum length",
            Map.of(new Symbol("queue"), queue.name(), new Symbol("reason"), new Symbol("maxlen")));
  }

  private void reject(Published published, EndpointError error) {
    reject(published, error, DropReason.PUBLISH_FAILED);
  }

  /** A client that has settled the message does not learn of the error. */
  private void reject(Published published, EndpointError error, DropReason reason) {
    context.metrics().refused(1);
    if (published.isSettled()) {
      context.metrics().dropped(reason);
    }
    if (published.transaction() != null) {
      published.transaction().fail();
    }
    settle(published, new DeliveryState.Rejected(error));
  }

  private void settle(Published published, DeliveryState state) {
    writeOutcome(published, state);
    answered(published);
  }

  private void writeOutcome(Published published, DeliveryState state) {
    OpenTransaction transaction = published.transaction();
    if (!published.isSettled() && isAttached()) {
      session.settle(
          published.deliveryId(),
          transaction == null ? state : new DeliveryState.Transactional(transaction.id(), state));
    }
  }

  private void answered(Published published) {
    if (published.large() != null) {
      published.large().body.close();
    }
    flowControl.onPublishAnswered(published.sizeBytes());
    session.onPublished();
    if (published.transaction() != null) {
      published.transaction().onHandled();
    }
  }

  // ---- the end

  /** Drops messages that are not published yet: the link has failed. */
  @Override
  void drop() {
    if (isTransactional) {
      session.failTransactions();
    }
    // The client still has the messages that it has not settled.
    int settled = (int) waiting.stream().filter(Published::isSettled).count();
    context.metrics().dropped(DropReason.PUBLISH_FAILED, settled);
    waiting.forEach(this::answered);
    waiting.clear();
    completeRelease();
  }

  /** The client may detach at once after its last message: that is published all the same. */
  @Override
  CompletableFuture<?> release() {
    CompletableFuture<Void> inProgress = released;
    if (inProgress != null) {
      return inProgress;
    }
    publishing.close();
    incoming.reset();
    CompletableFuture<Void> done = new CompletableFuture<>();
    released = done;
    completeRelease();
    return done.thenCompose(nothing -> target.release());
  }

  private void completeRelease() {
    CompletableFuture<Void> done = released;
    if (done != null && waiting.isEmpty()) {
      done.complete(null);
    }
  }
}
