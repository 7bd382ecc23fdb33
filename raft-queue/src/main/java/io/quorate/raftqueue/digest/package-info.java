/** The checksum by which replicas compare their queues and streams. */
@NullMarked
package io.quorate.raftqueue.digest;

import org.jspecify.annotations.NullMarked;
