/**
 * The differential test: generated cases run against RabbitMQ and Quorate, and their replies are
 * compared. It uses {@code cluster} and {@code operate} to start the two brokers.
 */
@NullMarked
package io.quorate.chaos.differential;

import org.jspecify.annotations.NullMarked;
