/**
 * A {@code Subscription} to a queue or a stream, with its credit, its transformation and its acks.
 */
@NullMarked
package io.quorate.frontend.core.consuming;

import org.jspecify.annotations.NullMarked;
