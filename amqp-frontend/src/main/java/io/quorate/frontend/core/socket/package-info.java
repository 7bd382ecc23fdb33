/** The socket and the thread of a connection, and the memory for its input and output. */
@NullMarked
package io.quorate.frontend.core.socket;

import org.jspecify.annotations.NullMarked;
