/**
 * The pages of a node for metrics and health checks. Depends on Vert.x, and on no other package of
 * Quorate.
 */
@NullMarked
package io.quorate.node.http;

import org.jspecify.annotations.NullMarked;
