/** Tests of the errors of AMQP 0-9-1. */
@NullMarked
package io.quorate.amqp;

import org.jspecify.annotations.NullMarked;
