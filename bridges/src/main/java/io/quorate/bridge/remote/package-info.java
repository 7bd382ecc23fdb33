/** The connections of AMQP 0-9-1 that bridges share. It uses only the package {@code net}. */
@NullMarked
package io.quorate.bridge.remote;

import org.jspecify.annotations.NullMarked;
