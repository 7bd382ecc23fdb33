/**
 * How the command line reaches a node: endpoints, credentials, TLS, calls and their failures.
 * Depends on {@code text}.
 */
@NullMarked
package io.quorate.admin.cli.client;

import org.jspecify.annotations.NullMarked;
