/**
 * How a connection gets to another node: directly, or through a third node that relays it (decision
 * 0071). Links, append streams and votes all use it. Depends on {@code api} only.
 */
@NullMarked
package io.quorate.raftqueue.link.route;

import org.jspecify.annotations.NullMarked;
