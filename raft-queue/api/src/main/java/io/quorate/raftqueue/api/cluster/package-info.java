/** The identity, the members and the feature level of a cluster. */
@NullMarked
package io.quorate.raftqueue.api.cluster;

import org.jspecify.annotations.NullMarked;
