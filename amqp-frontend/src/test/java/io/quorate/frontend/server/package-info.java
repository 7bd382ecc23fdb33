/** Tests of all protocols through real sockets, with a cluster of one node. */
@NullMarked
package io.quorate.frontend.server;

import org.jspecify.annotations.NullMarked;
