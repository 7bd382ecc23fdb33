/** The ends of bridges in other brokers, over AMQP 0-9-1. */
@NullMarked
package io.quorate.bridge.remote;

import org.jspecify.annotations.NullMarked;
