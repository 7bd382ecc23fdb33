/**
 * The life of a connection: {@code ClientEndpoint} has its login, its flow control, its queues and
 * its end.
 */
@NullMarked
package io.quorate.frontend.core.connection;

import org.jspecify.annotations.NullMarked;
