/** The password and the permissions of a user, and the backend that may decide instead. */
@NullMarked
package io.quorate.raftqueue.api.rights;

import org.jspecify.annotations.NullMarked;
