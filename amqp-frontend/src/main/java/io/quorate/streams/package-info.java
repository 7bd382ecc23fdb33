/**
 * RabbitMQ's stream protocol, without I/O and threads of its own. {@link
 * io.quorate.streams.StreamConnection} has these parts:
 *
 * <ul>
 *   <li>{@code Handshake}: login, limits of frames, virtual host
 *   <li>{@code Topology}: streams and super streams, and where clients find them
 *   <li>{@code Publishers}, {@code Publisher}: entries of the client, which are stored unparsed
 *   <li>{@code Subscriptions}, {@code Subscriber}: consumers, and their turns in a group
 *   <li>{@code ChunkSender}, {@code BlockChunks}: from the blocks of a stream to Deliver frames
 *   <li>{@code Offsets}: stored offsets, and other questions about a stream
 *   <li>{@code Rewinds}: the offset -1 for the Java client
 * </ul>
 *
 * <p>The life of a connection, logins, rights and flow control are in {@code
 * io.quorate.frontend.core}.
 */
@NullMarked
package io.quorate.streams;

import org.jspecify.annotations.NullMarked;
