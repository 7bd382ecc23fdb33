/**
 * STOMP 1.0 to 1.2 with RabbitMQ's destinations, without I/O and threads of its own. {@link
 * io.quorate.stomp.StompConnection} has these parts:
 *
 * <ul>
 *   <li>{@code FrameReader}, {@code Frame}: the codec
 *   <li>{@code Handshake}: version, login and heart-beats
 *   <li>{@code Destination}, {@code Queues}: what a destination means, and the queues that it needs
 *   <li>{@code Publisher}, {@code Transactions}: messages of the client
 *   <li>{@code Subscriptions}, {@code Subscriber}, {@code Deliveries}: messages for the client
 *   <li>{@code Receipts}: answers, in the order of their frames
 * </ul>
 *
 * <p>Messages are stored as those of AMQP 0-9-1. The life of a connection, logins, rights, flow
 * control, credit, acks and routing are in {@code io.quorate.frontend.core}.
 */
@NullMarked
package io.quorate.stomp;

import org.jspecify.annotations.NullMarked;
