/**
 * The checks and the routing of a message. {@code Intake} admits those that come without a
 * connection.
 */
@NullMarked
package io.quorate.frontend.core.routing;

import org.jspecify.annotations.NullMarked;
