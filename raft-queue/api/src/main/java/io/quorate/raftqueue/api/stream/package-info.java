/** The blocks of a stream, and the positions, filters and figures of its readers. */
@NullMarked
package io.quorate.raftqueue.api.stream;

import org.jspecify.annotations.NullMarked;
