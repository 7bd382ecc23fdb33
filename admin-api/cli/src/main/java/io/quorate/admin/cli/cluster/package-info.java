/**
 * The commands for the cluster, its nodes, shards and settings, and for its health. Depends on
 * {@code backup}, {@code command}, {@code client} and {@code text}.
 */
@NullMarked
package io.quorate.admin.cli.cluster;

import org.jspecify.annotations.NullMarked;
