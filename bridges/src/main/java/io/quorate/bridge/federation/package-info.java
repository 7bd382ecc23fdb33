/**
 * Federated exchanges and queues, with RabbitMQ's parameters, names and headers, so that both
 * brokers can be in one topology. {@code Federation} plans a link for each upstream of each.
 */
@NullMarked
package io.quorate.bridge.federation;

import org.jspecify.annotations.NullMarked;
