/**
 * The move from a running RabbitMQ. The leader of the catalog keeps the definitions of both brokers
 * equal ({@code Migrator}, {@code Mirror}), so each broker routes the messages of its own
 * publishers. The leader of each queue runs a bridge towards its consumers ({@code Crossings}).
 */
@NullMarked
package io.quorate.bridge.migration;

import org.jspecify.annotations.NullMarked;
