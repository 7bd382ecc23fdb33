/** Ends of shovels that speak AMQP 1.0, with the engine of Qpid ProtonJ2. */
@NullMarked
package io.quorate.bridge.amqp10;

import org.jspecify.annotations.NullMarked;
