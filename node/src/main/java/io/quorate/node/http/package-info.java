/**
 * The HTTP server of a node: serves pages for GET and HEAD. Depends on Netty, and on no other
 * package of Quorate.
 */
@NullMarked
package io.quorate.node.http;

import org.jspecify.annotations.NullMarked;
