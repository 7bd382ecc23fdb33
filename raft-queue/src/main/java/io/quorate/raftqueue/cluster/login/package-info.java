/**
 * Checks passwords, also in a directory (LDAP), and tokens (OAuth 2). Depends on no other part of
 * {@code cluster}.
 */
@NullMarked
package io.quorate.raftqueue.cluster.login;

import org.jspecify.annotations.NullMarked;
