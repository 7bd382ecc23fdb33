/**
 * A client's connection. {@link io.quorate.frontend.core.ClientEndpoint} has what connections of
 * all protocols do alike: login, flow control, waiting for the broker, and the end.
 *
 * <p>{@link io.quorate.amqp.connection.Connection} is that of AMQP 0-9-1. It reads frames and hands
 * those of a channel to its {@link io.quorate.amqp.connection.ChannelEndpoint}; this package does
 * not know what channels do.
 *
 * <p>Pure: no Netty, no threads and no clock of its own.
 */
@NullMarked
package io.quorate.amqp.connection;

import org.jspecify.annotations.NullMarked;
