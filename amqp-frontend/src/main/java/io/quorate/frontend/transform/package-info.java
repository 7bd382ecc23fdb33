/**
 * Transformations of messages for their consumers. {@link
 * io.quorate.frontend.transform.Transformation} knows names and values only, not AMQP's encoding.
 */
@NullMarked
package io.quorate.frontend.transform;

import org.jspecify.annotations.NullMarked;
