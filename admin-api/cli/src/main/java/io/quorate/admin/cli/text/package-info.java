/**
 * How the command line prints: the terminal, tables, JSON, times and common phrases. Depends on no
 * other package of the command line.
 */
@NullMarked
package io.quorate.admin.cli.text;

import org.jspecify.annotations.NullMarked;
