/** What administration sees of the trash, and how it restores saved messages. */
@NullMarked
package io.quorate.raftqueue.api.trash;

import org.jspecify.annotations.NullMarked;
