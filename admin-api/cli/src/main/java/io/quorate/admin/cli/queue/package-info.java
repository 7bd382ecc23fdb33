/**
 * The commands for queues, streams and their messages. Depends on {@code backup}, {@code cluster},
 * {@code flow}, {@code command}, {@code client} and {@code text}.
 */
@NullMarked
package io.quorate.admin.cli.queue;

import org.jspecify.annotations.NullMarked;
