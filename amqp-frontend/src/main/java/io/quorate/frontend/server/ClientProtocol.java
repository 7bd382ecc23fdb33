package io.quorate.frontend.server;

import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.wire.Decoder;
import io.quorate.frontend.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A protocol on a client's socket. For the socket's event loop.
 *
 * @param decoder null if the connection knows its limits, and when its input has ended
 * @param undecodedBytes those that it has read and not passed on
 * @param input passes the client's bytes through the decoder to the connection
 * @param heartbeat writes one
 */
record ClientProtocol(
    ClientEndpoint endpoint,
    @Nullable Decoder<?> decoder,
    IntSupplier undecodedBytes,
    Consumer<ByteBuffer> input,
    Consumer<WireWriter> heartbeat) {}
