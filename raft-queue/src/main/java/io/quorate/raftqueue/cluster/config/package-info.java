/**
 * The configuration of a node and the settings of the cluster. Depends on no other part of {@code
 * cluster}.
 */
@NullMarked
package io.quorate.raftqueue.cluster.config;

import org.jspecify.annotations.NullMarked;
