package io.quorate.amqp.channel;

import io.quorate.amqp.Errors;
import io.quorate.amqp.connection.Connection;
import io.quorate.amqp.protocol.method.BasicConsume;
import io.quorate.frontend.core.connection.ReplyQueues;
import io.quorate.frontend.message.PublishedMessage;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Direct reply-to of a channel: a client that consumes from {@code amq.rabbitmq.reply-to} and names
 * it in its requests receives the replies without declaring a queue.
 *
 * <p>Behind it is an exclusive, auto-delete queue in this node's memory, declared when the channel
 * starts to consume. Its name, which cannot be guessed, is in the requests: replies are routed to
 * it from every node, and a late reply is unroutable like any other message.
 */
final class DirectReplyTo {

  static final String PSEUDO_QUEUE = PublishedMessage.DIRECT_REPLY_TO;

  private final Connection connection;
  private final MethodQueue methods;
  private final Consumers consumers;
  private @Nullable QueueDefinition queue;

  DirectReplyTo(Connection connection, MethodQueue methods, Consumers consumers) {
    this.connection = connection;
    this.methods = methods;
    this.consumers = consumers;
  }

  /** {@code basic.consume} from the pseudo queue; once per channel. */
  void consume(BasicConsume method) {
    if (!method.noAck()) {
      throw Errors.replyConsumerWithAcks();
    }
    if (queueName() != null) {
      throw Errors.replyConsumerTwice();
    }
    String name = ReplyQueues.newName(connection.context().names());
    methods.await(
        connection.queues().declareForProtocol(new NewQueue(name, false, true, true, Map.of())),
        declared -> {
          queue = declared.queue();
          consumers.consume(
              method,
              declared.queue(),
              error -> {
                throw Errors.fromBroker(error);
              });
        });
  }

  /** The queue that requests of this channel name in {@code reply-to}; null without a consumer. */
  @Nullable String queueName() {
    QueueDefinition declared = queue;
    return declared != null && consumers.isConsuming(declared) ? declared.name() : null;
  }
}
