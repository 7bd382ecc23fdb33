/** The ends of bridges in this cluster. They follow the rules of clients. */
@NullMarked
package io.quorate.bridge.local;

import org.jspecify.annotations.NullMarked;
