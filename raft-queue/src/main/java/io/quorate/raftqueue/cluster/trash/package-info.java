/**
 * What a node does for the trash: it lists the entries, keeps them within its room, and restores
 * them. {@link io.quorate.raftqueue.cluster.trash.ClusterTrash} is the entry point.
 */
@NullMarked
package io.quorate.raftqueue.cluster.trash;

import org.jspecify.annotations.NullMarked;
