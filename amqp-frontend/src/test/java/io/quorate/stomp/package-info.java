/** Tests of the engine of STOMP without a broker. */
@NullMarked
package io.quorate.stomp;

import org.jspecify.annotations.NullMarked;
