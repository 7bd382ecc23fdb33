/** Tests of messages between the protocols. */
@NullMarked
package io.quorate.frontend.message;

import org.jspecify.annotations.NullMarked;
