/** Checks the passwords of the catalog. Depends on no other part of {@code cluster}. */
@NullMarked
package io.quorate.raftqueue.cluster.login;

import org.jspecify.annotations.NullMarked;
