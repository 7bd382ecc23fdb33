/** Tests of the engine of the stream protocol without a broker. */
@NullMarked
package io.quorate.streams;

import org.jspecify.annotations.NullMarked;
