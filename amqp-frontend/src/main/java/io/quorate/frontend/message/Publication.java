package io.quorate.frontend.message;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.RoutedMessage;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A message that a client publishes, in the format of its protocol. */
public interface Publication extends RoutedMessage {

  /** As the client has named it. */
  String exchange();

  /** Differs from {@link #exchange} if the broker chooses it. Then it may be internal. */
  default String routingExchange() {
    return exchange();
  }

  /** Each key once, the message's own key first. */
  List<String> routingKeys();

  /** Throws if the protocol does not allow the message. Called when its exchange is found. */
  default void validate() {}

  /** The user that the message names as its sender. */
  default @Nullable String userId() {
    return null;
  }

  /** RabbitMQ's protocols differ in their error for the name of another user. */
  default Reason wrongUserReason() {
    return Reason.PRECONDITION_FAILED;
  }

  /** What the message demands of the queues at any exchange. Throws if a header is invalid. */
  PublishOptions options();

  /** The message as queues have it, without the headers that gave these options. */
  Message toStored(PublishOptions options);
}
