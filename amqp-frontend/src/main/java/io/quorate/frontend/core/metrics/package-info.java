/** What a node counts and traces of the messages of its clients. */
@NullMarked
package io.quorate.frontend.core.metrics;

import org.jspecify.annotations.NullMarked;
