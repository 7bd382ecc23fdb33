/**
 * The codec of RabbitMQ's stream protocol. A frame is its size, a key, a version and fields in
 * network byte order. It knows neither sockets nor the broker.
 */
@NullMarked
package io.quorate.streams.protocol;

import org.jspecify.annotations.NullMarked;
