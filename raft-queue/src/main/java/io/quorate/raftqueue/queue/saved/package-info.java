/** Reads the messages of the trash and of backups in the form in which a restore returns them. */
@NullMarked
package io.quorate.raftqueue.queue.saved;

import org.jspecify.annotations.NullMarked;
