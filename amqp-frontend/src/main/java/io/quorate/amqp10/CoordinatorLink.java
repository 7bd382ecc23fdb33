package io.quorate.amqp10;

import com.google.protobuf.ByteString;
import io.quorate.amqp10.protocol.Attach;
import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.DeliveryState;
import io.quorate.amqp10.protocol.Disposition;
import io.quorate.amqp10.protocol.EndpointError;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.amqp10.protocol.TransactionRequest;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.consuming.AckBatch;
import io.quorate.frontend.core.metrics.DropReason;
import io.quorate.frontend.core.publishing.Publishing;
import io.quorate.frontend.core.publishing.Transaction;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Feedbacks;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Begins, commits and rolls back transactions of its session (specification 4). They end with this
 * link. The deliveries of a transaction that is rolled back return to their queues.
 */
final class CoordinatorLink extends CommandLink {

  private static final List<String> CAPABILITIES =
      List.of("amqp:local-transactions", "amqp:multi-txns-per-ssn");

  private static final int CREDIT = 256;

  /** Memory of an open transaction. */
  private static final long TRANSACTION_BYTES = 512;

  private final FrontendContext context;
  private final Map<ByteString, OpenTransaction> transactions = new LinkedHashMap<>();
  private final Publishing publishing;
  private int lastId;

  CoordinatorLink(Session session, Attach attach) {
    super(session, attach, CREDIT);
    this.context = session.connection().context();
    this.publishing = new Publishing(session.connection(), session.channel(), true);
  }

  @Override
  void open() {
    attached(
        attach.source(), Terminus.coordinator(CAPABILITIES), attach.senderSettleMode(), maxBytes());
    writeFlow();
  }

  /** Null if this link has no such transaction, or has discharged it. */
  @Nullable OpenTransaction find(ByteString id) {
    OpenTransaction found = transactions.get(id);
    return found == null || found.isDischarged() ? null : found;
  }

  /** The transactions that are not discharged yet, or not committed. */
  List<OpenTransaction> transactions() {
    return List.copyOf(transactions.values());
  }

  @Override
  void onCommand(Amqp10Message command, long deliveryId) {
    TransactionRequest request = TransactionRequest.read(command.body().asReadOnlyByteBuffer());
    ByteString id = request.transactionId();
    if (id == null) {
      answer(deliveryId, new DeliveryState.Declared(begin()));
      return;
    }
    OpenTransaction open = find(id);
    if (open == null) {
      reject(deliveryId, unknown(id).error());
    } else if (request.isRollback()) {
      open.discharge(
          () -> {
            rollBack(open);
            answer(deliveryId, new DeliveryState.Accepted());
          });
    } else {
      open.discharge(() -> commit(open, deliveryId));
    }
  }

  static EndpointException unknown(ByteString id) {
    return EndpointException.link(
        Condition.UNKNOWN_TRANSACTION,
        "no transaction 0x%s is open in this session",
        HexFormat.of().formatHex(id.toByteArray()));
  }

  private void answer(long deliveryId, DeliveryState state) {
    session.write(new Disposition(true, deliveryId, deliveryId, true, state));
    onAnswered();
  }

  /** Specification 4.2: a client that does not know this outcome is told by the link's end. */
  private void reject(long deliveryId, EndpointError error) {
    if (mayReject()) {
      answer(deliveryId, new DeliveryState.Rejected(error));
    } else {
      fail(error);
    }
  }

  private ByteString begin() {
    session.connection().flowControl().addTransactionBytes(TRANSACTION_BYTES);
    ByteBuffer octets = ByteBuffer.allocate(Long.BYTES).putInt((int) handle()).putInt(++lastId);
    ByteString id = ByteString.copyFrom(octets.flip()); // unique in the session
    transactions.put(
        id, new OpenTransaction(id, new Transaction(session.connection().flowControl())));
    return id;
  }

  private void remove(OpenTransaction open) {
    open.end();
    session.outcomes().endSuspensions();
    if (transactions.remove(open.id(), open)) {
      session.connection().flowControl().addTransactionBytes(-TRANSACTION_BYTES);
    }
  }

  private void rollBack(OpenTransaction open) {
    remove(open);
    open.held().takeMessages();
    for (Transaction.HeldAck ack : open.held().takeAcks()) {
      // JMS tells by the failures whether a message is redelivered
      session.acks().add(AckBatch.Kind.REQUEUE, ack.batch(), ack.position(), Feedbacks.FAILED);
    }
    session.requestFlush();
  }

  // ---- commit

  private void commit(OpenTransaction open, long deliveryId) {
    String failure = open.failure();
    if (failure != null) {
      refuse(open, deliveryId, failure);
      return;
    }
    CompletableFuture<Void> committed;
    try {
      committed =
          publishing.commit(
              open.held(), true, held -> context.metrics().dropped(DropReason.UNROUTABLE));
    } catch (RefusedException e) {
      if (e.reason() != RefusedException.Reason.ACCESS_REFUSED) {
        throw e;
      }
      refuse(open, deliveryId, String.valueOf(e.getMessage()));
      return;
    }
    session
        .events()
        .post(committed, (done, error) -> run(() -> onCommitted(open, deliveryId, error)));
  }

  private void refuse(OpenTransaction open, long deliveryId, String why) {
    rollBack(open);
    reject(deliveryId, EndpointError.of(Condition.TRANSACTION_ROLLBACK, why));
  }

  private void onCommitted(OpenTransaction open, long deliveryId, @Nullable Throwable error) {
    if (error == null) {
      remove(open);
      context.metrics().acked(open.held().takeAcks().size());
      answer(deliveryId, new DeliveryState.Accepted());
      session.requestFlush(); // there is room for deliveries
    } else if (RefusedException.is(error, RefusedException.Reason.PRECONDITION_FAILED)) {
      refuse(open, deliveryId, String.valueOf(RefusedException.cause(error).getMessage()));
    } else {
      // it may have had an effect: the client must not take it for rolled back
      session.connection().onFailure(Refusals.of(error));
    }
  }

  // ---- the end

  /** A commit on its way may still have an effect: then the requeues have none. */
  @Override
  CompletableFuture<?> release() {
    transactions().forEach(this::rollBack);
    return super.release();
  }
}
