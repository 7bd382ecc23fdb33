/**
 * Regular expressions of users, whose search takes a bounded number of steps. Depends on no other
 * package.
 */
@NullMarked
package io.quorate.raftqueue.pattern;

import org.jspecify.annotations.NullMarked;
