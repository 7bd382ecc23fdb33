/**
 * MQTT 3.1.1 and 5, without I/O and threads of its own. {@link io.quorate.mqtt.MqttConnection} has
 * these parts:
 *
 * <ul>
 *   <li>{@code Session}: a queue for the client's messages, whose bindings are its {@code
 *       Subscriptions}; and its {@code SharedSubscriptions}. {@code Subscriber} changes them
 *   <li>{@code SessionStore}: all changes of the client's queues, while it has the {@code
 *       ClientClaim}
 *   <li>{@code RetainedFeed}, {@code RetainedOrder}: retained messages for new subscriptions
 *   <li>{@code Publisher}: messages of the client
 *   <li>{@code SessionConsumer}, {@code Deliveries}: messages for the client
 *   <li>{@code Handshakes}, {@code StoredHandshakes}: the packet ids of QoS 2
 *   <li>{@code Will}, {@code EarlierWills}: what is published when the connection is lost
 * </ul>
 *
 * <p>{@code MqttNode} has what all connections share, with the {@code RetainedMessages}. The life
 * of a connection, logins, rights, flow control, credit, acks and routing are in {@code
 * io.quorate.frontend.core}.
 */
@NullMarked
package io.quorate.mqtt;

import org.jspecify.annotations.NullMarked;
