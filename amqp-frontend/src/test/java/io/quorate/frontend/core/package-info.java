/** Unit tests of the parts that all protocols share. */
@NullMarked
package io.quorate.frontend.core;

import org.jspecify.annotations.NullMarked;
