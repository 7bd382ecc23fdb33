/**
 * A connection of AMQP 0-9-1. {@link io.quorate.amqp.connection.Connection} reads frames and hands
 * those of a channel to its {@link io.quorate.amqp.connection.ChannelEndpoint}; this package does
 * not know what channels do.
 *
 * <p>Pure: no Netty, no threads and no clock of its own.
 */
@NullMarked
package io.quorate.amqp.connection;

import org.jspecify.annotations.NullMarked;
