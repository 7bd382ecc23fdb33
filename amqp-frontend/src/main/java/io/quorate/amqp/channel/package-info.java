/**
 * A channel of a connection. {@link io.quorate.amqp.channel.Channel} puts the parts together:
 *
 * <ul>
 *   <li>order: {@code MethodQueue} runs the methods one after the other
 *   <li>publishing: {@code ContentAssembler}, {@code Publisher}, {@code ConfirmTracker}
 *   <li>consuming: {@code Consumers}, {@code ConsumerCredit}, {@code Deliveries}
 *   <li>declarations: {@code QueueMethods}, {@code ExchangeMethods}
 * </ul>
 *
 * <p>Each part knows the parts before it in this list that it needs, and the {@link
 * io.quorate.amqp.connection.Connection}; none knows the channel. Everything runs on the
 * connection's thread.
 */
@NullMarked
package io.quorate.amqp.channel;

import org.jspecify.annotations.NullMarked;
