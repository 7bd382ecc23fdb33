/**
 * The commands for what messages flow through: connections, channels, exchanges, bindings and
 * consumers. Depends on {@code command}, {@code client} and {@code text}.
 */
@NullMarked
package io.quorate.admin.cli.flow;

import org.jspecify.annotations.NullMarked;
