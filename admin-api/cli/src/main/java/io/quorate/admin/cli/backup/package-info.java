/**
 * The commands that make backups, and that bring messages back, from a backup or from the trash.
 * Depends on {@code command}, {@code client} and {@code text}.
 */
@NullMarked
package io.quorate.admin.cli.backup;

import org.jspecify.annotations.NullMarked;
