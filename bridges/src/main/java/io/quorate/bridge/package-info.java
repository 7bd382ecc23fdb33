/** A bridge takes messages from a source, and acks each when its destination has it. */
@NullMarked
package io.quorate.bridge;

import org.jspecify.annotations.NullMarked;
