/**
 * What commands of several subjects share: their root, their options, and the files that they read
 * and write. Depends on {@code client} and {@code text}.
 */
@NullMarked
package io.quorate.admin.cli.command;

import org.jspecify.annotations.NullMarked;
