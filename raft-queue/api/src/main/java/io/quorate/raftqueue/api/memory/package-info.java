/** The budgets for the memory of a node and the bytes of a virtual host. */
@NullMarked
package io.quorate.raftqueue.api.memory;

import org.jspecify.annotations.NullMarked;
