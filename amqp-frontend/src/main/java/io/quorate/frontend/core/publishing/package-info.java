/**
 * The messages that a connection publishes, and the transactions that hold them together with acks.
 */
@NullMarked
package io.quorate.frontend.core.publishing;

import org.jspecify.annotations.NullMarked;
