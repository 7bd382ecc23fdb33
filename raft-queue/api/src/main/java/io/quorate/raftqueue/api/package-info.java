/**
 * What frontends and administration see of the cluster: queues, catalog, status.
 *
 * <p>ArchUnit checks that they use no other package but {@code settings} and {@code thread}, and
 * that nothing here depends on Ratis, gRPC or Netty.
 */
@NullMarked
package io.quorate.raftqueue.api;

import org.jspecify.annotations.NullMarked;
