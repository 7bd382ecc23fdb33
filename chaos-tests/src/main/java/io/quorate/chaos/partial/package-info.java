/**
 * The suite of partial failures: faults that last, under which the clients of fit nodes have to go
 * on. Its clients use only AMQP 0-9-1, so that it also runs against RabbitMQ. Uses {@code cluster}.
 */
@NullMarked
package io.quorate.chaos.partial;

import org.jspecify.annotations.NullMarked;
