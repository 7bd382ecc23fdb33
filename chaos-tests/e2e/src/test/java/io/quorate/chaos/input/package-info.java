/**
 * Invalid input. Its sender receives an error or loses the connection; other clients are not
 * affected.
 */
@NullMarked
package io.quorate.chaos.input;

import org.jspecify.annotations.NullMarked;
