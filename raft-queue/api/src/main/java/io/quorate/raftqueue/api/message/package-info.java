/** What a frontend asks of a queue or a stream, and what it gets back. */
@NullMarked
package io.quorate.raftqueue.api.message;

import org.jspecify.annotations.NullMarked;
