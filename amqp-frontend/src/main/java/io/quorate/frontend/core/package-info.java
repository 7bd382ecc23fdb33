/**
 * What the connections of all protocols do alike. A protocol translates its frames into calls of
 * these classes, and a {@link io.quorate.raftqueue.api.RefusedException} into its own error.
 *
 * <ul>
 *   <li>{@code ClientEndpoint}: login, flow control, waiting for the broker, and the end
 *   <li>{@code Publishing}: checks and routes messages, and sends them or their {@code Transaction}
 *   <li>{@code Subscription}: a consumer with its credit and transformation; {@code AckSender}
 *   <li>{@code StreamConsumer}: reads a stream for a subscription; {@code NamedConsumer} stores its
 *       offset
 *   <li>{@code ConnectionQueues}: declarations, and the way to {@code VhostOperations}
 *   <li>{@code ProtocolQueues}: the queues in which a protocol keeps its own state
 *   <li>{@code AdminMessages}: publishes and gets for the admin APIs
 * </ul>
 *
 * <p>No I/O and no threads: the methods of a connection's parts run on the connection's thread.
 */
@NullMarked
package io.quorate.frontend.core;

import org.jspecify.annotations.NullMarked;
