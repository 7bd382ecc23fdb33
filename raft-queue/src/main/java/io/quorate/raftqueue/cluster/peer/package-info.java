/**
 * What this node knows of the other nodes, and how it asks them: links, requests, leaders, members,
 * disk space and clocks. Of {@code cluster}, depends only on {@code config}.
 */
@NullMarked
package io.quorate.raftqueue.cluster.peer;

import org.jspecify.annotations.NullMarked;
