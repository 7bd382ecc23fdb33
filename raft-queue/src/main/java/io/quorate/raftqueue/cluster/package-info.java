/**
 * A node's part in the cluster, assembled from the packages below this one, which never depend on
 * it. {@code ClusterMember} creates all parts, {@code NodeStart} starts them, and {@code
 * LinkDispatcher} and {@code CatalogEvents} pass events between them. {@code ClusterView} shows
 * them to administration.
 */
@NullMarked
package io.quorate.raftqueue.cluster;

import org.jspecify.annotations.NullMarked;
