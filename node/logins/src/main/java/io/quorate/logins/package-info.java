/**
 * The backends that check logins outside the cluster: a directory (LDAP), tokens (OAuth 2), OpenID
 * Connect and an HTTP service. Depends only on the packages {@code api}, {@code settings} and
 * {@code thread} of {@code raftqueue}.
 */
@NullMarked
package io.quorate.logins;

import org.jspecify.annotations.NullMarked;
