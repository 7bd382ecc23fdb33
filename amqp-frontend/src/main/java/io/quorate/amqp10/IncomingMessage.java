package io.quorate.amqp10;

import com.google.protobuf.ByteString;
import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.DeliveryState;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.amqp10.protocol.Transfer;
import io.quorate.frontend.core.connection.InboundFlowControl;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Assembles the messages that a client sends on one link from the frames that have their parts. */
final class IncomingMessage {

  /** Memory of a part beyond its octets. */
  private static final int PART_OVERHEAD_BYTES = 48;

  private final InboundFlowControl flowControl;
  private final long maxBytes;
  private final List<ByteString> parts = new ArrayList<>();
  private int heldBytes;
  private long size;
  private boolean isBegun;
  private long deliveryId;
  private @Nullable ByteString deliveryTag;
  private long messageFormat;
  private boolean isSettled;
  private @Nullable DeliveryState state;

  /**
   * @param maxBytes of a message, with all its sections
   */
  IncomingMessage(InboundFlowControl flowControl, long maxBytes) {
    this.flowControl = flowControl;
    this.maxBytes = maxBytes;
  }

  /** Whether the next transfer begins a message. */
  boolean isBetweenMessages() {
    return !isBegun;
  }

  /** Of the last message. */
  long deliveryId() {
    return deliveryId;
  }

  /** Null only of a settled message. */
  @Nullable ByteString deliveryTag() {
    return deliveryTag;
  }

  boolean isSettled() {
    return isSettled;
  }

  /** Null unless it is part of a transaction. */
  @Nullable DeliveryState state() {
    return state;
  }

  /** Returns the message if this was its last part. */
  @Nullable ByteString add(Transfer transfer, ByteBuffer payload) {
    if (!isBegun) {
      if (transfer.deliveryId() == Transfer.NONE) {
        throw EndpointException.session(
            Condition.INVALID_FIELD, "the first transfer of a message has no delivery-id");
      }
      isBegun = true;
      deliveryId = transfer.deliveryId();
      deliveryTag = transfer.deliveryTag();
      messageFormat = Math.max(0, transfer.messageFormat());
      isSettled = false;
      state = transfer.state();
    } else {
      requireSameDelivery(transfer);
    }
    isSettled |= Boolean.TRUE.equals(transfer.settled());
    size += payload.remaining();
    if (size > maxBytes) {
      throw EndpointException.link(
          Condition.MESSAGE_SIZE_EXCEEDED,
          "message size: expected %d octets at most, got %d",
          maxBytes,
          size);
    }
    if (payload.hasRemaining()) { // any number of empty parts must take no memory
      ByteString part = ByteString.copyFrom(payload);
      parts.add(part);
      if (transfer.more()) {
        hold(part.size() + PART_OVERHEAD_BYTES);
      }
    }
    if (transfer.more()) {
      return null;
    }
    if (deliveryTag == null && !isSettled) { // nothing ever refers to the tag of a settled one
      throw EndpointException.link(
          Condition.INVALID_FIELD, "the first transfer of a message has no delivery-tag");
    }
    ByteString message = parts.size() == 1 ? parts.get(0) : ByteString.copyFrom(parts);
    reset();
    return message;
  }

  /** Specification 2.7.5: a further transfer omits these fields or repeats them. */
  private void requireSameDelivery(Transfer transfer) {
    if (transfer.deliveryId() != Transfer.NONE && transfer.deliveryId() != deliveryId) {
      throw EndpointException.session(
          Condition.INVALID_FIELD,
          "delivery-id of a further transfer: expected %d, got %d",
          deliveryId,
          transfer.deliveryId());
    }
    if (transfer.messageFormat() != Transfer.NONE && transfer.messageFormat() != messageFormat) {
      throw EndpointException.link(
          Condition.INVALID_FIELD,
          "message-format of a further transfer: expected %d, got %d",
          messageFormat,
          transfer.messageFormat());
    }
  }

  private void hold(int bytes) {
    heldBytes += bytes;
    flowControl.addUnfinishedBytes(bytes);
  }

  /** Drops an incomplete message. */
  void reset() {
    parts.clear();
    flowControl.addUnfinishedBytes(-heldBytes);
    heldBytes = 0;
    size = 0;
    isBegun = false;
  }
}
