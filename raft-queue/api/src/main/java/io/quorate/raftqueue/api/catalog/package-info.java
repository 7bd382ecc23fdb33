/**
 * The definitions in the {@code Catalog}, their changes, and what follows from them: the role and
 * the settings of a queue, and the route of a message.
 */
@NullMarked
package io.quorate.raftqueue.api.catalog;

import org.jspecify.annotations.NullMarked;
