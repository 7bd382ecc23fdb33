/** The ends of bridges in other brokers, over AMQP 0-9-1. */
@NullMarked
package io.quorate.bridge.amqp091;

import org.jspecify.annotations.NullMarked;
