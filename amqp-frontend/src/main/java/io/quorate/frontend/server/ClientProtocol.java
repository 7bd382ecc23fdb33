package io.quorate.frontend.server;

import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.wire.Decoder;
import io.quorate.frontend.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * A protocol on a client's socket. For the socket's event loop.
 *
 * @param undecodedBytes those that it has read and not passed on
 * @param input passes the client's bytes through the decoder to the connection
 * @param heartbeat writes one
 */
record ClientProtocol(
    ClientEndpoint endpoint,
    Decoder decoder,
    IntSupplier undecodedBytes,
    Consumer<ByteBuffer> input,
    Consumer<WireWriter> heartbeat) {}
