/** The events that the broker publishes about itself. */
@NullMarked
package io.quorate.frontend.core.events;

import org.jspecify.annotations.NullMarked;
