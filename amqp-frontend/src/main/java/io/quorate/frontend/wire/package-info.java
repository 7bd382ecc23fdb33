/** The buffers that the codecs of all protocols read and write. Depends on the JDK only. */
@NullMarked
package io.quorate.frontend.wire;

import org.jspecify.annotations.NullMarked;
