/**
 * AMQP 0-9-1, without I/O and threads of its own. {@code Errors} has its errors.
 *
 * <ul>
 *   <li>{@code protocol}: the codec, from octets to frames and methods and back
 *   <li>{@code connection}: the handshake, and the frames of a connection
 *   <li>{@code channel}: the methods of a channel, as calls of {@code io.quorate.frontend.core}
 * </ul>
 */
@NullMarked
package io.quorate.amqp;

import org.jspecify.annotations.NullMarked;
