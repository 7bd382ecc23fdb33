/** Why an operation is refused, or a node cannot go on. */
@NullMarked
package io.quorate.raftqueue.api.failure;

import org.jspecify.annotations.NullMarked;
