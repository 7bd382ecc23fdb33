/**
 * Regular expressions of users, whose search takes a bounded number of steps. Depends on no other
 * package.
 */
@NullMarked
package io.quorate.raftqueue.api.pattern;

import org.jspecify.annotations.NullMarked;
