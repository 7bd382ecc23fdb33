/** What the cluster and the backends of logins share. Depends on {@code api} and {@code thread}. */
@NullMarked
package io.quorate.raftqueue.api.login;

import org.jspecify.annotations.NullMarked;
