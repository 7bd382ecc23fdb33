/**
 * A node's part in the cluster, assembled from the packages below this one, which never depend on
 * it. {@code ClusterMember} creates the parts in layers, each from the earlier ones: {@code
 * NodeBasics}, {@code PeerParts}, {@code CatalogParts}, {@code NodeNetwork}, {@code ShardParts},
 * {@code RecoveryParts} and {@code HealthParts}. {@code NodeStart} starts them, {@code
 * LinkDispatcher}, {@code Pings} and {@code CatalogEvents} pass events to them, and {@code
 * ClusterView} shows them to administration. No part knows {@code ClusterMember}.
 */
@NullMarked
package io.quorate.raftqueue.cluster;

import org.jspecify.annotations.NullMarked;
