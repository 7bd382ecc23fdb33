/**
 * What the connections of all protocols do alike. A protocol translates its frames into calls of
 * the packages below, and a {@code RefusedException} into its own error. This package has the
 * settings and the refusals that they share.
 *
 * <p>No I/O and no threads: the methods of a connection's parts run on the connection's thread.
 */
@NullMarked
package io.quorate.frontend.core;

import org.jspecify.annotations.NullMarked;
