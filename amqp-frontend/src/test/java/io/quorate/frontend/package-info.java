/** Tests of the frontend's structure. */
@NullMarked
package io.quorate.frontend;

import org.jspecify.annotations.NullMarked;
