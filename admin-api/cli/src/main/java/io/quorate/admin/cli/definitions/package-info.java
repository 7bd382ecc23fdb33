/**
 * The commands for users, virtual hosts, policies and bridges, for their export and import, and for
 * the migration from RabbitMQ. Depends on {@code backup}, {@code command}, {@code client} and
 * {@code text}.
 */
@NullMarked
package io.quorate.admin.cli.definitions;

import org.jspecify.annotations.NullMarked;
