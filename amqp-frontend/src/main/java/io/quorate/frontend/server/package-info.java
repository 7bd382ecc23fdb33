/**
 * The server for all protocols, on Netty: sockets, WebSockets, buffers, heartbeats. It carries
 * octets between clients and the connections of AMQP 0-9-1, AMQP 1.0 and MQTT.
 */
@NullMarked
package io.quorate.frontend.server;

import org.jspecify.annotations.NullMarked;
