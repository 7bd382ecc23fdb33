package io.quorate.stomp;

import io.quorate.frontend.core.metrics.DropReason;
import io.quorate.frontend.core.publishing.Publishing;
import io.quorate.frontend.core.publishing.Transaction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;

/**
 * The open transactions of a connection, by their names. All that they hold counts against {@code
 * amqp.transaction-bytes}.
 */
final class Transactions {

  static final String HEADER = "transaction";

  private static final int OVERHEAD_BYTES = 256;

  /**
   * @param receipts of its messages, which are due when those are confirmed: after the commit
   */
  private record Open(Transaction held, List<String> receipts) {}

  private final StompConnection connection;
  private final Publishing publishing;
  private final Deliveries deliveries;
  private final Map<String, Open> open = new HashMap<>();

  Transactions(StompConnection connection, Publishing publishing, Deliveries deliveries) {
    this.connection = connection;
    this.publishing = publishing;
    this.deliveries = deliveries;
  }

  int count(ToIntFunction<Transaction> what) {
    return open.values().stream().map(Open::held).mapToInt(what).sum();
  }

  void begin(Frame frame) {
    String name = name(frame);
    if (open.containsKey(name)) {
      throw StompException.of("Bad transaction", "Transaction \"%s\" has begun already\n", name);
    }
    connection.flowControl().addTransactionBytes(bytes(name));
    open.put(name, new Open(new Transaction(connection.flowControl()), new ArrayList<>()));
    connection.finish(frame);
  }

  /** Whether a frame is a part of an open transaction. */
  boolean has(Frame frame) {
    return !frame.command().equals("BEGIN") && open.containsKey(frame.header(HEADER));
  }

  /** The transaction that a frame names. */
  Transaction of(Frame frame) {
    return find(frame).held();
  }

  void hold(Frame send, Transaction.HeldMessage message) {
    Open transaction = find(send);
    transaction.held().hold(message);
    String receipt = send.header(StompConnection.RECEIPT);
    if (receipt != null) {
      transaction.receipts().add(receipt);
      connection.flowControl().addTransactionBytes(bytes(receipt));
    }
  }

  void commit(Frame frame) {
    Open transaction = find(frame);
    deliveries.sendAcks();
    connection.await(
        publishing
            .commit(
                transaction.held(),
                false,
                unroutable -> connection.context().metrics().dropped(DropReason.UNROUTABLE))
            .thenApply(done -> true),
        done -> {
          transaction.held().takeAcks().forEach(deliveries::onCommitted);
          transaction.receipts().forEach(connection.receipts()::send);
          end(name(frame), transaction);
          connection.finish(frame);
        });
  }

  void abort(Frame frame) {
    end(name(frame), find(frame));
    connection.finish(frame);
  }

  void abortAll() {
    Map.copyOf(open).forEach(this::end);
  }

  private void end(String name, Open transaction) {
    open.remove(name);
    transaction.held().takeMessages();
    deliveries.restore(transaction.held().takeAcks());
    long receipts = transaction.receipts().stream().mapToLong(Transactions::bytes).sum();
    connection.flowControl().addTransactionBytes(-bytes(name) - receipts);
  }

  private static long bytes(String text) {
    return OVERHEAD_BYTES + (long) Character.BYTES * text.length();
  }

  private Open find(Frame frame) {
    Open found = open.get(name(frame));
    if (found == null) {
      throw StompException.of(
          "Bad transaction", "Invalid transaction identifier: \"%s\"\n", name(frame));
    }
    return found;
  }

  private static String name(Frame frame) {
    String name = frame.header(HEADER);
    if (name == null) {
      throw StompException.of(
          "Missing transaction", "\"%s\" must include a 'transaction' header\n", frame.command());
    }
    return name;
  }
}
